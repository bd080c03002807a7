import { alteredBy, withVersion } from "./changes.ts";
import type { Upgrade } from "./release.ts";
import { schemaFlag } from "./schema-name.ts";
import { limitLockWaits } from "./timeouts.ts";

/**
 * Returns the statements with which the printed script locks the tables that its missing upgrades alter, in the order in which most
 * transactions use them. It cannot release the locks of earlier migrations in the same transaction, so it gives up within seconds.
 *
 * The first lock lets traffic through, and makes the server end an automatic vacuum. Then each try has half a second for all tables, and
 * releases its locks if it fails. `statement_timeout` also ends a wait on a worker of Citus, but has no effect if it is set inside `do`.
 */
export function lockAltered(name: string, upgrades: readonly Upgrade[]): readonly string[] {
  const altered = upgrades.flatMap((upgrade) =>
    alteredBy(upgrade).map((table) => `(${upgrade.version}, '${table}')`),
  );
  const lock = withVersion(
    `if installed = 0 then return; end if;
foreach busy in array tables loop execute format('lock table %s in share update exclusive mode', busy); end loop;
for try in 1 .. 5 loop
  deadline := clock_timestamp() + interval '500 ms';
  begin
    foreach busy in array tables loop
      perform set_config('lock_timeout', greatest(1, ceil(1000 * extract(epoch from deadline - clock_timestamp())))::text, true);
      execute format('lock table %s in access exclusive mode', busy);
    end loop;
    perform ${limitLockWaits(2_000)};
    return;
  exception when lock_not_available or deadlock_detected then
    tables := busy || array_remove(tables, busy);
    if try < 5 then perform pg_sleep(1); end if;
  end;
end loop;
raise lock_not_available using message = format(
  'Table %s stayed in use (pid %s). Nothing was changed. Try again later, or run this command, which keeps trying: %s', busy,
  (select coalesce(string_agg(distinct pid::text, ', '), 'unknown') from pg_locks where relation = busy and granted and pid <> pg_backend_pid()
      and database = (select oid from pg_database where datname = current_database())),
  'npx --no-install inbox migrate${schemaFlag(name)}');`,
    `
  tables regclass[] := array(
    select to_regclass('inbox.' || name) from (values ${altered.join(", ")}) as altered (version, name)
     where version > installed group by name order by name <> 'log', name <> 'waiting', min(version), name);
  busy regclass;
  deadline timestamptz;`,
  );
  return ["set local statement_timeout = '10s'", lock, "set local statement_timeout = 0"];
}
