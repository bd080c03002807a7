import { numberArray } from "../array.ts";
import { columnOf, onlyValue, query, transaction, type StoreCore } from "../connection.ts";
import { sealedOverhead } from "../sealer.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { comparable, isRowId, within } from "../safe-text.ts";
import { endPause, endTenantsPause } from "../workers/report.ts";
import { allSlots } from "../effects/producers.ts";
import { nearKey } from "./by-key.ts";
import { awaitsEarlier } from "./earlier-messages.ts";
import { lookAgain } from "./parked.ts";
import { destinationQueue, queueColumns, queueOf, type QueueFilter } from "./queue-name.ts";
import { hasRoute, routeValue, withRoutes } from "./route-names.ts";
import { givenValue, hasProducer, hasValue, soughtProducer, soughtValue } from "../decoded-values.ts";
import { ownKeyColumn } from "./own-key.ts";

/**
 * `ready`: can be processed now. `scheduled`: can be processed from `dueAt` on. `behind`: waits for an earlier message with the
 * same key.
 */
export type WaitingState = "ready" | "scheduled" | "behind";

/** A message that is stored but not applied, or an effect that is requested but not sent. Times are the database's. */
export interface WaitingRow {
  /** Its place in the order in which messages were stored and effects requested: a number, as text. */
  readonly position: string;
  /** Whether it can be processed now, from `dueAt` on, or after an earlier one with its key. */
  readonly state: WaitingState;
  /** Whose message it is; `undefined` for an effect. */
  readonly consumer: string | undefined;
  /** Where the effect goes; `undefined` for a message. */
  readonly destination: string | undefined;
  /** The source whose handler takes the message; `undefined` if it has none. */
  readonly source: string | undefined;
  /** The route whose handler takes the message. Missing unless its consumer is declared. */
  readonly route?: string | undefined;
  /** The tenant, or `""` for none. */
  readonly tenant: string;
  /** Who produced it. */
  readonly producer: string;
  /** The id that its producer gave it. */
  readonly messageId: string;
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** When it was stored. */
  readonly storedAt: Date;
  /** Since then, in milliseconds. */
  readonly waitedMs: number;
  /** When it can be processed; `undefined` unless it is scheduled. */
  readonly dueAt: Date | undefined;
  /** True if it waits for the rate limit of its tenant, and then `dueAt` says nothing about its turn. */
  readonly rateLimited?: true | undefined;
  /** True if it is from the consumer's own outbox, and waits for an earlier message with its key. At `dueAt`, a worker only looks again. */
  readonly awaitsEarlier?: true | undefined;
  /** An effect that is not sent by then is not sent at all. */
  readonly expiresAt: Date | undefined;
  /** Failed attempts that count towards the limit. */
  readonly attempts: number;
  /** How often in a row it was postponed for a reason outside the message. */
  readonly deferrals: number;
  /** Of the last failed attempt. */
  readonly code: string | undefined;
  /** The text of the last failure, if any. */
  readonly error: string | undefined;
  /** The size of its payload. */
  readonly payloadBytes: number;
}

/** Which waiting messages and effects. Everything that is given must match. */
export interface WaitingFilter extends QueueFilter {
  /** Only messages of this route, also under its former names. It may also be a stored name that no route has. */
  readonly route?: string | undefined;
  /** Only in this state. */
  readonly state?: WaitingState | undefined;
  /** Only of this tenant. */
  readonly tenant?: string | undefined;
  /** Only from this producer. */
  readonly producer?: string | undefined;
  /** Only the message or effect with this id. */
  readonly messageId?: string | undefined;
  /** Only with this key. */
  readonly key?: string | undefined;
  /** Only of this type. */
  readonly type?: string | undefined;
  /** Of the last failed attempt. */
  readonly code?: string | undefined;
}

export interface WaitingListOptions extends WaitingFilter {
  /** Continue after this position. */
  readonly after?: string | undefined;
  /** The most rows to return. Default 100, at most 1,000. */
  readonly limit?: number | undefined;
}

/** The columns of a `WaitingRow`, from `waiting w`. */
export const waitingColumns = `
       w.position::text as "position", w.state, ${queueColumns("w.queue")}, nullif(w.source, '') as source, w.tenant, w.producer,
       w.message_id as "messageId", ${ownKeyColumn("w")}, w.message_type as type, w.stored_at as "storedAt",
       greatest(extract(epoch from clock_timestamp() - w.stored_at) * 1000, 0)::float8 as "waitedMs", w.due_at as "dueAt",
       nullif(${awaitsEarlier}, false) as "awaitsEarlier",
       nullif(w.due_at = w.held_until, false) as "rateLimited", w.expires_at as "expiresAt", w.attempts, w.deferrals, w.last_code as code, w.last_error as error,
       greatest(coalesce(octet_length(w.payload), 0)
                - case when w.payload_key_id is null then 0 else ${sealedOverhead} end, 0) as "payloadBytes"`;

