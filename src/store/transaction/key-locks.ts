import { hasCode, InboxError } from "../../errors.ts";
import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { unclearAnswer } from "../stated-answer.ts";
import { restoreLockTimeoutSql } from "./lock-waits.ts";

/** A column that takes the lock of one key if it is free. It is null without a key. */
export const keyColumn = (parameter: string): string =>
  `pg_try_advisory_xact_lock(hashtextextended(${parameter}::text, 0))::text as locked`;

/** The same for a key with several locks. It stops at the first one that is held, or two transactions could each get a part. */
export const allLocksColumn = (parameter: string): string => `
(not exists (select from unnest(${parameter}::text::text[]) as u (k)
              where not pg_try_advisory_xact_lock(hashtextextended(k, 0))))::text as locked`;

/** Reads the answer to a statement with one of these columns. */
export const lockedIn = (rows: readonly unknown[]): boolean =>
  (rows[0] as { readonly locked?: unknown } | undefined)?.locked === "true";

/** A column that takes the free locks of a list of keys. It has a letter for each key: `t` if it is locked now, or `f`. */
export const keysColumn = (parameter: string): string => `
(select string_agg(pg_try_advisory_xact_lock(hashtextextended(k, 0))::text::char, '' order by n)
   from unnest(${parameter}::text::text[]) with ordinality as u (k, n)) as locked`;

/** Reads the answer to a statement with that column, and returns the keys that others hold. */
export function heldIn(rows: readonly unknown[], keys: readonly string[]): ReadonlySet<string> {
  const letters = (rows[0] as { readonly locked?: unknown } | undefined)?.locked;
  if (typeof letters !== "string" || letters.length !== keys.length) throw unclearAnswer();
  return new Set(keys.filter((_, i) => letters[i] !== "t"));
}

/**
 * How the wait for a key has ended. `held`: another transaction still has it. `stale`: this one has it, but its snapshot may be older
 * than the key's last commit, so it must begin again.
 */
export type KeyAnswer = "locked" | "held" | "stale";

/**
 * Takes the lock if it is free, and otherwise decides whether to queue for it. `do` takes no parameters, so the key travels as a setting.
 *
 * Above read committed, a transaction that has waited gives the lock up again for a new snapshot. With two in the queue, they would hand it to each other
 * forever. So only one may queue there: the one that gets a second lock of the key.
 */
const askSql = `
select t.locked,
       set_config('transactional_inbox.key',
                  case when t.locked = 'true' then ''
                       when current_setting('transaction_isolation') like 'read%' then t.key
                       when pg_try_advisory_xact_lock(hashtextextended($1::text, 1)) then t.key
                       else '' end, true),
       set_config('lock_timeout', $2::text, true)
  from (select ${keyColumn("$1")}, hashtextextended($1::text, 0)::text as key,
               set_config('transactional_inbox.lock_timeout', current_setting('lock_timeout'), true) offset 0) t`;

/** It catches its timeout, or each one would write an error to the server's log. It is compiled each time, so it has a single expression. */
const waitSql = `
do $wait$
begin
  perform pg_advisory_xact_lock(nullif(current_setting('transactional_inbox.key'), '')::bigint);
exception when lock_not_available or deadlock_detected then
end
$wait$`;

/** The isolation level may be the session's default. */
const answerSql = `${restoreLockTimeoutSql}, ${keyColumn("$1")}, current_setting('transaction_isolation') as isolation`;

/** What `waitForKey` needs to know. */
export interface KeyRequest {
  /** The locks of one key, in the order in which everyone takes them. */
  readonly locks: readonly string[];
  /** At least 1. */
  readonly waitMs: number;
  /** Whether the transaction has not taken its snapshot yet. */
  readonly isFirst: boolean;
}

/** Waits in PostgreSQL's queue for the locks of a key. Whoever is in that queue gets a lock before its holder can take it again. */
export async function waitForKey(
  connection: DriverConnection,
  { locks, waitMs, isFirst }: KeyRequest,
): Promise<KeyAnswer> {
  if (locks.length === 1) return waitForLock(connection, locks[0]!, { waitMs, isFirst });
  // Only the first statement can lock before the snapshot is old, so it tries them all.
  if (
    isFirst &&
    lockedIn((await connection.query(`select ${allLocksColumn("$1")}`, [textArray(locks)])).rows)
  )
    return "locked";
  let answer: KeyAnswer = "locked";
  for (const lock of locks)
    if (answer !== "held") answer = await waitForLock(connection, lock, { waitMs, isFirst: false });
  return answer;
}

async function waitForLock(
  connection: DriverConnection,
  key: string,
  { waitMs, isFirst }: Omit<KeyRequest, "locks">,
): Promise<KeyAnswer> {
  try {
    const [asked, , { rows }] = await Promise.all([
      connection.query(askSql, [key, String(waitMs)]),
      connection.query(waitSql),
      connection.query<{ isolation: string }>(answerSql, [key]),
    ]);
    if (!lockedIn(rows)) return "held";
    return (isFirst && lockedIn(asked.rows)) || /^read/.test(rows[0]!.isolation) ? "locked" : "stale";
  } catch (error) {
    // A short statement_timeout, or a lock timeout that fires just as the lock is granted.
    if (hasCode(error, "57014") || hasCode(error, "55P03")) return "held";
    throw error;
  }
}

/** The session that holds the lock of a key. Without the right to see other roles' sessions, only `pid` and `application` are known. */
export interface KeyHolder {
  readonly pid: number;
  readonly application: string | undefined;
  readonly state: string | undefined;
  /** The age of its transaction. */
  readonly seconds: number | undefined;
}

const holderSql = `
select l.pid, nullif(a.application_name, '') as application, a.state,
       extract(epoch from clock_timestamp() - a.xact_start)::int as seconds
  from pg_catalog.pg_locks l
  join pg_catalog.pg_stat_activity a on a.pid = l.pid and a.datname = current_database()
 where l.locktype = 'advisory' and l.granted and l.objsubid = 1
   and (l.classid::bigint << 32) | l.objid::bigint in (select hashtextextended(k, 0) from unnest($1::text::text[]) as u (k))`;

/** Finds the session that holds one of the locks of a key now. */
export const findKeyHolder = async (
  store: StoreCore,
  locks: readonly string[],
): Promise<KeyHolder | undefined> => (await query<KeyHolder>(store, holderSql, [textArray(locks)]))[0];

/** Another handler has the key of a message. */
export class KeyHeld extends InboxError {
  constructor() {
    super("busy", "A handler for another message with this key is still running.");
  }
}
