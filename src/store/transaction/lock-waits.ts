import { textArray } from "../array.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import type { QueryResult } from "../statement.ts";
import { lockKeysSql } from "./key-locks.ts";

/** The session's own value is kept aside, because `set local lock_timeout = default` would ignore a SET of the application. */
export const changeLockTimeoutSql =
  "select set_config('transactional_inbox.lock_timeout', current_setting('lock_timeout'), true), set_config('lock_timeout', $1::text, true)";
export const restoreLockTimeoutSql =
  "select set_config('lock_timeout', current_setting('transactional_inbox.lock_timeout'), true)";

/** Waits up to `waitMs` for each of these advisory locks. Later statements keep their own limit. */
export function lockWithin(
  connection: DriverConnection,
  names: readonly string[],
  waitMs: number,
): Promise<QueryResult<{ isolation: string }>> {
  void connection.query(changeLockTimeoutSql, [String(waitMs)]);
  const locking = connection.query<{ isolation: string }>(lockKeysSql, [textArray(names.toSorted())]);
  void connection.query(restoreLockTimeoutSql);
  return locking;
}
