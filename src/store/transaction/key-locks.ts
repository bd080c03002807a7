import { hasCode, InboxError } from "../../errors.ts";
import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { unclearAnswer } from "../stated-answer.ts";
import { inSchema } from "../in-schema.ts";

/** A column that takes the lock of one key if it is free. It is null without a key. */
export const keyColumn = (parameter: string): string =>
  `pg_try_advisory_xact_lock(hashtextextended(${parameter}::text, 0))::text as locked`;

/**
 * The same behind a claim, but it also waits for the lock. A duplicate has written nothing, and does not wait. Neither does a
 * transaction above read committed: see `waitSql`.
 */
export const waitingKeyColumn = (parameter: string, waitMs: string): string => `
case when pg_try_advisory_xact_lock(hashtextextended(${parameter}::text, 0)) then true
     when pg_current_xact_id_if_assigned() is null or current_setting('transaction_isolation') not like 'read%' then false
     else inbox.wait_for_key(${parameter}::text, ${waitMs}::int) end::text as locked`;

/** Whether a wait was ended by a short statement_timeout, or by a lock timeout that fired just as the lock was granted. */
export const isWaitTimeout = (error: unknown): boolean => hasCode(error, "57014") || hasCode(error, "55P03");

/** `keyColumn` for a key with several locks. It stops at the first one that is held, or two transactions could each get a part. */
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
 * Takes the lock if it is free, and otherwise queues for it. The isolation level may be the session's default.
 *
 * Above read committed, a transaction that has waited gives the lock up again for a new snapshot. With two in the queue, they would hand it to each other
 * forever. So only one may queue there: the one that gets a second lock of the key.
 */
const waitSql = `
select case when pg_try_advisory_xact_lock(hashtextextended($1::text, 0)) then 'free'
            when current_setting('transaction_isolation') not like 'read%'
                 and not pg_try_advisory_xact_lock(hashtextextended($1::text, 1)) then 'held'
            when inbox.wait_for_key($1::text, $2::text::int) then 'waited'
            else 'held' end as lock,
       current_setting('transaction_isolation') as isolation`;

interface WaitRow {
  readonly lock: "free" | "waited" | "held";
  readonly isolation: string;
}

/** What `waitForKey` needs to know. */
export interface KeyRequest {
  readonly schema: string;
  /** The locks of one key, in the order in which everyone takes them. */
  readonly locks: readonly string[];
  /** At least 1. */
  readonly waitMs: number;
  /** Whether the transaction has not taken its snapshot yet. */
  readonly isFirst: boolean;
}

/**
 * Waits in PostgreSQL's queue for the locks of a key. Whoever is in that queue gets a lock before its holder can take it again.
 *
 * A message waits here only for a moment at a time. So if five keys have waiting messages, a free key can go unnoticed for half a second,
 * or for two seconds if the pool is full. Above read committed, a transaction that has waited begins again, so that its handler sees the
 * last commit.
 */
export async function waitForKey(
  connection: DriverConnection,
  { schema, locks, waitMs, isFirst }: KeyRequest,
): Promise<KeyAnswer> {
  if (locks.length === 1) return waitForLock(connection, locks[0]!, { schema, waitMs, isFirst });
  // Only the first statement can lock before the snapshot is old, so it tries them all.
  if (
    isFirst &&
    lockedIn((await connection.query(`select ${allLocksColumn("$1")}`, [textArray(locks)])).rows)
  )
    return "locked";
  let answer: KeyAnswer = "locked";
  for (const lock of locks)
    if (answer !== "held") answer = await waitForLock(connection, lock, { schema, waitMs, isFirst: false });
  return answer;
}

async function waitForLock(
  connection: DriverConnection,
  key: string,
  { schema, waitMs, isFirst }: Omit<KeyRequest, "locks">,
): Promise<KeyAnswer> {
  try {
    const { rows } = await connection.query<WaitRow>(inSchema(waitSql, schema), [key, String(waitMs)]);
    const [row] = rows;
    if (row?.lock !== "free" && row?.lock !== "waited") return "held";
    return (isFirst && row.lock === "free") || row.isolation.startsWith("read") ? "locked" : "stale";
  } catch (error) {
    if (isWaitTimeout(error)) return "held";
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
