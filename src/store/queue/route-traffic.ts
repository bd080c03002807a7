import { isStray, type RefusalReason } from "../../message/refusal-reason.ts";
import { textArray } from "../array.ts";
import { noneIfForbidden, queryByIndex, type StoreCore } from "../connection.ts";
import { stuckAfterMs } from "../stuck/stuck.ts";
import { readRouteNames, type RouteName } from "./route-names.ts";

/**
 * What has come to a route, in all processes, as of ten seconds ago.
 *
 * @remarks
 * The counts are kept by the hour, so "24 hours" means the current hour and the 23 before it. They survive a restart. But
 * each process counts in memory and writes every ten seconds, so a process that is killed, or stops during an outage,
 * loses its last counts. Check its log then.
 *
 * Without a running service, as in a serverless function, a request writes the counts if the process has not done so for
 * ten seconds. A refused request waits up to a second for that write. Later refusals are written by a timer, by `runDue`
 * or by `close`.
 *
 * With many schemas, a refused request has no tenant. The schema `inbox` shows all refusals, and what the route took in
 * all schemas. A tenant's schema shows what the route took there.
 */
export interface RouteTraffic {
  /** The consumer's name. */
  readonly consumer: string;
  /** The route's name. */
  readonly route: string;
  /**
   * Messages that it took in the last 24 hours: it applied, stored or quarantined them, or found them to be duplicates.
   *
   * @remarks
   * This includes messages from a broker and from your own code. The retries of a stored message do not count again.
   */
  readonly taken: number;
  /** Messages that it ignored in the last 24 hours. They count as taken too. Missing if there are none. */
  readonly ignored?: number | undefined;
  /** Since it last took a message, in milliseconds. `undefined`: none is recorded. */
  readonly lastTakenMs: number | undefined;
  /** Requests that it refused in the last 24 hours, by reason, the most frequent first. */
  readonly refused: Readonly<Partial<Record<RefusalReason, number>>>;
  /**
   * Set while it refuses all its requests: the most frequent reason.
   *
   * @remarks
   * No request has passed its checks for a minute, and since the last good request it has refused either of these:
   * - 10 requests within a week, the last of them within a day. This leaves out `method-not-allowed` and
   *   `signature-missing`, which any scanner causes.
   * - 20 requests for any reason within a day.
   *
   * That ends as soon as one request passes, even if its handler then fails.
   */
  readonly refusing: RefusalReason | undefined;
  /**
   * Set if it has turned valid requests away in the last 24 hours, because of a pause or an outage, and has taken nothing
   * since: the most frequent reason.
   *
   * @remarks
   * `inbox status` exits with 3 meanwhile. A serverless instance may clear it only on its next request. After a consumer's
   * rename, it stays for a day under the old name.
   */
  readonly turnedAway?: RefusalReason | undefined;
}

interface Row {
  readonly consumer: string;
  readonly source: string;
  readonly outcome: string;
  /** In the last 24 hours. */
  readonly messages: number;
  readonly agoMs: number;
  /** Refusals after the last request that passed, within a week and within a day. An hour adds 20 at most. */
  readonly inWeek: number;
  readonly inDay: number;
}

const lastOf = (outcome: string): string => `
select t.outcome, t.last_at from inbox.route_tally t
 where t.consumer = n.consumer and t.source = n.source and t.outcome = '${outcome}' order by t.hour desc limit 1`;

/** By primary key. It reads a day of each route, and up to a week of a route that no request has passed since. */
const trafficSql = (): string => `
select n.consumer, n.source, c.outcome, c.messages::float8 as messages, c.in_week::float8 as "inWeek", c.in_day::float8 as "inDay",
       greatest(0, extract(epoch from statement_timestamp() - c.last_at) * 1000)::float8 as "agoMs"
  from unnest($1::text::text[], $2::text::text[]) as n (consumer, source)
  left join lateral (${lastOf("passed")}) p on true
 cross join lateral (select statement_timestamp() - interval '24 hours' as day,
                            greatest(p.last_at, statement_timestamp() - interval '7 days') as since) cut
 cross join lateral (
   select t.outcome, coalesce(sum(t.messages) filter (where t.hour > cut.day), 0) as messages, max(t.last_at) as last_at,
          sum(l.in_week) as in_week, sum(l.in_day) as in_day
     from inbox.route_tally t
    cross join lateral (select count(*) as in_week, count(*) filter (where at > cut.day) as in_day
                          from unnest(t.latest) as at where at > cut.since) l
    where t.consumer = n.consumer and t.source = n.source and t.hour > least(cut.day, cut.since - interval '1 hour')
    group by t.outcome
   union all
   select k.outcome, 0, k.last_at, 0, 0 from (${lastOf("taken")}) k) c`;

