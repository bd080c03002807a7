import { query, transaction, type Connection, type StoreCore } from "../connection.ts";
import type { Claim } from "../ledger/claim.ts";
import { lockRecord } from "../logs/follow.ts";
import type { RecordPosition } from "../logs/log-position.ts";
import { errorLimit, safeText } from "../safe-text.ts";
import type { ConsumerName } from "../store.ts";

/** A failed attempt. Its transaction was rolled back. */
export interface FailedAttempt extends Claim {
  /** For a record of a log. Rejects with `log-lost` if another process owns the log by now. */
  readonly position?: RecordPosition | undefined;
  /** The name under which its route stores messages. */
  readonly source?: string | undefined;
  readonly code: string;
  readonly error: string;
  /** Whether its sender has to deliver it again. */
  readonly isAwaited?: boolean | undefined;
}

export interface AttemptCount {
  /** Failed attempts so far, this one included. */
  readonly attempts: number;
  /** Milliseconds since the first of them. */
  readonly elapsedMs: number;
  /** Whether the count began when someone retried or repaired the message. */
  readonly isRetried?: boolean;
}

const insertAttemptSql = `
insert into inbox.attempt (queue, handler_version, outcome, digest, tenant, producer, message_id, code, error, source, awaited)
values ($1::text, $2::text, 'failed', $3::text::uuid, $4::text, $5::text, $6::text, $7::text, $8::text, $9::text, $10::text::uuid)`;

/** By the indexes on digests. A decision about a quarantined message begins a new count. */
const countAttemptsSql = `
select c.attempts, c."elapsedMs", d.at is not null as "isRetried"
  from (select max(q.decided_at) as at from inbox.quarantine q
         where (q.digest = $1::text::uuid and q.status || '' = 'retried') or q.repaired_digest = $1::text::uuid) d
 cross join lateral (
   select count(*)::int as attempts,
          coalesce(extract(epoch from clock_timestamp() - min(a.at)) * 1000, 0)::float8 as "elapsedMs"
     from inbox.attempt a
    where a.digest = $1::text::uuid and a.at > coalesce(d.at, '-infinity')) c`;

/** Failed attempts that count, and the time since the first of them. */
export async function countAttempts(connection: Connection, digest: string): Promise<AttemptCount> {
  const [count] = await connection.rows<AttemptCount>(countAttemptsSql, [digest]);
  return count!;
}

/** Records a failed attempt and counts it. Its error is stored as it is given. */
export async function insertAttempt(
  connection: Connection,
  { consumer, handlerVersion }: ConsumerName,
  { digest, tenant, producer, id, code, error, source, isAwaited }: Omit<FailedAttempt, "fingerprint">,
): Promise<AttemptCount> {
  const values = [consumer, handlerVersion, digest, tenant, producer, id, code, error, source];
  // If the insert fails, the count only says that the transaction is aborted.
  const inserted = connection.rows(insertAttemptSql, [...values, isAwaited ? digest : undefined]);
  const [, count] = await Promise.all([inserted, countAttempts(connection, digest)]);
  return count;
}

/**
 * Records a failed attempt in a transaction of its own. An attempt at a log's record is counted under the lock of that log:
 * an old owner that wakes up must not use up the attempts of a record that the new owner handles.
 */
export async function recordAttempt(
  store: StoreCore,
  name: ConsumerName,
  attempt: FailedAttempt,
): Promise<AttemptCount> {
  const error = await store.sealer.sealText(safeText(attempt.error, errorLimit));
  return transaction(store, async (connection) => {
    if (attempt.position !== undefined) await lockRecord(connection, name.consumer, attempt.position);
    return insertAttempt(connection, name, { ...attempt, error });
  });
}

const insertUncountedSql = `
insert into inbox.attempt (queue, handler_version, outcome, tenant, producer, message_id, code, error, awaited, held_until, source)
values ($1::text, $2::text, 'failed', $3::text, $4::text, $5::text, $6::text, $7::text, $8::text::uuid,
        statement_timestamp() + $9::float8 * interval '1 millisecond', $10::text)`;

/** By `attempt_awaited`. */
const forgetHeldSql = `
delete from inbox.attempt where queue = $1::text and awaited = $2::text::uuid and held_until is not null`;

/**
 * Records a failure that does not count. With `withinMs`, the message waits in its lane, and its next attempt ends within that time.
 * Without it, the sender has to deliver the message again.
 */
export async function recordUncounted(
  store: StoreCore,
  { consumer, handlerVersion }: ConsumerName,
  attempt: FailedAttempt & { readonly withinMs?: number | undefined },
): Promise<void> {
  const { digest, tenant, producer, id, code, error, source, withinMs } = attempt;
  const sealed = await store.sealer.sealText(safeText(error, errorLimit));
  const values = [consumer, handlerVersion, tenant, producer, id, code, sealed, digest, withinMs, source];
  await query(store, insertUncountedSql, values);
}

/** Deletes the records that say that a message waits in its lane. */
export async function forgetHeld(store: StoreCore, consumer: string, digest: string): Promise<void> {
  await query(store, forgetHeldSql, [consumer, digest]);
}

/** By `attempt_awaited`. */
const forgetAwaitedSql = `
delete from inbox.attempt where queue = $1::text and awaited = $2::text::uuid`;

/** Deletes the failed attempts after which a message's sender had to deliver it again. */
export async function forgetAwaited(store: StoreCore, consumer: string, digest: string): Promise<void> {
  await query(store, forgetAwaitedSql, [consumer, digest]);
}

const busyLately = `
from inbox.attempt where queue = $1::text and awaited = $2::text::uuid and code = 'busy' and at > statement_timestamp() - interval '1 hour'`;

/** By `attempt_awaited`. */
const thinBusySql = `
delete ${busyLately}
   and at > (select min(at) ${busyLately}) and at < (select max(at) ${busyLately})`;

/** Keeps only the first and the last of a message's records of `busy` in the past hour, so that a long wait does not crowd out other failures. */
export async function thinBusy(store: StoreCore, consumer: string, digest: string): Promise<void> {
  await query(store, thinBusySql, [consumer, digest]);
}
