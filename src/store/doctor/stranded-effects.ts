import { familyOf } from "../../message/descent.ts";
import { textArray } from "../array.ts";
import { query, queryByIndex, type StoreCore } from "../connection.ts";
import type { DeclaredDestinations } from "../effects/declared-destinations.ts";
import { homeOf } from "../many-schemas/home.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { queuesSql } from "../stuck/queue-names.ts";
import { recordedDestinations } from "../workers/recorded-destinations.ts";
import { isLiveSchedule } from "../workers/schedule.ts";

/** A producer's effects for a destination that no consumer of that producer declares, and that no relay sends. */
export interface Stranded {
  readonly consumer: string;
  readonly destination: string;
  readonly producer: string;
  readonly isWaiting: boolean;
  readonly isQuarantined: boolean;
  /** The consumer's route that has the destination's name, now or formerly. */
  readonly route: string | undefined;
}

/** How many rows are read where the effects of several producers are mixed. */
const mostRead = 1_000;

const firstOfSlots = (state: string, order: string): string => `
(select w.producer from inbox.waiting w
  where w.queue = s.queue and w.state = '${state}' and w.slot between s.first_slot and s.first_slot + 63
  order by w.slot, ${order} limit case when s.is_mixed then ${mostRead} else 1 end)`;

/**
 * By waiting_ready, waiting_scheduled, waiting_behind, effect_bundle_pkey and quarantine_list. Each producer has its own slots once a relay
 * has sorted the queue, so the first row there tells whether it has any. It skips the queues `$1`.
 * With `=` in place of `between`, the planner would read a primary key in its order.
 */
const waitingSql = `
with queues as materialized (
  select q.queue from (${queuesSql({ open: "inbox.quarantine t where t.status = 'open'" })}) q
   where starts_with(q.queue, '>') and q.queue <> all ($1::text::text[])
), slots as materialized (
  select q.queue, p.first_slot,
         p.first_slot = 0 and exists (select from inbox.unsorted_queue u where u.queue = q.queue offset 0) as is_mixed
    from queues q
   cross join lateral (select p.first_slot from inbox.producer_slots p where p.queue = q.queue union select 0) p
), effects as (
  select s.queue, w.producer, true as waits
    from slots s cross join lateral (${firstOfSlots("ready", "w.position")} union all ${firstOfSlots("scheduled", "w.due_at")}) w
  union all
  select q.queue, e.producer, e.waits from queues q cross join lateral (
    (select w.producer, true as waits from inbox.waiting w
      where w.queue between q.queue and q.queue and w.state = 'behind' order by w.queue, w.position limit ${mostRead})
    union all
    (select (b.producers::text[])[1], true from inbox.effect_bundle b where b.queue = q.queue order by b.position limit 100)
    union all
    (select t.producer, false from inbox.quarantine t
      where t.queue between q.queue and q.queue and t.status = 'open' order by t.queue, t.id limit ${mostRead})) e
)
select substr(e.queue, 2) as destination, e.producer, bool_or(e.waits) as "isWaiting", bool_or(not e.waits) as "isQuarantined"
  from effects e where e.producer is not null group by 1, 2 order by 1, 2`;

/** A scan of a small table. The times are in milliseconds since 1970. */
const runningSql = `
select w.queue, w.report ->> 'producer' as producer, (extract(epoch from w.started_at) * 1000)::float8 as "startedAt",
       (extract(epoch from w.closed_at) * 1000)::float8 as "calledAt"
  from inbox.worker w
 where w.source = '' and w.closed_at is null and w.lease_until > statement_timestamp() or ${isLiveSchedule("w")}`;

/** A process, or a schedule that calls `runDue`. */
interface Running {
  readonly queue: string;
  /** `undefined` for a consumer's worker, and for a relay of 0.12.0, which serves all producers. */
  readonly producer: string | undefined;
  readonly startedAt: number;
  /** When a schedule last called. `undefined` for a process. */
  readonly calledAt: number | undefined;
}

/** `changedAt` is `undefined` for a module whose destinations are not the recorded ones. */
type Declared = DeclaredDestinations & { readonly changedAt: number | undefined };

/** What the consumers declare. The module of the store's own consumer goes before the record, and a renamed consumer has no say. */
async function declaredIn(home: StoreCore, own: DeclaredDestinations | undefined): Promise<Declared[]> {
  const recorded = await recordedDestinations(home);
  const all: Declared[] = recorded.filter(({ consumer }) => consumer !== own?.consumer);
  if (own !== undefined) {
    const last = recorded.find(({ consumer }) => consumer === own.consumer);
    const isSame = last?.destinations.join() === own.destinations.join();
    all.unshift({ ...own, changedAt: isSame ? last.changedAt : undefined });
  }
  return all.filter(({ consumer }) => !all.some((one) => one.formerConsumer === consumer));
}

const isFamily = (producers: readonly string[], producer: string): boolean =>
  producers.some((one) => familyOf(one) === familyOf(producer));

/** Whether a relay sends a consumer's effects to a destination. A schedule that has not called since the change was the previous release's. */
const isSent = (running: readonly Running[], { producers, changedAt = 0 }: Declared, destination: string) =>
  running.some(
    ({ queue, producer, calledAt = Infinity }) =>
      queue === destinationQueue(destination) &&
      (producer === undefined || isFamily(producers, producer)) &&
      calledAt > changedAt,
  );

/** Whether a process from before the change is still running. */
const isRollingOut = (running: readonly Running[], { consumer, changedAt = Infinity }: Declared): boolean =>
  running.some((one) => one.queue === consumer && one.calledAt === undefined && one.startedAt < changedAt);

/**
 * Lists the stranded effects of a schema, due or not. It reads a few rows for each destination and producer, however many effects wait.
 * `knownHome`: the schema `inbox` if there are many, or else the store itself.
 */
export async function listStranded(store: StoreCore, knownHome?: StoreCore): Promise<readonly Stranded[]> {
  const own = store.histories?.declared;
  // The doctor also looks for the other consumers, which may lack a destination that this one has.
  const skipped = knownHome === undefined ? [] : (own?.destinations ?? []);
  const waiting = await queryByIndex<Omit<Stranded, "consumer" | "route">>(store, waitingSql, [
    textArray(skipped.map(destinationQueue)),
  ]);
  if (waiting.length === 0) return [];
  const home = knownHome ?? (await homeOf(store, own?.consumer))?.store ?? store;
  const declared = await declaredIn(home, own);
  const running = await query<Running>(store, runningSql);
  // A relay reports in a tenant's schema only while it has work there, so only the schema `inbox` shows a rollout.
  const atHome = home.schema === store.schema ? [] : await query<Running>(home, runningSql);
  return waiting.flatMap((effects) => {
    const { destination, producer } = effects;
    const owners = declared.filter(({ producers }) => isFamily(producers, producer));
    const isServed = (one: Declared): boolean =>
      one.destinations.includes(destination) ||
      isSent(running, one, destination) ||
      isRollingOut(atHome, one);
    if (owners[0] === undefined || owners.some(isServed)) return [];
    const { consumer, routes } = owners[0];
    return { ...effects, consumer, route: new Map(routes).get(destination) };
  });
}