/** One row for each route that has one of these names. `afterMs`: see `refusingOf`. */
export async function trafficOf(
  store: StoreCore,
  names: readonly RouteName[],
  afterMs: number = stuckAfterMs,
): Promise<readonly RouteTraffic[]> {
  if (names.length === 0) return [];
  const values = [
    textArray(names.map(({ consumer }) => consumer)),
    textArray(names.map(({ source }) => source)),
  ];
  // A role with rights on only some tables still sees what waits.
  const rows = await queryByIndex<Row>(store, trafficSql(), values).catch(noneIfForbidden);
  const bySource = Map.groupBy(rows, ({ consumer, source }) => `${consumer}\0${source}`);
  return [...Map.groupBy(names, ({ consumer, route }) => `${consumer}\0${route}`).values()].map((own) => {
    const { consumer, route } = own[0]!;
    const counts = own.flatMap(({ source }) => bySource.get(`${consumer}\0${source}`) ?? []);
    const lastTakenMs = agoOf(counts, "taken");
    const unstored = counts.filter(
      ({ outcome, agoMs }) => outcome.startsWith("unstored ") && agoMs < lastTakenMs,
    );
    const turnedAway = byReason(unstored, "messages")[0]?.[0];
    const ignored = sumOf(
      counts.filter(({ outcome }) => outcome === "ignored"),
      "messages",
    );
    return {
      consumer,
      route,
      taken: sumOf(
        counts.filter(({ outcome }) => outcome === "taken"),
        "messages",
      ),
      ...(ignored > 0 && { ignored }),
      lastTakenMs: lastTakenMs === Infinity ? undefined : lastTakenMs,
      refused: Object.fromEntries(byReason(counts, "messages")),
      refusing: refusingOf(counts, afterMs),
      ...(turnedAway && { turnedAway }),
    };
  });
}

/** The traffic of all routes. Health, status, doctor, metrics and console all judge a route here, so they agree. */
export const routeTraffic = async (store: StoreCore, afterMs?: number): Promise<readonly RouteTraffic[]> =>
  trafficOf(store, (await readRouteNames(store)).all, afterMs);

/** How many requests a route has refused in the last 24 hours. */
export const refusalsOf = ({ refused }: RouteTraffic): number =>
  Object.values(refused).reduce((sum, count) => sum + count, 0);

const dayMs = 86_400_000;
/** Within a week, because a sender may send two webhooks a day. */
const leastRefusals = 10;
/** Within a day, for requests that any scanner might send. No more than a row keeps in `latest`. */
const leastStrays = 20;

/**
 * Returns the main reason if no request has passed for `afterMs`, and enough were refused since the last one. A flood of wrong requests
 * among accepted ones is not a problem. It also ends after a day without a refusal.
 */
function refusingOf(counts: readonly Row[], afterMs: number): RefusalReason | undefined {
  const passedMs = agoOf(counts, "passed");
  if (passedMs < afterMs) return undefined;
  // The last request may have passed under another name of the route.
  const since = counts.filter(({ outcome, agoMs }) => outcome.startsWith("refused ") && agoMs < passedMs);
  const likely = byReason(since, "inWeek").filter(([reason]) => !isStray(reason));
  const today = byReason(since, "inDay");
  const total = (reasons: Reasons): number => reasons.reduce((sum, [, count]) => sum + count, 0);
  const goesOn = likely.some(([reason]) => agoOf(since, `refused ${reason}`) < dayMs);
  if (goesOn && total(likely) >= leastRefusals) return likely[0]![0];
  return total(today) >= leastStrays ? today[0]![0] : undefined;
}

type Reasons = readonly (readonly [RefusalReason, number])[];
type Counted = "messages" | "inWeek" | "inDay";

/** The reasons that have a count, the most frequent first. */
function byReason(counts: readonly Row[], counted: Counted): Reasons {
  const refusals = counts.filter((row) => /^(refused|unstored) /.test(row.outcome) && row[counted] > 0);
  return [...Map.groupBy(refusals, ({ outcome }) => outcome.split(" ")[1])]
    .map(([reason, rows]) => [reason as RefusalReason, sumOf(rows, counted)] as const)
    .sort((a, b) => b[1] - a[1]);
}

const sumOf = (rows: readonly Row[], counted: Counted): number =>
  rows.reduce((sum, row) => sum + row[counted], 0);

/** `Infinity` if the route has not had the outcome. */
const agoOf = (counts: readonly Row[], wanted: string): number =>
  Math.min(...counts.filter(({ outcome }) => outcome === wanted).map(({ agoMs }) => agoMs));
