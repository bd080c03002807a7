import { query, type StoreCore } from "./connection.ts";
import { failingRoutes } from "./queue/failing-routes.ts";
import { listPausedParts } from "./queue/part-pauses.ts";
import { listPaused, type PausedConsumer } from "./queue/pauses.ts";
import { listUnrouted, type Unrouted } from "./queue/unrouted.ts";
import { isLiveSchedule } from "./workers/schedule.ts";

/** What a consumer is doing now. */
export interface ConsumerState {
  /** The consumer's name. */
  readonly consumer: string;
  /**
   * `paused`: someone has paused it. `failing`: nearly every message fails, as `health()` of one of its processes says, or as the
   * counts of calls show. `running`: a run or a worker is alive, or scheduled calls come. `receiving`: none is alive, but calls such as
   * `process` came within the last minute. `stopped`: neither.
   */
  readonly state: "paused" | "failing" | "running" | "receiving" | "stopped";
  /** While it is `failing`: the routes that fail. Its other routes work. Missing if it has no routes, or if they are not known. */
  readonly failingRoutes?: readonly string[] | undefined;
  /** Since a message was last applied, in milliseconds. `undefined`: not in the last 14 days. */
  readonly lastAppliedMs: number | undefined;
  /** Messages applied within the last 60 seconds, estimated from the counts of two minutes. */
  readonly perMinute: number;
  /** How many of `perMinute` no handler took. Missing if there are none. */
  readonly ignoredPerMinute?: number | undefined;
  /** Set if no handler took any message in the minute of `lastAppliedMs`. */
  readonly lastWereIgnored?: true | undefined;
  /** Who paused it and why, if it is paused. */
  readonly pause: PausedConsumer | undefined;
  /** Waiting messages that no running handler takes. */
  readonly unrouted: readonly Unrouted[];
}

const isAlive = "w.closed_at is null and w.lease_until > statement_timestamp()";
const isFailure = "t.outcome in ('failed', 'conflict', 'rejected', 'late')";
/** Rows that 0.1.0 wrote have no time. */
const lastAt = "coalesce(t.last_at, least(t.minute + interval '1 minute', statement_timestamp()))";

/** A consumer that has never had a worker, such as an archive, applies nothing. Its failures have ended when it stores again. */
const isStoredSince = `
exists (select from recent o where o.consumer = t.consumer and o.outcome = 'stored' and o.at >= t.at)
and not exists (select from inbox.slot s where s.queue = t.consumer)`;

/** By `tally_pkey`, `tally_applied` and `waiting_spared`. `share`: the part of a row that lies within the last 60 seconds. */
const statesSql = `
with recent as (
  select t.consumer, t.minute, t.outcome, t.messages, ${lastAt} as at, t.last_at,
         least(1, greatest(0, extract(epoch from ${lastAt} - statement_timestamp()) + 60)
                  / greatest(1, extract(epoch from ${lastAt} - t.minute))) as share
    from inbox.tally t where t.minute > statement_timestamp() - interval '5 minutes'
), workers as (
  select w.queue as consumer, bool_or(${isAlive} or ${isLiveSchedule("w")}) as alive,
         bool_or(w.failing) filter (where ${isAlive}) as failing, sum(w.failures) filter (where ${isAlive}) as judged,
         max(coalesce(w.closed_at, w.lease_until)) as ended_at
    from inbox.worker w where (w.source = '' or ${isLiveSchedule("w")}) and not starts_with(w.queue, '>') group by w.queue
), names as (
  select consumer from recent union select consumer from workers union select consumer from inbox.source
   union select d.queue from inbox.decision d where d.kind in ('pause', 'resume')
)
select n.consumer, coalesce(w.alive, false) as "isAlive", coalesce(w.failing, false) as "saysFailing",
       coalesce(r.at > greatest(w.ended_at, statement_timestamp() - interval '1 minute'), false) as "isCalled",
       coalesce(w.ended_at >= r.at, false) as "hasEnded",
       abs(extract(epoch from statement_timestamp() - a.at) * 1000)::float8 as "lastAppliedMs",
       round(coalesce(r.applied, 0))::float8 as "perMinute", (coalesce(r.failed, 0) - coalesce(w.judged, 0))::float8 as failed,
       (coalesce(r.failed_since, 0) - coalesce(w.judged, 0))::float8 as "failedSince",
       round(coalesce(r.ignored, 0))::float8 as ignored, coalesce(i.messages >= a.messages, false) as "lastWereIgnored",
       exists (select from inbox.waiting s
                where s.queue = n.consumer and s.state = 'scheduled' and s.last_code = 'consumer-failing') as "hasSpared"
  from names n
  left join workers w on w.consumer = n.consumer
  left join lateral (select t.minute, max(${lastAt}) as at, sum(t.messages) as messages from inbox.tally t
                      where t.consumer = n.consumer and t.outcome = 'applied'
                      group by t.minute order by t.minute desc limit 1) a on true
 cross join lateral (select sum(t.messages) as messages from inbox.tally t
                      where t.minute = a.minute and t.consumer = n.consumer and t.outcome = 'ignored') i
 cross join lateral (
   select max(coalesce(t.last_at, t.minute)) as at,
          sum(t.messages * t.share) filter (where t.outcome = 'applied') as applied,
          sum(t.messages * t.share) filter (where t.outcome = 'ignored') as ignored,
          sum(t.messages * t.share) filter (where ${isFailure} and t.at > coalesce(a.at - interval '5 seconds', '-infinity')) as failed,
          sum(t.messages) filter (where ${isFailure} and t.minute > coalesce(a.minute, '-infinity')) as failed_since
     from recent t
    where t.consumer = n.consumer and not (${isFailure} and ${isStoredSince})) r
 order by n.consumer`;

