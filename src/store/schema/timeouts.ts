const timeouts =
  "'statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'transaction_timeout'";

/** A process may have to wait for another one's migration for longer than its role may wait for anything else. It follows `select` or `perform`. */
export const timeoutsOff = `set_config(name, '0', true) from pg_settings where name in (${timeouts})`;

/** Limits each wait for a lock. It adds `ms` to `deadlock_timeout`, because only after that does the server end an automatic vacuum that is in the way. */
export const limitLockWaits = (ms: number): string =>
  `set_config('lock_timeout', (setting::bigint + ${ms})::text, true) from pg_settings where name = 'deadlock_timeout'`;

/** Notes all settings that a migration changes until the end of its transaction. */
export const noteSettings = `set_config('transactional_inbox.settings', json_object_agg(name, setting)::text, true) from pg_settings
 where name in (${timeouts}, 'citus.use_citus_managed_tables')`;

/** Puts them back, for the application's next migration in the same transaction. */
export const restoreSettings =
  "set_config(key, value, true) from json_each_text(current_setting('transactional_inbox.settings')::json)";
