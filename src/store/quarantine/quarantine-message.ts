import { transaction, undone, type Connection, type StoreCore, type StoreFacts } from "../connection.ts";
import type { NewEffect } from "../effects/effect.ts";
import { noteRequests } from "../effects/requests.ts";
import { sendStatement } from "../effects/send.ts";
import { errorShape } from "../error-shape.ts";
import type { Claim } from "../ledger/claim.ts";
import { reserve, type Reserved } from "../ledger/reserve.ts";
import { lockRecord, lockTimeoutSql, passRecord } from "../logs/follow.ts";
import type { RecordPosition } from "../logs/log-position.ts";
import { hold } from "../queue/hold.ts";
import { insertWaiting } from "../queue/insert-waiting.ts";
import { parkKeys } from "../queue/parked.ts";
import type { InHand, StoredMessage } from "../queue/stored-message.ts";
import { holdCopies } from "../queue/webhook-copies.ts";
import { errorLimit, safeJson, safeText } from "../safe-text.ts";
import type { ConsumerName } from "../store.ts";

/** A message on its way to quarantine. Everything in it is hostile: any length, any character. */
export interface QuarantineInsert extends Pick<
  StoredMessage,
  "key" | "type" | "headers" | "payload" | "fingerprint" | "origin" | "topic" | "source" | "isForHandler"
> {
  /** The checked identity, with its digest; `undefined` where none could be read. */
  readonly identity: Omit<Claim, "fingerprint"> | undefined;
  /** What came in place of an identity, any type. */
  readonly rawIdentity: unknown;
  /** When the producer says it happened. */
  readonly time?: Date | undefined;
  readonly code: string;
  readonly error: string;
  /** Failed attempts that counted. */
  readonly attempts: number;
  /** Where it was pending: it leaves there in the same transaction, and keeps its place in the order of arrival. */
  readonly pending?: InHand | LockedRow | undefined;
  /** Where it comes from a log with a cursor, which moves past it in the same transaction. */
  readonly position?: RecordPosition | undefined;
  /** Whether later messages of its key wait for the decision. */
  readonly blocking?: boolean | undefined;
  /** See `Body`. */
  readonly delivery?: string | undefined;
  /** For a delivery without any readable message: the hash of its body as it arrived, in hex. */
  readonly deliveryFingerprint?: string | undefined;
  /** The entry of a delivery that was read again, and when that first failed. */
  readonly previous?: Pick<Earlier, "id" | "failedAt"> | undefined;
  /** Returns the dead letter of a new entry, if it gets one. Both commit together. */
  readonly letter?: ((entry: string, code: string) => NewEffect | undefined) | undefined;
}

/** A waiting message that the transaction has locked without a lease, and whose payload it has not read. */
interface LockedRow {
  readonly position: string;
  readonly payloadBytes: number;
}

/**
 * `stored`: it is in quarantine. `late`: it is there as late, because ids of its age were deleted after it was claimed.
 * `gone`: this worker no longer leases it. `copy-waits`: a copy was stored for a worker since it failed, and takes its place.
 */
export type QuarantineOutcome = "stored" | "late" | "already-applied" | "copy-waits" | "gone";

/**
 * By quarantine_digest, quarantine_repaired and attempt_digest: the earlier row of the message, and its first attempt since. Attempts
 * from before that decision belong to that row.
 */
const earlierSql = `
select exists (select from inbox.ledger m where m.digest = $1::text::uuid and m.processed_at is not null) as applied,
       e.id::text as id,
       (select min(a.at) from inbox.attempt a
         where a.digest = $1::text::uuid and a.at > coalesce(e.decided_at, '-infinity'))::text as "failedAt"
  from (select max(q.id) as id, max(q.decided_at) as decided_at from inbox.quarantine q
         where (q.digest = $1::text::uuid and q.status || '' = 'retried') or q.repaired_digest = $1::text::uuid) e`;

/** By primary keys. */
const waitingCopySql = `
select 1 as found
  from inbox.waiting w
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid)
   and w.state in ('ready', 'scheduled', 'behind') and w.fingerprint = decode($2::text, 'hex')`;

