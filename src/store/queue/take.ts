import type { FingerprintMode } from "../../message/fingerprint.ts";
import { needsDecisionHeader } from "../../message/needs-decision.ts";
import { hexArray, numberArray, textArray } from "../array.ts";
import { queryCommitted, type StoreCore } from "../connection.ts";
import { storedBody, type Body, type BodyRow, type Sealer } from "../sealer.ts";
import type { InHand, Lease, StoredMessage } from "./stored-message.ts";
import { sourcesParameter, type Sources } from "./routes.ts";

/** A waiting message or effect in the hands of a worker. */
export interface TakenMessage extends StoredMessage, InHand {
  /** Failed attempts that count towards the limit. */
  readonly attempts: number;
  /** How often in a row it was postponed for a reason outside the message. */
  readonly deferrals: number;
  /** Whether a worker that had it in hand lost its lease. It may have ended that worker. */
  readonly suspect: boolean;
  /** The code of its last failure. */
  readonly lastCode?: string | undefined;
  /** Whether a replay has marked it for a decision, and no operator has decided yet. */
  readonly needsDecision?: boolean | undefined;
  /** Whether it is too late to send it. Only effects expire. */
  readonly expired: boolean;
  /** When the lifetime of an effect ends. By `performance.now()`, and never later than the true time. */
  readonly expiresAt?: number | undefined;
  /** When an effect was first sent, by the same clock, not counting attempts before a decision about it. */
  readonly firstTriedAt?: number | undefined;
  /** Until when a provider will recognize a repeat of an effect that may have arrived, by the same clock. */
  readonly repeatableUntil?: number | undefined;
  /** Whether an earlier attempt to send an effect may have arrived. */
  readonly mayHaveArrived?: boolean | undefined;
  /** Since it was stored or requested, in milliseconds. */
  readonly waitedMs: number;
  /** Set if it is stored as plain text, although this process has payload keys. */
  readonly lacksEncryption?: boolean | undefined;
  /** Why the body cannot be decrypted. The payload is null then, and the headers are empty. */
  readonly sealed: Error | undefined;
}

/** Names a key within its tenant. A tenant never contains NUL. */
export const tenantKeyOf = ({ tenant, key }: TakenMessage): string | undefined =>
  key === undefined ? undefined : `${tenant}\0${key}`;

/** Names the rows that must stay in order: those of one tenant and key, or one row without a key. The SQL function `line_of` hashes this. */
export const lineOf = ({ tenant, key, position }: TakenMessage): string =>
  key === undefined ? position : `${tenant}\x01${key}`;

/** The slots that a worker leases already, and to which a take may add rows. */
export interface TopUp {
  /** `positions`: all its rows in hand. `busy`: the lines that must get no more rows. */
  readonly slots: readonly {
    readonly lease: Lease;
    readonly positions: readonly string[];
    readonly busy: readonly string[];
  }[];
  /** Grows with each take of the worker. */
  readonly number: number;
  /** For effects: whether these slots take turns with the free ones. Otherwise they come last. */
  readonly isInTurn: boolean;
}

/** What decides the slot of a message or an effect. */
export type Placed = Pick<TakenMessage, "key" | "digest">;

/** For how long an effect that may have arrived is repeated, in milliseconds. */
export interface RepeatWindow {
  readonly ms: number;
  /** The same if that attempt was made before the upgrade to 0.14.0. */
  readonly formerMs: number;
}

export interface TakeRequest {
  readonly workerId: string;
  readonly leaseMs: number;
  readonly maxSlots: number;
  /** 0: only gives back. */
  readonly maxMessages: number;
  /** The most messages of one slot. Default: `maxMessages`. */
  readonly maxOfSlot?: number;
  /** Whether the slot with the oldest message comes first. Default: the one that has waited longest for its turn. */
  readonly oldestFirst?: boolean;
  readonly maxBytes: number;
  /** Whose messages to take. Default: all. */
  readonly sources?: Sources | undefined;
  /** For effects: the producer's part of the queue. */
  readonly ownQueue?: string | undefined;
  /** For effects: gives them their `repeatableUntil`. */
  readonly repeatWindow?: RepeatWindow | undefined;
  /** For effects: the tenants whose effects to leave in the queue. */
  readonly passOver?: readonly string[] | undefined;
  /** The sources of all routes that share this worker's leases. It gives way to the processes of other routes. Default: all. */
  readonly served?: Sources;
  readonly topUp?: TopUp;
  /** Searches only the slot of this row. Not together with a top-up. */
  readonly only?: Placed | undefined;
  /** Leases to give back first. */
  readonly done: readonly Lease[];
}

export interface Taken {
  readonly messages: readonly TakenMessage[];
  /** True: ask again at once, there was more to look through. */
  readonly more: boolean;
}

const columns = `slot, token, suspect, expired, waited_ms as "waitedMs", t."position", digest, attempts, deferrals, tenant,
       producer, message_id as id, message_key as key, message_type as type, message_time as time, headers,
       payload_hex as "payloadHex", payload_key_id as "keyId", fingerprint, fingerprint_mode as "fingerprintMode",
       source, last_code as "lastCode"`;

