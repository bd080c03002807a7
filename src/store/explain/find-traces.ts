import type { FingerprintMode } from "../../message/fingerprint.ts";
import type { Identity } from "../../message/message.ts";
import { recordPlace } from "../../message/record-id.ts";
import { query, transaction, type Connection, type StoreCore } from "../connection.ts";
import { openError, openErrors, type QuarantineRow } from "../quarantine/quarantine-row.ts";
import { historySql } from "../quarantine/list-quarantine.ts";
import { awaitsEarlier, firstOfKey } from "../queue/earlier-messages.ts";
import { queueColumns, queueOf, type QueueFilter } from "../queue/queue-name.ts";
import { waitingColumns, type WaitingRow } from "../queue/list-waiting.ts";
import { comparable } from "../safe-text.ts";
import { isLiveSchedule } from "../workers/schedule.ts";
import { ignoredDigestSql } from "../ledger/ignored.ts";
import { isOwn } from "../../message/hidden.ts";
import { hideInResponse } from "../../message/hide-echo.ts";
import { hasProducer, hasValue, soughtProducer, soughtValue } from "../decoded-values.ts";

/** An attempt that failed, or any attempt to send an effect. */
export interface AttemptRow {
  /** When it was recorded. */
  readonly at: Date;
  /** `ambiguous`: the destination did not answer, so the effect is sent again under the same id. It becomes `failed`, with the code `not-arrived`, if an operator discards the effect as not arrived. */
  readonly outcome: "failed" | "sent" | "ambiguous" | "rejected" | "expired";
  /** The code of its failure, if it failed. */
  readonly code: string | undefined;
  /** The text of its failure, if it failed. */
  readonly error: string | undefined;
  /** The file and line of your code that threw the error. Only stored with `payloadKeys`: otherwise the log has it. */
  readonly errorPlace?: string | undefined;
  /** The version of the handler that failed. */
  readonly handlerVersion: string | undefined;
  /** The name under which the route of the message stores messages. */
  readonly source?: string | undefined;
  /** The route whose handler failed. Missing until a route of the consumer has run. */
  readonly route?: string | undefined;
  /** The status with which the destination answered. */
  readonly status: number | undefined;
  /** The destination's answer, as text, up to 4 KiB, without redacted fields. */
  readonly result: string | undefined;
  /** How long it took, in milliseconds, if that was measured. */
  readonly tookMs: number | undefined;
}

/** What a waiting message waits behind, and who can process it. */
export interface WaitFacts extends WaitingRow {
  /** The part of the queue that it is in. One worker at a time leases a slot. */
  readonly slot: number;
  /** The worker that leases the slot; `undefined`: none does. */
  readonly workerId: string | undefined;
  /** When that lease ends. */
  readonly leasedUntil: Date | undefined;
  /** Whether that time has passed. */
  readonly leaseExpired: boolean | undefined;
  /** The first message with the same key that is not settled. */
  readonly headId: string | undefined;
  /** The producer of `headId`. */
  readonly headProducer: string | undefined;
  /** Its row in quarantine, if it needs a decision. */
  readonly headEntry: string | undefined;
  /** Whether any process of the consumer, or any relay for the destination, is running. */
  readonly running: boolean;
  /** The file and line of your code that threw the error. Only stored with `payloadKeys`: otherwise the log has it. */
  readonly errorPlace?: string | undefined;
}

