// The statements that bring a schema from any version to a later one. Both `migrate` and the printed script consist of them, so each
// finds out by itself whether the database needs it. They name tables as in the default schema.
import { tablesAt, tablesByVersion } from "./lost-tables.ts";
import type { Release, Upgrade } from "./release.ts";

/** Returns a `do` block, in which `installed` is the version of the schema. Citus would run a query that joins it on a worker. */
export const withVersion = (body: string, declarations = ""): string => `do $migration$
declare
  installed constant integer := (select coalesce(max(version), 0) from inbox.migration);${declarations}
begin
${body}
end
$migration$`;

/** Quotes a statement. Knex takes each question mark for a parameter, so the result has none. */
export const quoted = (sql: string): string =>
  `$step$${sql.split("?").join("$step$ || chr(63) || $step$")}$step$`;

/** Runs a statement by itself. For `alter table`, Citus passes the whole text on to its workers, which take only one. */
export const execute = (sql: string): string => `execute ${quoted(sql)};`;

const onlyIf = (condition: string, statements: readonly string[]): string =>
  `if ${condition} then\n${statements.map(execute).join("\n")}\nend if;`;

/** The table that a statement creates, alters, indexes or fills. */
const tableOf = (statement: string): string | undefined =>
  /^(?:(?:create|alter) table|create (?:unique )?index|insert into)\s.*?\binbox\.(\w+)/s.exec(statement)?.[1];

/**
 * Returns the statements that create the missing tables of a schema at the version `to`, as they are today. Those that create a table stand
 * outside of `do`, because Citus does not place a table that is created inside. They lock no table that exists.
 */
export function missingTables({ baseline }: Release, to: number): readonly string[] {
  const versions = Object.entries(tablesByVersion()).filter(([version]) => Number(version) <= to);
  const added = versions.map(([version, tables]) => ({
    version,
    tables,
    // Sequences and views came with the first version, or have an upgrade.
    statements: baseline.filter((statement) => tables.includes(tableOf(statement) ?? "migration")),
  }));
  const isTable = (statement: string): boolean => statement.startsWith("create table ");
  const [migration, ...others] = baseline
    .filter((statement) => isTable(statement) && tablesAt(to).includes(tableOf(statement)!))
    .map((statement) => statement.replace("table", "table if not exists"));
  const lacking = added.map(
    ({ version, tables }) => `case when installed < ${version} then '{${tables.join()}}'::text[] end`,
  );
  const refuseTaken = withVersion(
    `foreach name in array '{}'::text[] || ${lacking.join(" || ")} loop
  if name <> 'migration' and (to_regclass('inbox.' || name) is not null or to_regtype('inbox.' || name) is not null) then
    raise duplicate_table using message = 'relation inbox.' || name || ' already exists', hint = 'The inbox needs this name. Give it a schema of its own.';
  end if;
end loop;`,
    "\n  name text;",
  );
  const completions = added.flatMap(({ version, statements }) => {
    const rest = statements.filter((statement) => !isTable(statement));
    return rest.length === 0 ? [] : [onlyIf(`installed < ${version}`, rest)];
  });
  return [migration!, refuseTaken, ...others, withVersion(completions.join("\n"))];
}

/** The tables that an upgrade alters or indexes. They are locked before it begins. */
export const alteredBy = ({ statements }: Upgrade): readonly string[] => [
  ...new Set(
    statements.flatMap((statement) => (statement.startsWith("insert") ? [] : (tableOf(statement) ?? []))),
  ),
];

/** Returns the statement that runs those of these upgrades that the database lacks. A new database needs none. */
export function missingUpgrades(upgrades: readonly Upgrade[]): string {
  const steps = upgrades.flatMap(({ version, statements }) =>
    statements.map((statement) => `['${version}', ${quoted(statement)}]`),
  );
  return withVersion(
    `if installed = 0 then return; end if;
steps := array[
${steps.join(",\n")}
]::text[];
for n in 1 .. cardinality(steps) / 2 loop
  if installed < steps[n][1]::int then execute steps[n][2]; end if;
end loop;`,
    "\n  steps text[];",
  );
}

/**
 * Returns the statement that installs the functions if the version rises, so that an older release never undoes a newer one. In a new schema,
 * it replaces none, because that would be the application's. It adds the settings that README.md promises to each function.
 */
export const newFunctions = ({ functions, schemaVersion }: Release): string =>
  withVersion(
    `if installed >= ${schemaVersion} then return; end if;
foreach definition in array array[
${functions.map(quoted).join(",\n")}
] loop
  definition := replace(definition, 'language plpgsql', 'set jit = off language plpgsql');
  definition := replace(definition, 'set enable_seqscan = off', 'set enable_seqscan = off set enable_bitmapscan = off');
  execute case when installed = 0 then regexp_replace(definition, ' or replace', '') else definition end;
end loop;`,
    "\n  definition text;",
  );

/** Returns the statement that records each version up to `to`. The script of 0.12.0 takes a missing row for a missing step. */
export const noteVersions = ({ version, previous }: Release, to: number): string =>
  withVersion(`for reached in installed + 1 .. ${to} loop
  insert into inbox.migration (version, name, oldest_release) values (reached, '${version}', '${previous.version}');
end loop;`);