interface StateRow extends Pick<ConsumerState, "consumer" | "lastAppliedMs" | "perMinute"> {
  readonly isAlive: boolean;
  /** Whether `health()` of a living process says so. */
  readonly saysFailing: boolean;
  readonly isCalled: boolean;
  /** Whether nothing has happened since its last worker. */
  readonly hasEnded: boolean;
  /** Failures within the last 60 seconds, unless they have ended, or a living process has taken them into account. */
  readonly failed: number;
  /** Failures within five minutes, after the last minute in which a message was applied. Also without those of living processes. */
  readonly failedSince: number;
  readonly hasSpared: boolean;
  readonly ignored: number;
  readonly lastWereIgnored: boolean;
}

// For failures that no run or worker has judged: those of calls, and of processes that have ended.
const leastFailures = 10;

/** The state of each consumer. `inbox status`, `inbox doctor` and the console all read it here, so they agree. */
export async function consumerStates(store: StoreCore): Promise<readonly ConsumerState[]> {
  const rows = await query<StateRow>(store, statesSql);
  const paused = await listPaused(store);
  const unrouted = await listUnrouted(store);
  const states = rows.map((row): ConsumerState => {
    const { consumer, lastAppliedMs, perMinute, ignored, lastWereIgnored } = row;
    const pause = paused.find((one) => one.consumer === consumer);
    const state = pause === undefined ? stateOf(row) : "paused";
    return {
      consumer,
      state,
      lastAppliedMs,
      perMinute,
      ...(ignored > 0 && { ignoredPerMinute: Math.min(ignored, perMinute) }),
      ...(lastWereIgnored && { lastWereIgnored }),
      pause,
      unrouted: unrouted.filter((one) => one.consumer === consumer),
    };
  });
  for (const [at, now] of states.entries()) {
    const routes = now.state === "failing" ? await failingRoutes(store, now.consumer) : [];
    if (routes.length === 0) continue;
    // A route is often paused because it fails. Its handler is not tried then, so it would never recover.
    const paused = (await listPausedParts(store)).filter(({ consumer }) => consumer === now.consumer);
    const failing = routes.filter((name) => !paused.some(({ route }) => route === name));
    const { isAlive, isCalled } = rows[at]!;
    const working = isAlive ? "running" : isCalled ? "receiving" : "stopped";
    states[at] = failing.length > 0 ? { ...now, failingRoutes: failing } : { ...now, state: working };
  }
  return states;
}

function stateOf(row: StateRow): ConsumerState["state"] {
  const { isAlive, saysFailing, isCalled, hasEnded, perMinute, failed, failedSince, hasSpared } = row;
  const onlyFails = failedSince >= leastFailures;
  // A sender may wait for minutes before it calls a failing receiver again.
  if (!isAlive && !isCalled) return !hasEnded && onlyFails ? "failing" : "stopped";
  const mostlyFails = failed >= leastFailures && failed >= 9 * perMinute;
  if (saysFailing || hasSpared || onlyFails || mostlyFails) return "failing";
  return isAlive ? "running" : "receiving";
}
