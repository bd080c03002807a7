import { onlyValue, query, type StoreCore } from "../connection.ts";
import { ownSlots, parkedTenant } from "../effects/producers.ts";
import { awaitsEarlier } from "./earlier-messages.ts";
import { sourcesParameter, type Sources } from "./routes.ts";

/** The last block of positions: what is stored from now on is in a later one. */
const lastPositionSql = `
select case when is_called then last_value + 1023 else 0 end::text as position from inbox.position`;

/** A webhook that has used up its attempts is retried for days, so nobody waits for its next attempt. An earlier message may take as long. */
const isAwaited = `((w.last_code = 'webhook-failing' or ${awaitsEarlier}) is not true or w.state = 'ready' or w.due_at <= statement_timestamp())`;

/**
 * Up to a position, or anywhere. A probe of `waiting_ready` for each slot, of `waiting_scheduled`, of
 * `effect_bundle_pkey`, and of `waiting_line` for each parked key: what waits behind a quarantined message needs a decision.
 */
const waitsSql = `
select exists (select from generate_series(q.low, least(q.high, q.low + 63)) as s (slot)
                where exists (select from inbox.waiting w
                               where w.queue = q.queue and w.state = 'ready' and w.slot >= s.slot
                                 and (w.slot, w.position) <= (s.slot, coalesce($2::text::bigint, 9223372036854775807)) offset 0))
    or exists (select from inbox.waiting w
                where w.queue = q.queue and w.state = 'scheduled' and w.slot between q.low and q.high and ${isAwaited}
                  and w.position + 0 <= coalesce($2::text::bigint, 9223372036854775807))
    or exists (select from inbox.effect_bundle b
                where b.queue = q.queue and b.position <= coalesce($2::text::bigint, 9223372036854775807))
    or exists (select from inbox.unsorted_queue u where u.queue = q.queue)
    or exists (select from inbox.parked_key k
                where k.queue = q.queue and k.slot between q.low and q.high and k.due_at < 'infinity'
                  and (select w.state = 'behind' and w.position <= coalesce($2::text::bigint, 9223372036854775807)
                         from inbox.waiting w
                        where w.queue = k.queue and w.message_key = k.message_key and w.tenant between ${parkedTenant} and ${parkedTenant}
                          and w.slot + 0 = k.slot and w.holds_key and w.state <> 'ready'
                        order by w.tenant, w.position limit 1)) as waits
  from ${ownSlots("array[$1::text]")}`;

/** The last position given out so far, for any queue: a number, as text. */
export const lastPosition = (store: StoreCore): Promise<string> => onlyValue(query(store, lastPositionSql));

/** Whether any message or effect of the queue will be handled without a decision. `upTo`: of those up to this position. */
export const waits = (store: StoreCore, consumer: string, upTo?: string): Promise<boolean> =>
  onlyValue(query(store, waitsSql, [consumer, upTo]));

/**
 * By `waiting_source`, and by `waiting_line` for each parked key: the line is read up to the first message that is of these
 * sources, or that nothing will move.
 */
const waitsOfSql = `
select exists (select from inbox.waiting w
                where w.queue = $1::text and w.source = any ($3::text::text[])
                  and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') and ${isAwaited}
                  and w.position + 0 <= coalesce($2::text::bigint, 9223372036854775807))
    or exists (select from inbox.parked_key k
                where k.queue = $1::text and k.due_at < 'infinity'
                  and (select w.state = 'behind' and w.source = any ($3::text::text[])
                              and w.position <= coalesce($2::text::bigint, 9223372036854775807)
                         from inbox.waiting w
                        where w.queue = k.queue and w.message_key = k.message_key and w.tenant between k.tenant and k.tenant and w.holds_key
                          and (w.source = any ($3::text::text[]) or w.state = 'quarantined' or w.source <> all ($4::text::text[]))
                        order by w.tenant, w.position limit 1)) as waits`;

/** Which waiting messages to look for. */
export interface WaitsFilter {
  readonly sources: readonly string[];
  /** The sources that some handler takes. A message behind one of another source does not count. */
  readonly attended: Sources;
  readonly upTo?: string | undefined;
}

/** `waits` for the messages of some sources. */
export const waitsOf = (
  store: StoreCore,
  consumer: string,
  { sources, attended, upTo }: WaitsFilter,
): Promise<boolean> =>
  onlyValue(
    query(store, waitsOfSql, [consumer, upTo, sourcesParameter(sources), sourcesParameter(attended)]),
  );
