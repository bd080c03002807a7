import { aFlag, anything, aText, checkOptions } from "../../util/options/option-rules.ts";
import { nameSchema } from "../in-schema.ts";
import { allowCommit, counted, refuseCommit } from "./all-or-nothing.ts";
import { execute, missingTables, missingUpgrades, newFunctions, noteVersions, quoted } from "./changes.ts";
import { keepPlacement } from "./citus.ts";
import { conversion, type Stage } from "./conversion/conversion.ts";
import { needsConversion } from "./conversion/needs-conversion.ts";
import { absentTables, lossText, mostNamed, onceInstalled } from "./lost-tables.ts";
import { thisRelease, type Release } from "./release.ts";
import { carryRights, grantRights, noteRights } from "./rights.ts";
import { quoteSchema } from "./schema-name.ts";
import { lockAltered } from "./script-locks.ts";
import { limitLockWaits, noteSettings, restoreSettings, timeoutsOff } from "./timeouts.ts";

/** What the script is for. */
export interface ScriptOptions {
  /** The schema that holds the inbox's tables. Default `inbox`. */
  readonly schema?: string | undefined;
  /** A role that may use the tables afterwards. */
  readonly role?: string | undefined;
  /** Whether the script begins and commits its own transaction. Set it to false if a migration tool does that. Default true. */
  readonly transaction?: boolean | undefined;
}

/** Returns what `migrate` does as one SQL script. The script finds out by itself what the database needs. */
export function migrationScript(options: ScriptOptions = {}, release: Release = thisRelease()): string {
  checkOptions("printMigrations: ", options, { schema: anything, role: aText, transaction: aFlag });
  const { schema: name = "inbox", role, transaction = true } = options;
  const schema = quoteSchema(name);
  let blocks = 0;
  const written = (statement: string): string => {
    if (!statement.startsWith("do ")) return `${nameSchema(statement, schema)};\n`;
    blocks++;
    return `${nameSchema(counted(statement), schema)};\n`;
  };
  const part = (title: string, ...statements: readonly string[]): string =>
    `\n-- ${title}\n${statements.map(written).join("")}`;
  const { beforeTables, afterTables, afterUpgrades } = conversion();
  const isConverting = "to_regclass('inbox.v13_migration') is not null";
  const script = [
    `-- transactional-inbox ${release.version}, schema version ${release.schemaVersion}. The script skips what the database has.\n`,
    `${block(`perform ${noteSettings};\nperform ${timeoutsOff};\n${refuseCommit}`)};\n`,
    part(
      "Wait for other migrations, and note what is there",
      waitForOthers(name),
      refuseLoss(name),
      `create schema if not exists ${schema}`,
      noteRights(schema),
      keepPlacement,
      convertIf(needsConversion(`'${name}'`), beforeTables),
    ),
    part("Tables, then their indexes, sequences and views", ...missingTables(release, release.schemaVersion)),
    part("Only for a database of commit 1416288", convertIf(isConverting, afterTables)),
    part(
      "Only for a database of an earlier release",
      ...lockAltered(name, release.upgrades),
      missingUpgrades(release.upgrades),
      convertIf(isConverting, afterUpgrades),
    ),
    part("Functions", newFunctions(release)),
    part("The version and the privileges", noteVersions(release, release.schemaVersion), carryRights(schema)),
    role === undefined ? "" : grantRights(schema, role),
    `${block(`perform ${restoreSettings};\n${allowCommit(blocks)}`)};\n`,
  ].join("");
  return transaction ? `begin isolation level read committed;\n${script}commit;\n` : script;
}

/** A statement of its own, because `statement_timeout` counts with the value that it had when a statement began. */
const waitForOthers = (name: string): string =>
  block(`-- Earlier migrations in this transaction may hold locks that traffic needs.
if pg_current_xact_id_if_assigned() is not null then set local lock_timeout = '1min'; end if;
perform pg_advisory_xact_lock(hashtextextended('transactional-inbox ${name}', 0));
perform ${limitLockWaits(2_000)};`);

/** Ends the script if installed tables are gone. Its `create table if not exists` would bring them back empty. */
function refuseLoss(name: string): string {
  const schema = quoteSchema(name);
  return onlyIf(
    `exists (select from pg_namespace n where n.nspname = '${name}' and ${onceInstalled}) and not ${needsConversion(`'${name}'`)}`,
    `declare
  installed integer := 1;
  lost text[];
begin
  if to_regclass('${schema}.migration') is not null then
    select coalesce(max(version), 1) into installed from ${schema}.migration;
  end if;
  lost := ${absentTables(`'${name}'`, "installed")};
  if cardinality(lost) > 0 then
    raise undefined_table using message = format('${lossText(name, "%s")}',
      array_to_string(lost[1 : ${mostNamed}], ', ') || case when cardinality(lost) > ${mostNamed} then ' and more' else '' end);
  end if;
end;`,
  );
}

const block = (statements: string): string => `do $migration$\nbegin\n${statements}\nend\n$migration$`;

const onlyIf = (condition: string, statements: string): string =>
  block(`if ${condition} then\n${statements}\nend if;`);

const convertIf = (condition: string, stages: readonly Stage[]): string =>
  onlyIf(condition, stages.map(runStage).join("\n"));

const runStage = ({ doing, sql, parts }: Stage): string =>
  parts === undefined
    ? `raise notice '${doing}.';\n${execute(sql)}`
    : `for part in 1 .. ${parts} loop
  raise notice '%', format('${doing}.', part);
  execute format(${quoted(sql)}, part);
end loop;`;
