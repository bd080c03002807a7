import { aFlag, anything, aText, checkOptions } from "../../util/options/option-rules.ts";
import { keepPlacement, stepStatements } from "./citus.ts";
import { conversion, type Stage } from "./conversion/conversion.ts";
import { absentTables, lossText, mostNamed, onceInstalled } from "./lost-tables.ts";
import { limitLockWaits, migrationTable, needsConversion, noteStep, timeoutsOff } from "./migration-table.ts";
import { thisRelease, type Step } from "./release.ts";
import { carryRights, grantRights, noteRights } from "./rights.ts";
import { quoteSchema, schemaFlag } from "./schema-name.ts";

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
export function migrationScript(options: ScriptOptions = {}): string {
  checkOptions("printMigrations: ", options, { schema: anything, role: aText, transaction: aFlag });
  const { schema: name = "inbox", role, transaction = true } = options;
  const schema = quoteSchema(name);
  const { beforeSteps, afterBaseline, afterSteps } = conversion(schema);
  const converting = `to_regclass('${schema}.v13_shift') is not null`;
  const [baseline, ...later] = thisRelease.steps.map((step, i) => stepScript(schema, step, i + 1));
  const script = `do $migration$
begin
${timeoutsOff.replace("\nselect", "perform")};
-- Earlier migrations in this transaction may hold locks that traffic needs.
if pg_current_xact_id_if_assigned() is not null then set local lock_timeout = '1min'; end if;
perform pg_advisory_xact_lock(hashtextextended('transactional-inbox ${name}', 0));
perform ${limitLockWaits(2_000)};
end
$migration$;
${refuseLoss(name)}create schema if not exists ${schema};${noteRights(schema)}${keepPlacement(schema)}

${convertIf(needsConversion(`'${name}'`), beforeSteps)}
${migrationTable(schema)}

${baseline}
${convertIf(converting, afterBaseline)}
${lockTables(name)}
${later.join("\n")}
${convertIf(converting, afterSteps)}${carryRights(schema)}
set local lock_timeout = 0;
${role === undefined ? "" : grantRights(schema, role)}`;
  return transaction ? `begin isolation level read committed;\n${script}commit;\n` : script;
}

/**
 * Locks the tables of the missing steps, in the order in which most transactions use them, so that a deadlock is rare. Like `lockTables` of `migrate`,
 * it has one deadline for all tables, and waits for a vacuum with a lock that lets traffic through. A failed try releases its locks.
 *
 * It cannot release the table and row locks of earlier migrations in the same transaction. So it pauses only while nobody waits for that transaction.
 * Once someone does, it tries for ten more seconds without a pause.
 *
 * It ignores other migrations that wait. They wait for an advisory lock, for a snapshot as `create index concurrently` does, or for the row
 * in Knex's table of locks, whose name ends with `_lock`.
 */
function lockTables(name: string): string {
  const schema = quoteSchema(name);
  const altered = thisRelease.steps.flatMap(({ alters }, i) =>
    alters.map((table) => `(${i + 1}, '${table}')`),
  );
  return `do $migration$
declare
  -- Read by itself: Citus would run the next query on a worker, where tables have other ids.
  installed constant integer[] := array(select version from ${schema}.migration);
  tables regclass[] := array(
    select to_regclass('${schema}.' || name) from (values ${altered.join(", ")}) as altered (step, name)
     where step <> all (installed) and to_regclass('${schema}.' || name) is not null
     group by name order by name <> 'log', name <> 'waiting', min(step), name);
  blocks_traffic boolean := false;
  give_up timestamptz := clock_timestamp() + interval '1 minute';
  next_try timestamptz := clock_timestamp();
  patience interval := '500 ms';
  deadline timestamptz;
  busy regclass;
  earlier text[];
begin
loop
  while not blocks_traffic loop
    blocks_traffic := exists (
      select from pg_locks l
       where not l.granted and l.locktype not in ('advisory', 'virtualxid') and pg_backend_pid() = any (pg_blocking_pids(l.pid))
         and not exists (select from pg_locks held join pg_class c on c.oid = held.relation
                          where held.pid = l.pid and held.locktype = 'tuple' and right(c.relname, 5) = '_lock'));
    if blocks_traffic then
      patience := '10 s';
      give_up := least(give_up, clock_timestamp() + patience);
    end if;
    exit when blocks_traffic or clock_timestamp() >= next_try;
    perform pg_sleep(0.05);
  end loop;
  earlier := array(select virtualtransaction from pg_locks where relation = any (tables) and pid is distinct from pg_backend_pid()
                      and database = (select oid from pg_database where datname = current_database()));
  begin
    foreach busy in array tables loop execute format('lock table %s in share update exclusive mode', busy); end loop;
    deadline := least(clock_timestamp() + patience, give_up);
    foreach busy in array tables loop
      perform set_config('lock_timeout', greatest(1, ceil(1000 * extract(epoch from deadline - clock_timestamp())))::text, true);
      execute format('lock table %s in access exclusive mode', busy);
    end loop;
    exit;
  exception when lock_not_available or deadlock_detected then
    next_try := clock_timestamp() + case when blocks_traffic then 0 else 4 end * patience;
    if next_try > give_up then
      raise lock_not_available using message = format(
        'Table %s stayed in use (pid %s). Nothing was changed. %s, and before you try again, run: npx --no-install inbox migrate${schemaFlag(name)}',
        busy, (select coalesce(string_agg(distinct pid::text, ', '), 'unknown') from pg_locks
                where relation = busy and granted and virtualtransaction = any (earlier)),
        case when blocks_traffic then 'Others are waiting for an earlier migration in this transaction. Deploy this script by itself'
             else 'End any transaction that stays open' end);
    end if;
  end;
  patience := 1.5 * patience;
  tables := busy || array_remove(tables, busy);
end loop;
perform ${limitLockWaits(2_000)};
end
$migration$;`;
}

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

/** A step that does nothing if it is installed. Tables are created outside of `do`, because Citus does not place those that are created inside. */
function stepScript(schema: string, step: Step, version: number): string {
  const isMissing = `not exists (select from ${schema}.migration where version = ${version})`;
  let script = `-- ${version} ${step.name}\n`;
  let block: string[] = [];
  for (const statement of stepStatements(step, schema)) {
    const table = /^create table (\S+)/.exec(statement)?.[1];
    if (table === undefined) block.push(execute(statement));
    else {
      // A table of the application must not be taken for the inbox's.
      block.push(
        `if to_regclass('${table}') is not null then raise duplicate_table using message = 'relation ${table} already exists'; end if;`,
      );
      script += `${onlyIf(isMissing, block.join("\n"))}${statement.replace("table", "table if not exists")};\n`;
      block = [];
    }
  }
  return script + onlyIf(isMissing, [...block, `${noteStep(schema, version, step)};`].join("\n"));
}

/** Knex takes each question mark for a parameter, so the script has none. */
const execute = (sql: string): string =>
  `execute $step$${sql.split("?").join("$step$ || chr(63) || $step$")}$step$;`;

const onlyIf = (condition: string, statements: string): string => `do $migration$
begin
if ${condition} then
${statements}
end if;
end
$migration$;
`;

const convertIf = (condition: string, stages: readonly Stage[]): string =>
  "-- Only for a database of commit 1416288\n" +
  stages.map(({ doing, sql }) => onlyIf(condition, `raise notice '${doing}.';\n${execute(sql)}`)).join("");