/** The condition that a row `w` has the `filterValues`. */
export const matchesFields = `
       ($1::text is null or w.queue = $1::text)
   and ($2::text is null or w.state = $2::text)
   and ($3::text is null or w.tenant = $3::text)
   and ${hasProducer("w.producer", "$4", "w.queue")}
   and ${hasValue("w.message_id", "$5", "w.queue")}
   and ${hasValue("w.message_key", "$6", "w.queue")}
   and ${hasValue("w.message_type", "$7", "w.queue")}
   and ($8::text is null or w.last_code = $8::text)
   and ${hasRoute("$9")}`;

export const matchesFilter = `w.state in ('ready', 'scheduled', 'behind') and ${matchesFields}`;

/** The queues that have bundles. */
export const bundledSql =
  "select distinct b.queue from inbox.effect_bundle b where $1::text is null or b.queue = $1::text";

/** At least the next 1,000 effects, which become rows as when a relay takes them. */
export const unpackSql = "select inbox.unpack($1::text, 1000)";

/** By primary key, in its order, or by a key. */
const listSql = `
select ${waitingColumns}
  from inbox.waiting w
 where ${matchesFilter} and ${nearKey("$6")}
   and ($10::text is null or w.position > $10::text::bigint)
 order by w.position
 limit $11::int`;

/** Effects in bundles are counted there, unless a cancellation or a replacement has given them a row in `effect`. The other effects of a tenant by waiting_tenant and waiting_behind. */
const countSql = `
select ((select count(*) from inbox.waiting w where ${matchesFilter} and ${nearKey("$6")}
            and ($3::text is null or starts_with($1::text, '>') is not true or w.state = 'behind'
                 or w.state in ('ready', 'scheduled') and starts_with(w.queue, '>') and w.slot = any (array(select s.slot from ${allSlots("$1::text")}))))
        + (select count(*)
             from inbox.effect_bundle b
            cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[], b.keys::text[], b.types::text[])
                    as e (tenant, producer, id, key, type)
            where ($1::text is null or b.queue = $1::text)
              and coalesce($2::text, 'ready') = 'ready'
              and ($3::text is null or e.tenant = $3::text)
              and ${hasProducer("e.producer", "$4", "b.queue")}
              and ($5::text is null or e.id = ${givenValue("$5")})
              and ($6::text is null or e.key = ${givenValue("$6")})
              and ($7::text is null or e.type = ${givenValue("$7")})
              and $8::text is null and $9::text is null
              and not exists (select from inbox.effect f where f.digest = inbox.digest_of(b.queue, e.tenant, e.producer, e.id) offset 0)))::int as count`;

/** Whether a scheduled row `w` is an effect that waits for its `delayMs`. A `retryIn` needs no such care: its handler runs, and may ask again. */
export const isDelayed = `(w.last_code is null and starts_with(w.queue, '>') and w.due_at is distinct from w.put_off_until)`;

/**
 * Whether a row `w` is a message that waits for another attempt after a failure. With the excluded codes, its handler has asked for a
 * delay, or has not run to its end. A retry from quarantine leaves the old failure in the row, so that must not count.
 */
export const hasFailed = `(
       w.state || '' in ('ready', 'scheduled') and not starts_with(w.queue, '>')
   and w.last_code <> all ('{handler-deferred,busy,interrupted,lease-lost}')
   and not exists (select from inbox.quarantine q
                    where ((q.digest = w.digest and q.status || '' = 'retried') or q.repaired_digest = w.digest)
                      and q.decided_at >= w.last_failed_at offset 0))`;

/** Whether only one row matches. */
const namesOneSql = `
select count(*) = 1 from (select from inbox.waiting w where ${matchesFilter} limit 2) w`;

const delayedSql = `
select count(*)::int from inbox.waiting w
 where ${matchesFilter} and w.due_at > statement_timestamp() and w.due_at is distinct from w.held_until and ${isDelayed}`;

/** What is due already may be in the hands of a worker. A row that a worker has locked is left out, not waited for. */
const hurrySql = `
update inbox.waiting w set state = 'ready', due_at = null
 where w.position = any (array(
                      select w.position from inbox.waiting w
                       where ${matchesFilter} and w.state = 'scheduled' and w.due_at > statement_timestamp()
                         and w.due_at is distinct from w.held_until and ($10::boolean or not ${isDelayed})
                         and ($11::text is null or w.position = any ($11::text::bigint[]))
                       limit 1000 for update skip locked))
returning w.position::text as "position", case when starts_with(w.queue, '>') then substr(w.queue, 2) end as destination`;

/** By waiting_scheduled. */
const recallSql = `
update inbox.waiting w set state = 'ready', due_at = null
 where w.position = any (array(
                      select w.position from inbox.waiting w
                       where w.queue = $1::text and w.state = 'scheduled' and w.due_at > statement_timestamp() and w.due_at = w.put_off_until
                         and ($2::text is null or w.tenant = $2::text)
                         for update skip locked))
returning w.position::text as "position"`;