const parameters = `$1::text, $2::text::uuid, $3::int, $4::int, $5::int, $6::text::bigint, $7::text::smallint[],
       $8::text::bigint[], $9::text::text[], $10::int, $11::boolean`;
const topUpParameters = `$12::text::smallint[], $13::text::bigint[], $14::text::bigint, $15::text::bigint[],
       $16::text::smallint[], $17::text::text[]`;

/**
 * Slots by their primary key, what is in them by `waiting_ready`, `waiting_scheduled` and `parked_key_due`: three probes a
 * slot if there is nothing to do. Each begins at the slot's mark, not at the first entry of the index. With a snapshot open
 * that keeps settled rows in the indexes, taking 20,000 messages cost 0.6, 1.1 and 1.8 s of the server's time for the first,
 * second and third 20,000 without the marks, and 0.4 to 0.5 s with them.
 */
const takeSql = `
select ${columns}
  from inbox.take_spread_more(${parameters}, ${topUpParameters}, $18::text::text[], inbox.slot_of($19::text, $20::text::uuid)) t`;

/** A function, because a join here would not see effects that were committed while the statement ran. `window`: two parameters. */
const withDeadlines = (call: string, window: string): string => `
with taken as materialized (
  select ${columns}, may_have_deadline
    from ${call} t)
select t.*, d.left_ms as "leftMs", d.tried_ms as "triedMs", d.unclear,
       case when d.unclear then inbox.repeatable_for(t."position"::bigint, ${window}) end as "repeatableMs"
  from taken t
  left join inbox.deadlines(array(select "position"::bigint from taken where may_have_deadline),
                            array(select "position"::bigint from taken where suspect)) d on d.effect = t."position"`;
const takeEffectsSql = withDeadlines(
  `inbox.take_effects_spread_in(${parameters}, inbox.slot_of($12::text, $13::text::uuid))`,
  "$14::text::bigint, $15::text::bigint",
);
const topUpEffectsSql = withDeadlines(
  `inbox.take_effects_spread_more(${parameters}, ${topUpParameters}, $18::boolean)`,
  "$19::text::bigint, $20::text::bigint",
);

/** By quarantine_digest and quarantine_repaired. A purge keeps the entries of a message that waits. */
const givenBackSql = `
select q.position::text as position from inbox.quarantine q
 where (q.digest = any ($1::text::uuid[]) or q.repaired_digest = any ($1::text::uuid[]))
   and q.status || '' in ('retried', 'repaired') and q.code <> 'late'`;

/** A waiting message or effect, as it is stored. */
interface TakenRow
  extends
    BodyRow,
    Pick<TakenMessage, "suspect" | "expired" | "waitedMs" | "position" | "digest" | "attempts" | "deferrals">,
    Pick<TakenMessage, "tenant" | "producer" | "id" | "key" | "type" | "source" | "lastCode"> {
  readonly slot: number;
  readonly token: string;
  readonly time: string | undefined;
  readonly fingerprint: string | undefined;
  readonly fingerprintMode: FingerprintMode | undefined;
  readonly leftMs?: number | undefined;
  readonly triedMs?: number | undefined;
  readonly repeatableMs?: number | undefined;
  readonly unclear?: boolean | undefined;
}

/** Gives slots back, leases free ones that have work, tops up its own, and resolves with what can be processed in them, oldest first. */
export async function take(store: StoreCore, queue: string, request: TakeRequest): Promise<Taken> {
  const { workerId, leaseMs, maxSlots, maxMessages, maxBytes, done, sources = "all", passOver } = request;
  const askedAt = performance.now();
  const { served = "all", topUp = { slots: [], number: 0, isInTurn: true } } = request;
  const values = [
    request.ownQueue ?? queue,
    workerId,
    leaseMs,
    maxSlots,
    maxMessages,
    String(maxBytes),
    numberArray(done.map(({ slot }) => slot)),
    numberArray(done.map(({ token }) => token)),
    passOver === undefined ? sourcesParameter(sources) : textArray(passOver),
    request.maxOfSlot ?? maxMessages,
    request.oldestFirst === true,
  ];
  const only = [request.only?.key, request.only?.digest];
  const window = [request.repeatWindow?.ms.toString(), request.repeatWindow?.formerMs.toString()];
  const [sql, more] = !queue.startsWith(">")
    ? [takeSql, [...topUpValues(topUp), sourcesParameter(served), ...only]]
    : topUp.slots.length > 0
      ? [topUpEffectsSql, [...topUpValues(topUp), topUp.isInTurn, ...window]]
      : [takeEffectsSql, [...only, ...window]];
  const rows = await queryCommitted<TakenRow>(store, sql, [...values, ...more]);
  // An empty row only says that there is more to look through.
  const taken = rows.filter(({ position }) => position !== undefined);
  const messages = await Promise.all(taken.map((row) => toMessage(store.sealer, row, { queue, askedAt })));
  const checked = await withNeedsDecision(store, queue, messages.sort(byPosition));
  return { messages: checked, more: taken.length < rows.length };
}