/**
 * The same body that arrives again is the same row, by `quarantine_body`. A conflict becomes late if a cleanup has deleted its id just
 * as its row was written.
 */
const insertReasonSql = `
insert into inbox.quarantine as q
  (position, queue, digest, tenant, producer, message_id, raw_identity, message_key, message_type, payload_bytes, fingerprint,
   fingerprint_mode, code, error, error_shape, error_group, attempts, handler_version, previous_id, first_failed_at,
   delivery_fingerprint)
values ($1::text::bigint, $2::text, $3::text::uuid, $4::text, $5::text, $6::text, $7::text, $8::text, $9::text, $10::int,
        decode($11::text, 'hex'), $12::text, $13::text, $14::text, $15::text, $16::text, $17::int, $18::text,
        $19::text::bigint, coalesce($20::text::timestamptz, clock_timestamp()), decode($21::text, 'hex'))
on conflict (digest, fingerprint) where status = 'open' and digest is not null
do update set deliveries = least(q.deliveries, 2147483646) + 1, last_failed_at = excluded.last_failed_at, error = excluded.error,
              error_group = excluded.error_group, error_shape = excluded.error_shape,
              code = case when excluded.code = 'late' then excluded.code else q.code end,
              attempts = greatest(q.attempts, excluded.attempts), handler_version = excluded.handler_version
returning q.position::text as place, q.id::text as id, q.deliveries`;

interface Written {
  readonly place: string;
  readonly id: string;
  readonly deliveries: number;
}

interface Earlier {
  readonly applied: boolean;
  readonly id: string | undefined;
  readonly failedAt: string | undefined;
}

/** By primary key, under the lock of `hold`. */
const setAsideSql = `
update inbox.waiting
   set state = 'quarantined', due_at = null, holds_key = $2::boolean, last_failed_at = statement_timestamp(), last_code = $3::text,
       last_error = $4::text, failed_deliveries = null
 where position = $1::text::bigint`;

/** By `quarantine_digest` and primary key. See `meet_copy`. */
const noteCopySql = `
update inbox.quarantine set failed_deliveries = (select w.failed_deliveries from inbox.waiting w where w.position = $1::text::bigint)
 where digest = $2::text::uuid and position + 0 = $1::text::bigint and status || '' = 'open'`;

/** By primary keys: this body is quarantined already, at another position. */
const mergeSql = `
with gone as (
  delete from inbox.waiting where position = $1::text::bigint
), known as (
  update inbox.message set position = $2::text::bigint where digest = $3::text::uuid and position = $1::text::bigint
)
update inbox.waiting set holds_key = holds_key or $4::boolean where position = $2::text::bigint`;

const labelLimit = 1_024;
const rawIdentityLimit = 262_144;

/**
 * Quarantines a message in a transaction of its own. This must work when nothing else does: all that it sends except the
 * payload is text that was made safe before. Dying before the commit leaves the message unacknowledged, or where it waited.
 */
export async function quarantineMessage(
  store: StoreCore,
  name: ConsumerName,
  entry: QuarantineInsert,
): Promise<QuarantineOutcome> {
  return transaction<QuarantineOutcome>(store, await quarantining(store, name, entry));
}

/** Encrypts a message, and returns the work of the transaction that quarantines it. */
export async function quarantining(
  { schema, sealer }: StoreFacts,
  name: ConsumerName,
  entry: QuarantineInsert,
): Promise<
  (connection: Connection) => Promise<QuarantineOutcome | ReturnType<typeof undone<QuarantineOutcome>>>