/** Everything that the tables hold of one message or effect, as of one moment. Times are the database's. */
export interface Traces extends Identity {
  /** The consumer's name. `undefined` for effects. */
  readonly consumer: string | undefined;
  /** The destination's name. `undefined` for messages. */
  readonly destination: string | undefined;
  /** The hash of its identity, by which the tables know it. */
  readonly digest: string;
  /** When this was read. */
  readonly at: Date;
  /** The message's row in the ledger. */
  readonly ledger: LedgerRow | undefined;
  /** When a copy first came that no handler took. Such a copy counts as applied, but leaves the id free. */
  readonly ignoredAt?: Date | undefined;
  /** When the effect was requested. */
  readonly requestedAt: Date | undefined;
  /** Whether the effect is still stored together with others of its transaction. The next relay that looks takes them. */
  readonly inBundle: boolean;
  /** Oldest first; the last 100. */
  readonly attempts: readonly AttemptRow[];
  /** What it waits for, if it waits. */
  readonly waiting: WaitFacts | undefined;
  /** Each time that it was quarantined, oldest first. */
  readonly quarantined: readonly QuarantineRow[];
  /** Workers that were about to run it after it may have killed another one. */
  readonly suspectedBy: readonly { readonly workerId: string; readonly running: boolean }[];
  /** The log that it is a record of, if the consumer stores that log's offset. */
  readonly log: FollowedRecord | undefined;
}

export interface LedgerRow {
  /** `undefined`: it is stored, and not applied. */
  readonly processedAt: Date | undefined;
  /** When it was stored to be applied later. `undefined`: it was applied at once. */
  readonly storedAt: Date | undefined;
  /** The record that brought it, such as `payments[3]@1234`, if that was kept. */
  readonly origin: string | undefined;
  /** The version of the handler. */
  readonly handlerVersion: string;
  /** The hash by which its payload is compared with a copy's, in hex. */
  readonly fingerprint: string;
  /** How the fingerprint was made: `b` from bytes, `j…` from JSON. */
  readonly fingerprintMode: FingerprintMode;
}

/** How far the log of a record is applied. */
export interface FollowedRecord {
  /** The log's name. */
  readonly log: string;
  /** Every record up to this offset is applied or stored; `undefined`: none yet. */
  readonly applied: string | undefined;
  /** Whether the record is one of them. */
  readonly passed: boolean;
}

/** Which identities to look for. Everything that is given must match. */
export interface IdentityFilter extends QueueFilter {
  /** Only of this tenant. */
  readonly tenant?: string | undefined;
  /** Only from this producer. */
  readonly producer?: string | undefined;
}

/** A message or an effect by its name. */
export interface TraceName extends Identity, QueueFilter {}

/** A search for an id finds no more than so many. */
export const mostFound = 50;

/** The parameters of a search for an id or a key: that value, the queue, the tenant and the producer. */
export const nameValues = (
  store: StoreCore,
  value: string,
  filter: IdentityFilter,
): readonly (string | undefined)[] => [
  // A missing value must not match every row.
  soughtValue(store, value ?? "", "possible"),
  ...[queueOf(filter), filter.tenant].map(comparable),
  soughtProducer(store, filter.producer, "possible"),
];

/** Scans: an id alone is not a key, and every message would have to write another index. */
const namesSql = (rows: string): string => `
select distinct ${queueColumns("i.queue")}, i.tenant, i.producer, i.message_id as id
  from (${rows}) i (queue, tenant, producer, message_id)
 where ${hasValue("i.message_id", "$1", "i.queue")} and i.tenant is not null
   and ($2::text is null or i.queue = $2::text) and ($3::text is null or i.tenant = $3::text) and ${hasProducer("i.producer", "$4", "i.queue")}
 order by 1, 2, 3, 4
 limit ${mostFound}`;

const findSql = namesSql(`
select m.consumer, m.tenant, m.producer, m.message_id from inbox.ledger m
union all select a.queue, a.tenant, a.producer, a.message_id from inbox.attempt a
union all select w.queue, w.tenant, w.producer, w.message_id from inbox.waiting w
union all select b.queue, e.* from inbox.effect_bundle b cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) e`);

const inHistorySql = namesSql(
  "select h.consumer, h.tenant, h.producer, h.message_id from inbox.inbox_history h",
);

