// The lifetimes of waiting effects, for a resend. No index has them, because only a person's command asks.
import { numberArray } from "../array.ts";
import { columnOf, query, type StoreCore } from "../connection.ts";
import { findByWireId } from "../explain/by-wire-id.ts";
import type { NamedEffect } from "../history/resend-effects.ts";
import { databaseTime } from "../replay/find-records.ts";
import { nearKey } from "./by-key.ts";
import { filterValues, isDelayed, matchesFields, type WaitingFilter } from "./list-waiting.ts";
import { chunksOf } from "../../util/in-parallel.ts";

/** Effects of a destination that would enter a history, or that of `consumer`. `messageId` may be the id that a receiver quotes. */
interface Filter extends WaitingFilter {
  readonly since?: Date | undefined;
  readonly until: Date;
}

/** Whether `w` would enter a history, and that of $10 unless that is null. The rule is that of the function keep_effects. */
const isKept = `(select d.keeps_effects and d.source = coalesce($10::text, d.source) from inbox.declared_route d
                  where d.consumer = w.queue
                    and (d.producer in (w.producer, split_part(w.producer, '#', 1))
                         or d.keeps_effects and not exists (select from inbox.retention r where r.consumer = w.producer))
                  order by d.producer in (w.producer, split_part(w.producer, '#', 1)) desc, d.keeps_effects desc, d.history_ms desc limit 1)`;

/** Whether `w` matches, is not a resend, and has a lifetime that ends between $11 and $12. With `or`, a tenant's rows come from waiting_tenant. */
const endsBetween = `${matchesFields} and ${nearKey("$6")} and w.source = '' and ${isKept}
   and (w.state = 'ready' or w.state = 'scheduled' or w.state = 'behind') and starts_with(w.queue, '>')
   and w.expires_at >= $11::text::timestamptz and w.expires_at < $12::text::timestamptz`;

/** The parameters of `endsBetween`. */
async function valuesOf(
  store: StoreCore,
  { consumer, since, until, ...filter }: Filter,
): Promise<readonly unknown[]> {
  const quoted = await findByWireId(store, { ...filter, id: filter.messageId }, "traces");
  const named = quoted && { tenant: quoted.tenant, producer: quoted.producer, messageId: quoted.id };
  return [
    ...(await filterValues(store, { ...filter, ...named })),
    consumer,
    since?.toISOString() ?? "-infinity",
    until.toISOString(),
  ];
}

/** A scan of what waits. */
const pastLifetimeSql = `
select replace(w.digest::text, '-', '') as digest, w.tenant, w.producer, w.message_id as "messageId"
  from inbox.waiting w where ${endsBetween} order by w.position`;

/** The effects that still wait although their lifetime has ended in this time. */
export const pastLifetime = async (store: StoreCore, filter: Filter): Promise<readonly NamedEffect[]> =>
  query<NamedEffect>(store, pastLifetimeSql, await valuesOf(store, filter));

/** A scan of what waits. */
const endingSql = `
select w.position::text as "position" from inbox.waiting w
 where ${endsBetween} and (w.due_at > statement_timestamp() and ${isDelayed}) is not true order by w.position`;

/** The positions of the waiting effects whose lifetime ends within this span after `until`. It leaves out delayed effects. */
export async function endingSoon(
  store: StoreCore,
  filter: Filter,
  spanMs: number,
): Promise<readonly string[]> {
  const until = new Date(filter.until.getTime() + spanMs);
  const values = await valuesOf(store, { ...filter, since: filter.until, until });
  return columnOf("position", query(store, endingSql, values));
}

/** By primary key. A row that a relay has locked is left out, not waited for. */
const extendSql = `
update inbox.waiting w set expires_at = $2::text::timestamptz
 where w.position = any (array(
                      select w.position from inbox.waiting w
                       where w.position = any ($1::text::bigint[]) and w.state || '' in ('ready', 'scheduled', 'behind')
                         and w.expires_at > statement_timestamp() and w.expires_at < $2::text::timestamptz
                         for no key update skip locked))
returning true as "isExtended"`;

/** Gives these waiting effects at least this lifetime from now, unless theirs has ended, and counts them. */
export async function extendLifetimes(
  store: StoreCore,
  positions: readonly string[],
  lifetimeMs: number,
): Promise<number> {
  const until = new Date((await databaseTime(store)).getTime() + lifetimeMs).toISOString();
  let total = 0;
  for (const part of chunksOf(positions, 1_000))
    total += (await query(store, extendSql, [numberArray(part), until])).length;
  return total;
}