> {
  const { consumer } = name;
  const { identity, fingerprint, pending, position: record, attempts, letter } = entry;
  const text = safeText(entry.error, errorLimit);
  const key = entry.key === undefined ? undefined : safeText(entry.key, labelLimit);
  // Encrypted first: without a key nothing is stored, and no transaction waits for one. A message that waits keeps its body.
  const body =
    pending === undefined ? await sealer.seal({ consumer, digest: identity?.digest }, entry) : undefined;
  const error = await sealer.sealText(text);
  const shape = await sealer.sealText(errorShape(entry.code, text).shape);
  const ofLetter = (letter && (await sealer.withKey?.())) ?? sealer;

  return async (connection) => {
    if (pending !== undefined && "lease" in pending && !(await hold(connection, consumer, pending)))
      return "gone";
    if (record !== undefined) {
      if ((await lockRecord(connection, consumer, record)) === "passed") return undone("already-applied");
      passRecord(connection, consumer, record);
    }
    // A transaction of the caller may hold this id. Waiting for it would never end.
    void connection.rows(lockTimeoutSql);
    const { outcome, position, isCopy } = await placeFor(connection, name, entry);
    // It may have been applied, and its id deleted since. Someone must find out before it is retried.
    const isLate = outcome === "late";
    const code = isLate ? "late" : entry.code;
    const holdsKey = entry.blocking === true && !isLate && key !== undefined;
    const type = entry.type === undefined ? undefined : safeText(entry.type, labelLimit);
    const rawIdentity = identity ? undefined : safeJson(entry.rawIdentity, rawIdentityLimit);
    const who = [identity?.digest, identity?.tenant, identity?.producer, identity?.id, rawIdentity];
    const bytes = pending && "payloadBytes" in pending ? pending.payloadBytes : entry.payload?.byteLength;
    const what = [key, type, bytes ?? 0, fingerprint.digest, fingerprint.mode];
    const why = [code, error, shape, errorShape(code, text).group, attempts, name.handlerVersion];
    const digest = code === "payload-conflict" ? undefined : identity?.digest;
    // A worker deletes the copy and marks the id in one commit. In the other order, both reads could miss that commit.
    const copies =
      digest !== undefined && outcome === "known" && pending === undefined && !isCopy
        ? await connection.rows(waitingCopySql, [digest, fingerprint.digest])
        : [];
    const [earlier] = digest === undefined ? [] : await connection.rows<Earlier>(earlierSql, [digest]);
    if (earlier?.applied === true) return "already-applied";
    // With an entry beside that copy, someone could discard a message that a worker then applies.
    if (copies.length > 0) return "copy-waits";
    const previous = entry.previous ?? earlier;
    const values = [position, consumer, ...who, ...what, ...why, previous?.id, previous?.failedAt];
    const [written] = await connection.rows<Written>(insertReasonSql, [...values, entry.deliveryFingerprint]);
    const { place, id, deliveries } = written!;
    const effect = deliveries === 1 ? letter?.(id, code) : undefined;
    if (effect !== undefined) {
      const send = await sendStatement({ schema, sealer: ofLetter }, undefined, [effect], false);
      await connection.rows(send.text, send.values);
      noteRequests(schema, [effect]);
    }
    if (place !== position) {
      void connection.rows(mergeSql, [position, place, identity?.digest, holdsKey]);
    } else if (body !== undefined && !isCopy) {
      const message = { ...identity, fingerprint, key, type, time: entry.time, source: entry.source };
      const failure = { delayMs: undefined, holdsKey, attempts, deferrals: 0, code, error };
      void insertWaiting(connection, { position, consumer, message, body, failure });
    } else {
      if (pending !== undefined) void connection.rows(noteCopySql, [position, identity?.digest]);
      void connection.rows(setAsideSql, [position, holdsKey, code, error]);
    }
    if (holdsKey) void parkKeys(connection, [place]);
    return isLate ? "late" : "stored";
  };
}

/** The place for the body: where it waited, where a failed delivery has left its copy, or a new one. */
async function placeFor(
  connection: Connection,
  name: ConsumerName,
  { identity, fingerprint, pending, position: record, origin }: QuarantineInsert,
): Promise<Reserved & { readonly isCopy?: true }> {
  if (pending !== undefined) return { outcome: "known", position: pending.position };
  // A log's record is new, however old it is: its offset says so.
  const sentAt = record === undefined ? identity?.sentAt : undefined;
  const reserved = await reserve(connection, name, identity && { ...identity, fingerprint, sentAt, origin });
  if (identity === undefined || reserved.outcome !== "known") return reserved;
  const copy = (await holdCopies(connection, [identity.digest])).get(identity.digest);
  return copy?.fingerprint.digest === fingerprint.digest
    ? { outcome: "known", position: copy.position, isCopy: true }
    : reserved;
}
