// A message from its consumer's own outbox reads the current state, so it waits until no earlier message with its tenant and key is stored.
// It never holds its key, because an earlier webhook may need a later one, and a payment must not wait for a reminder that fails.
// A key that a timer has only inherited puts it behind other producers' messages, and gives it no order among those from the outbox.
import { numberArray, textArray } from "../array.ts";
import { queryByIndex, queryWithoutSort, type StoreCore } from "../connection.ts";

/** The producer of the messages that a destination's effects become. It is part of their identity. */
export const outboxProducer = (destination: string, producer: string): string =>
  `>${destination}@${producer}`;

/** Whether a message has an `outboxProducer`. */
export const isFromOutbox = ({ producer }: { readonly producer: string }): boolean =>
  producer.startsWith(">");

/** Whether a row `w` is put off because of an earlier message. It may be null. */
export const awaitsEarlier = "(w.due_at = w.put_off_until and not starts_with(w.queue, '>'))";

/** Such a row is due within this time. If no row is, a search can skip `waiting_aside`, which also has all quarantined messages. */
export const longestWait = "interval '1 minute'";

const ofKey = `select o.position, o.state, o.source, o.message_id from inbox.waiting o
    where o.queue = own.name and o.message_key = w.message_key and not starts_with(o.queue, '>')
      and (starts_with(o.producer, '>') and (o.inherits_key or w.inherits_key)) is not true`;

/**
 * The first message before the row `w` with its key, in each group of states. By `waiting_key`, `waiting_aside` and `waiting_line`.
 * While a consumer is renamed, its messages wait under two names.
 */
export const firstOfKey = (condition: string): string => `
select first.*
  from (select w.queue union select unnest(array[f.consumer, f.former]) from inbox.former_name f where w.queue in (f.consumer, f.former)) own (name)
 cross join lateral (
  (${ofKey} and o.tenant = w.tenant and o.state in ('ready', 'scheduled') and o.position + 0 < w.position and ${condition}
    order by o.position + 0 limit 1)
  union all
  (${ofKey} and o.tenant = w.tenant and o.state = 'quarantined' and o.position + 0 < w.position order by o.position + 0 limit 1)
  union all
  (${ofKey} and o.holds_key and o.tenant >= w.tenant and (o.tenant, o.position) < (w.tenant, w.position) and ${condition}
    order by o.tenant, o.position limit 1)) first`;

/** It asks only for the last of the messages `$1` that wait for the same ones. Each wait is twice as long as the last one. */
const blockedSql = `
select array_to_string(l.positions, ',') as line, e.position::text as earlier,
       (statement_timestamp() + least(${longestWait}, greatest(interval '100 ms', 2 * (w.put_off_until - w.last_failed_at))))::text as due
  from (select max(t.position + 0) as last, array_agg(t.position) as positions from inbox.waiting t
         where t.position = any ($1::text::bigint[]) group by t.tenant, t.message_key, t.inherits_key) l
 cross join lateral (select w.* from inbox.waiting w where w.position = l.last offset 0) w
 cross join lateral (select min(e.position) as position from (${firstOfKey("o.position <> all ($2::text::bigint[])")}) e) e
 where e.position is not null`;

/** By primary key. With this code, it does not count as failing, and no webhook waits for it. */
const putOffSql = `
update inbox.waiting w
   set state = 'scheduled', due_at = v.due, put_off_until = v.due, holds_key = false, last_failed_at = statement_timestamp(),
       last_code = 'handler-deferred', last_error = null
  from (select * from unnest($1::text::bigint[], $2::text::timestamptz[]) offset 0) as v (position, due)
 where w.position = any (array[v.position]) and w.state || '' in ('ready', 'scheduled')`;

/** Puts off each of the messages at these positions that has an earlier one with its key, apart from those in `hand`. Resolves with their positions. */
export async function putOffBehindEarlier(
  store: StoreCore,
  positions: readonly string[],
  hand: readonly string[],
): Promise<ReadonlySet<string>> {
  const values = [numberArray(positions), numberArray(hand)];
  const rows = await queryWithoutSort<Record<"line" | "earlier" | "due", string>>(store, blockedSql, values);
  const blocked = new Map(
    rows.flatMap(({ line, earlier, due }) =>
      line
        .split(",")
        .flatMap((position) => (BigInt(position) > BigInt(earlier) ? [[position, due] as const] : [])),
    ),
  );
  if (blocked.size > 0)
    await queryByIndex(store, putOffSql, [
      numberArray([...blocked.keys()]),
      textArray([...blocked.values()]),
    ]);
  return new Set(blocked.keys());
}
