import type { Step } from "./release.ts";

/** A process may have to wait for another one's migration for longer than its role may wait for anything else. */
export const timeoutsOff = `
select set_config(name, '0', true) from pg_settings
 where name in ('statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'transaction_timeout')`;

/** Limits each wait for a lock. It adds `ms` to `deadlock_timeout`, because only after that does the server end an automatic vacuum that is in the way. */
export const limitLockWaits = (ms: number): string =>
  `set_config('lock_timeout', (setting::bigint + ${ms})::text, true) from pg_settings where name = 'deadlock_timeout'`;

export const migrationTable = (schema: string): string =>
  `create table if not exists ${schema}.migration (
  version         integer primary key,
  name            text not null,
  oldest_release  text not null,
  applied_at      timestamptz not null default clock_timestamp()
);
comment on table ${schema}.migration is 'One row for each installed step of the schema.';
comment on column ${schema}.migration.oldest_release is
  'The oldest release that can work with the schema since this step. Processes of older releases refuse to start.';`;

export const noteStep = (schema: string, version: number, { name, oldestRelease }: Step): string =>
  `insert into ${schema}.migration (version, name, oldest_release) values (${version}, '${name}', '${oldestRelease}')`;

/** A condition: whether the table is that of commit 1416288. It reads the catalog only. `name`: the schema's name, as an SQL value. */
export const needsConversion = (name: string): string => `exists (
  select from pg_class c join pg_namespace n on n.oid = c.relnamespace
   where n.nspname = ${name} and c.relname = 'migration'
     and exists (select from pg_class q where q.relnamespace = n.oid and q.relname = 'quarantine')
     and not exists (select from pg_attribute a where a.attrelid = c.oid and a.attname = 'oldest_release'))`;