/** Records that a log's offset tells apart have no row. By a scan: there is a row for each log of each consumer. */
const findRecordsSql = `
select consumer, regexp_replace(substr(log, strpos(log, ':') + 1), '/[0-9]+$', '') as producer
  from inbox.log_owner
 where incarnation = $1::text and right(log, length($2::text) + 1) = '/' || $2::text
   and ($3::text is null or consumer = $3::text)
   and ($4::text is null or substr(log, strpos(log, ':') + 1) = $4::text || '/' || $2::text)
 order by consumer, log
 limit 50`;

/** By primary keys; always one row. An effect can still be in a bundle. */
const standingSql = `
select now() as at, m.digest is not null as "inLedger", m.processed_at as "processedAt",
       m.stored_at as "storedAt", m.origin,
       m.handler_version as "handlerVersion", encode(m.fingerprint, 'hex') as fingerprint,
       m.fingerprint_mode as "fingerprintMode", coalesce(f.requested_at, b.requested_at) as "requestedAt",
       b.requested_at is not null as "inBundle",
       (select i.processed_at from inbox.ledger i where i.digest = ${ignoredDigestSql("$1::text::uuid")} limit 1) as "ignoredAt"
  from (select) one
  left join inbox.ledger m on m.digest = $1::text::uuid
  left join inbox.effect f on f.digest = $1::text::uuid
  left join lateral (select b.requested_at from inbox.effect_bundle b
                      cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) as e (tenant, producer, id)
                      where f.digest is null and b.queue = $2::text and e.id = $3::text
                        and inbox.digest_of(b.queue, e.tenant, e.producer, e.id) = $1::text::uuid
                      limit 1) b on true`;

const lastAttempts = (which: string): string => `
select * from (
  select a.at, a.outcome, a.code, a.error, a.handler_version as "handlerVersion", a.source, a.status, a.took_ms as "tookMs",
         case when a.outcome <> 'failed' then a.result end as result
    from inbox.attempt a where ${which} order by a.at desc limit 100) last
 order by at`;

/** By attempt_digest. */
const attemptsSql = lastAttempts("a.digest = $1::text::uuid");

/** By attempt_awaited. These failures do not count as attempts, so they have no `digest`. */
const uncountedSql = lastAttempts("a.queue = $2::text and a.awaited = $1::text::uuid");

/** By primary keys, and the first message with the same key by waiting_line or as in `firstOfKey`. */
const waitingSql = `
select ${waitingColumns}, w.slot, s.worker_id::text as "workerId", s.leased_until as "leasedUntil",
       s.leased_until < clock_timestamp() as "leaseExpired", h.message_id as "headId", h.producer as "headProducer", h.entry as "headEntry",
       exists (select from inbox.worker r where r.queue = w.queue
                  and (r.source = '' and r.closed_at is null and r.lease_until > clock_timestamp() or ${isLiveSchedule("r")})) as running
  from inbox.waiting w
  left join inbox.slot s on s.queue = w.queue and s.slot = w.slot and s.leased_until is not null
  left join lateral (select e.message_id, e.producer, q.id::text as entry
                       from inbox.waiting e
                       left join inbox.quarantine q on q.position = e.position and q.status = 'open'
                      where e.position = case when ${awaitsEarlier} then (select min(f.position) from (${firstOfKey("true")}) f)
                              else (select o.position from inbox.waiting o
                                     where o.queue = w.queue and o.message_key = w.message_key and o.tenant = w.tenant and o.holds_key
                                       and o.slot + 0 = w.slot and o.position < w.position order by o.position limit 1) end
                      limit 1) h on true
 where w.position = any (array(select m.position from inbox.message m where m.digest = $1::text::uuid
                               union all
                               select f.position from inbox.effect f where f.digest = $1::text::uuid))
   and w.state in ('ready', 'scheduled', 'behind')`;

/** A scan: there is a row for each process. */
const suspectsSql = `
select w.id::text as "workerId", w.closed_at is null and w.lease_until > clock_timestamp() as running
  from inbox.worker w where $1::text::uuid = any (w.suspects)`;

