import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { readRouteNames } from "./route-names.ts";
import { trafficOf, type RouteTraffic } from "./route-traffic.ts";

/** What waits for one route of a declared consumer, and what has come to it. */
export interface RouteStatus extends RouteTraffic {
  /** Messages that can be processed now. */
  readonly ready: number;
  /** Messages that wait for a time: a delay, or the next attempt. */
  readonly scheduled: number;
  /** Messages that wait for an earlier one with the same key, which may belong to another route. */
  readonly behind: number;
  /** Messages that need a decision. */
  readonly quarantined: number;
  /** For how long the oldest message has waited, in milliseconds. `undefined`: none waits. */
  readonly oldestMs: number | undefined;
  /** The counts that may be too low, because counting has ended early. `oldestMs` is then the age of the oldest message that was counted. */
  readonly atLeast: readonly ("ready" | "scheduled" | "behind" | "quarantined")[];
}

/** Whether a message that was not counted may have waited longer than `oldestMs`. */
export const mayBeOlder = ({ oldestMs, atLeast }: RouteStatus): boolean =>
  oldestMs !== undefined && atLeast.some((state) => state !== "quarantined");

type State = RouteStatus["atLeast"][number];

interface Count {
  readonly consumer: string;
  readonly source: string;
  readonly state: State;
  readonly count: number;
  readonly oldestMs?: number | undefined;
}

/** By waiting_source and waiting_quarantined, which do not read the bodies, and waiting_behind. */
const waitingSql = `
select c.consumer, c.source, c.state, c.count::float8 as count,
       (extract(epoch from clock_timestamp() - (select f.stored_at from inbox.waiting f where f.position = c.first)) * 1000)::float8 as "oldestMs"
  from (select n.consumer, n.source, s.state, s.count, s.first
          from unnest($1::text::text[], $2::text::text[]) as n (consumer, source)
         cross join lateral (
           select count(*) as total, count(t.due_at) as scheduled, min(t.position) as first
             from (select w.position, w.due_at from inbox.waiting w
                    where w.queue = n.consumer and w.source = n.source and w.state in ('ready', 'scheduled')
                      and not starts_with(w.queue, '>')
                    limit $3::int) t) t
         cross join lateral (select count(*) from (select from inbox.waiting w
                                                    where w.queue = n.consumer and w.source = n.source and w.state like 'quarantined%' limit $3::int) q) q
         cross join lateral (values ('ready', t.total - t.scheduled, t.first), ('scheduled', t.scheduled, t.first), ('quarantined', q.count, null)) as s (state, count, first)
        union all
        select n.consumer, t.source, 'behind', count(*), min(t.position)
          from (select distinct unnest($1::text::text[]) as consumer) n
         cross join lateral (select w.position, w.source from inbox.waiting w
                              where w.queue = n.consumer and w.state = 'behind' limit $3::int) t
         group by 1, 2) c`;

interface Counting {
  /** Only the routes of this consumer. */
  readonly consumer?: string;
  /** Where counting ends. Default 10,000. */
  readonly most?: number;
}

/**
 * One row for each route of each declared consumer. Counting ends at `most`, so that the answer is fast however much waits. No index has the
 * route of a message that is `behind`, so for this state the limit is for all routes of a consumer together.
 */
export async function routeStatus(
  store: StoreCore,
  { consumer: only, most = 10_000 }: Counting = {},
): Promise<readonly RouteStatus[]> {
  const names = await readRouteNames(store);
  const chosen = names.all.filter(({ consumer }) => consumer === (only ?? consumer));
  if (chosen.length === 0) return [];
  const values = [
    textArray(chosen.map((one) => one.consumer)),
    textArray(chosen.map((one) => one.source)),
    most,
  ];
  const counts = await queryByIndex<Count>(store, waitingSql, values);
  return (await trafficOf(store, chosen)).map((traffic) => {
    const { consumer, route } = traffic;
    const ofConsumer = counts.filter((row) => row.consumer === consumer);
    const own = ofConsumer.filter((row) => names.of(row) === route);
    const ages = own.flatMap(({ oldestMs }) => oldestMs ?? []);
    return {
      ...traffic,
      ready: sumOf(own, "ready"),
      scheduled: sumOf(own, "scheduled"),
      behind: sumOf(own, "behind"),
      quarantined: sumOf(own, "quarantined"),
      oldestMs: ages.length === 0 ? undefined : Math.max(0, ...ages),
      atLeast: [
        ...(sumOf(own, "ready") + sumOf(own, "scheduled") >= most ? (["ready", "scheduled"] as const) : []),
        ...(["behind", "quarantined"] as const).filter(
          (state) => sumOf(state === "behind" ? ofConsumer : own, state) >= most,
        ),
      ],
    };
  });
}

const sumOf = (counts: readonly Count[], wanted: State): number =>
  counts.reduce((sum, { state, count }) => sum + (state === wanted ? count : 0), 0);