/** The first nine parameters of a statement with a filter. */
export async function filterValues(
  store: StoreCore,
  filter: WaitingFilter,
): Promise<readonly (string | undefined)[]> {
  const { state, tenant, producer, messageId, key, type, code } = filter;
  const names = [messageId, key, type].map((value) => soughtValue(store, value, "possible"));
  const sought = [soughtProducer(store, producer, "possible"), ...names];
  const values = [...[queueOf(filter), state, tenant].map(comparable), ...sought, comparable(code)];
  return [...values, await routeValue(store, filter.route)];
}

/** Decrypts the errors of rows, and adds their routes. A route may have taken over the messages without a source. */
export const openWaiting = async <Row extends WaitingRow>(
  store: StoreCore,
  rows: readonly Row[],
): Promise<readonly Row[]> =>
  withRoutes(
    store,
    (await openErrors(store, rows)).map((row) => ({ ...row, source: row.source ?? "" })),
  );

/** In short transactions, because a relay sends nothing that is behind a bundle until that is unpacked. */
async function unpackNext(store: StoreCore, queue: string | undefined, most: number): Promise<void> {
  const queues = await query<{ readonly queue: string }>(store, bundledSql, [queue]);
  for (let unpacked = 0; unpacked < most && queues.length > 0; unpacked += 1_000 * queues.length)
    for (const { queue } of queues) await query(store, unpackSql, [queue]);
}

/**
 * What waits, in the order in which it was stored or requested. A filter finds only about the next 10,000 of the effects that are
 * still in bundles.
 */
export async function listWaiting(
  store: StoreCore,
  { after, limit = 100, ...filter }: WaitingListOptions,
): Promise<readonly WaitingRow[]> {
  if (after !== undefined && !isRowId(after)) return [];
  const values = await filterValues(store, filter);
  const looksInside = values.slice(2, 8).some((value) => value !== undefined);
  await unpackNext(store, values[0], looksInside ? 10_000 : 1_000);
  return openWaiting(
    store,
    await query<WaitingRow>(store, listSql, [...values, after, within(limit, 1_000)]),
  );
}

export const countWaiting = async (store: StoreCore, filter: WaitingFilter): Promise<number> =>
  onlyValue(query(store, countSql, await filterValues(store, filter)));

/** How many wait for a time that a program asked for. */
export const countDelayed = async (store: StoreCore, filter: WaitingFilter): Promise<number> =>
  onlyValue(query(store, delayedSql, await filterValues(store, filter)));

interface RetryFilter extends WaitingFilter {
  /** Only at these positions. */
  readonly among?: readonly string[] | undefined;
  /** How those positions were found, for the decision. */
  readonly foundBy?: object | undefined;
}

/**
 * Lets up to 1,000 scheduled messages and effects run now, and resolves with how many. Their attempts still count, and what
 * waits behind another message keeps waiting. An effect's `delayMs` ends only if the filter names that one effect by its id.
 * If someone names a destination, its pauses end too, and with a tenant only those that hold up that tenant.
 * Without a `decider`, the caller has recorded the decision.
 */
export async function retryNow(
  store: StoreCore,
  { among, foundBy, ...filter }: RetryFilter,
  decider?: Decider,
): Promise<number> {
  const values = await filterValues(store, filter);
  return transaction(store, async (connection) => {
    const namesOne =
      filter.messageId !== undefined && (await onlyValue<boolean>(connection.rows(namesOneSql, values)));
    const rows = await connection.rows<{ position: string; destination: string | undefined }>(hurrySql, [
      ...values,
      namesOne,
      among && numberArray(among),
    ]);
    const positions = rows.map(({ position }) => position);
    const { destination, messageId, producer, tenant, key, type, code, route } = filter;
    const hurries =
      (messageId ?? producer ?? tenant ?? key ?? type ?? code ?? route ?? among) === undefined
        ? "all"
        : "none";
    const destinations = new Set([destination, ...(tenant ? rows.map((row) => row.destination) : [])]);
    let isLifted = false;
    for (const one of decider === undefined ? [] : destinations)
      if (
        one !== undefined &&
        (await (tenant ? endTenantsPause(connection, one, tenant) : endPause(connection, one, hurries)))
      )
        isLifted = true;
    if (positions.length === 0 && !isLifted) return 0;
    if (positions.length > 0) await lookAgain(connection, positions);
    if (decider !== undefined) {
      const subject = { ...filter, ...foundBy, retriedNow: positions.length };
      await insertDecision(connection, decider, { kind: "retry", queue: queueOf(filter), subject });
    }
    return positions.length;
  });
}

/** Makes the effects due that relays have put off without an attempt. Call it after the end of the pause that they wait for. */
export const recallPutOff = (
  store: StoreCore,
  destination: string,
  tenant: string | undefined,
): Promise<void> =>
  transaction(store, async (connection) => {
    const recalled = connection.rows(recallSql, [destinationQueue(destination), tenant]);
    const positions = await columnOf("position", recalled);
    if (positions.length > 0) await lookAgain(connection, positions);
  });