/** By log_owner_pkey. After the colon, the name of a log has the producer and the partition. */
const logSql = `
select log, applied::text as applied
  from inbox.log_owner
 where consumer = $1::text and incarnation = $2::text
   and substr(log, strpos(log, ':') + 1) = $4::text || '/' || $3::text`;

/** The names of all messages and effects with this id, at most 50. */
export async function findNames(
  store: StoreCore,
  id: string,
  filter: IdentityFilter,
): Promise<readonly TraceName[]> {
  const { tenant, producer } = filter;
  const queue = queueOf(filter);
  const found = await query<TraceName>(store, findSql, nameValues(store, id, filter));
  const place = recordPlace(id);
  if (found.length > 0 || place === undefined) return found;
  const values = [place.incarnation, place.part, queue, producer].map(comparable);
  const records = await query<{ consumer: string; producer: string }>(store, findRecordsSql, values);
  return records.map((record) => ({ ...record, tenant: tenant ?? "", id }));
}

/** The same for the history. */
export const historyNames = (store: StoreCore, id: string, filter: IdentityFilter): Promise<TraceName[]> =>
  query(store, inHistorySql, nameValues(store, id, filter));

/** Everything that is known of one message or effect. `digest`: of its name. */
export const findTraces = (store: StoreCore, name: TraceName, digest: string): Promise<Traces> =>
  transaction(store, async (connection) => {
    // All statements see one moment.
    void connection.rows("set transaction isolation level repeatable read, read only");
    const queue = queueOf(name)!;
    const [standing] = await connection.rows<Standing>(standingSql, [digest, queue, comparable(name.id)]);
    const { at, inLedger, requestedAt, inBundle, ignoredAt, ...ledger } = standing!;
    let attempts = await connection.rows<AttemptRow>(attemptsSql, [digest]);
    // Otherwise a message that could be neither applied nor stored would seem never to have arrived.
    if (attempts.length === 0 && !inLedger && ignoredAt === undefined && name.consumer !== undefined)
      attempts = await connection.rows<AttemptRow>(uncountedSql, [digest, queue]);
    const [waiting] = await openErrors(store, await connection.rows<WaitFacts>(waitingSql, [digest]));
    return {
      consumer: name.consumer,
      destination: name.destination,
      tenant: name.tenant,
      producer: name.producer,
      id: name.id,
      digest,
      at,
      ledger: inLedger ? ledger : undefined,
      ...(ignoredAt && { ignoredAt }),
      requestedAt,
      inBundle,
      attempts: await Promise.all(attempts.map((attempt) => openAttempt(store, attempt, name))),
      waiting,
      quarantined: await openErrors(store, await connection.rows<QuarantineRow>(historySql, [digest])),
      suspectedBy: await connection.rows(suspectsSql, [digest]),
      log: await followedRecord(connection, queue, name),
    };
  });

interface Standing extends LedgerRow, Pick<Traces, "at" | "ignoredAt" | "requestedAt" | "inBundle"> {
  readonly inLedger: boolean;
}

/** An answer can quote the effect, so it is encrypted like an error. */
async function openAttempt(store: StoreCore, attempt: AttemptRow, name: TraceName): Promise<AttemptRow> {
  const { error, result } = attempt;
  const echo = name.destination === undefined ? undefined : store.hiddenEcho;
  const isShown = result !== undefined && isOwn(store.hidden, name);
  return {
    ...attempt,
    ...(error === undefined ? { error } : await openError(store, name, error)),
    result: isShown ? hideInResponse(await store.sealer.openText(result), echo) : undefined,
  };
}

async function followedRecord(
  connection: Connection,
  queue: string,
  { producer, id }: Identity,
): Promise<FollowedRecord | undefined> {
  const place = recordPlace(id);
  if (place === undefined) return undefined;
  const values = [queue, place.incarnation, place.part, producer].map(comparable);
  const [row] = await connection.rows<Omit<FollowedRecord, "passed">>(logSql, values);
  if (row === undefined) return undefined;
  return { ...row, passed: row.applied !== undefined && place.offset <= BigInt(row.applied) };
}