function topUpValues({ slots, number }: TopUp): readonly string[] {
  // The position of a row without a key already names its line.
  const keys = slots.flatMap(({ lease, busy }) =>
    busy.filter((name) => name.includes("\x01")).map((name) => ({ slot: lease.slot, name })),
  );
  return [
    numberArray(slots.map(({ lease }) => lease.slot)),
    numberArray(slots.map(({ lease }) => lease.token)),
    String(number),
    numberArray(slots.flatMap(({ positions }) => positions)),
    numberArray(keys.map(({ slot }) => slot)),
    textArray(keys.map(({ name }) => name)),
  ];
}

/** By primary key. */
const readSql = `
select ${columns}
  from (select w.slot, $2::text as token, $3::boolean as suspect, false as expired, 0::float8 as waited_ms, w.position::text as "position",
               replace(w.digest::text, '-', '') as digest, w.attempts, w.deferrals, w.tenant, w.producer, w.message_id, w.message_key,
               w.message_type, w.message_time, w.headers, encode(w.payload, 'hex') as payload_hex, w.payload_key_id,
               encode(w.fingerprint, 'hex') as fingerprint, w.fingerprint_mode, w.source, w.last_code
          from inbox.waiting w
         where w.position = $1::text::bigint and w.state || '' in ('ready', 'scheduled')) t`;

/** Takes one more message of a slot that the worker leases, whether it is due or not. `undefined`: it no longer waits. */
export async function takeAlso(
  store: StoreCore,
  queue: string,
  { position, lease, suspect }: Pick<TakenMessage, "position" | "lease" | "suspect">,
): Promise<TakenMessage | undefined> {
  const [row] = await queryCommitted<TakenRow>(store, readSql, [position, lease.token, suspect]);
  if (row?.slot !== lease.slot) return undefined;
  const message = await toMessage(store.sealer, row, { queue, askedAt: performance.now() });
  return (await withNeedsDecision(store, queue, [message]))[0];
}

/** Asks the database only if a replay has marked one of the messages. */
async function withNeedsDecision(
  store: StoreCore,
  queue: string,
  messages: readonly TakenMessage[],
): Promise<readonly TakenMessage[]> {
  const isMarked = ({ headers }: TakenMessage): boolean => headers[needsDecisionHeader] === queue;
  const digests = messages.filter(isMarked).map(({ digest }) => digest);
  if (digests.length === 0) return messages;
  const rows = await queryCommitted<{ readonly position: string }>(store, givenBackSql, [hexArray(digests)]);
  const decided = new Set(rows.map(({ position }) => position));
  return messages.map((one) => ({ ...one, needsDecision: isMarked(one) && !decided.has(one.position) }));
}

async function toMessage(
  sealer: Sealer,
  row: TakenRow,
  { queue, askedAt }: { readonly queue: string; readonly askedAt: number },
): Promise<TakenMessage> {
  const { headers, payload, origin, topic, isForHandler, sealed } = await openBody(sealer, queue, row);
  return {
    lease: { slot: row.slot, token: row.token },
    position: row.position,
    attempts: row.attempts,
    deferrals: row.deferrals,
    suspect: row.suspect,
    expired: row.expired,
    expiresAt: row.leftMs === undefined ? undefined : askedAt + row.leftMs,
    firstTriedAt: row.triedMs === undefined ? undefined : askedAt - row.triedMs,
    repeatableUntil: row.repeatableMs === undefined ? undefined : askedAt + row.repeatableMs,
    mayHaveArrived: row.unclear,
    waitedMs: row.waitedMs,
    digest: row.digest,
    tenant: row.tenant,
    producer: row.producer,
    id: row.id,
    fingerprint: { mode: row.fingerprintMode ?? "b", digest: row.fingerprint ?? "" },
    source: row.source,
    lastCode: row.lastCode,
    key: row.key,
    type: row.type,
    time: row.time === undefined ? undefined : new Date(row.time),
    headers,
    payload,
    origin,
    sealed,
    ...(topic !== undefined && { topic }),
    ...(isForHandler && { isForHandler }),
    ...(sealer.seals && !row.keyId && { lacksEncryption: true }),
  };
}

/** Positions are numbers in digits, and the longer one is higher. */
const byPosition = ({ position: a }: TakenMessage, { position: b }: TakenMessage): number =>
  a.length - b.length || (a < b ? -1 : a > b ? 1 : 0);

/** The body as it came. Never rejects: if it cannot be decrypted, `sealed` says why. */
async function openBody(
  sealer: Sealer,
  queue: string,
  row: TakenRow,
): Promise<Body & { readonly sealed?: Error }> {
  try {
    return await sealer.open({ consumer: queue, digest: row.digest, identity: row }, storedBody(row));
  } catch (error) {
    return { payload: null, headers: {}, sealed: error as Error };
  }
}
