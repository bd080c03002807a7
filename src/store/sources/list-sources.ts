import { query, type StoreCore } from "../connection.ts";
import type { LostTime } from "../retention/report-use.ts";
import { withoutPaused } from "../stuck/paused-sources.ts";
import { stuckAfterMs } from "../stuck/stuck.ts";
import { listRunning } from "../stuck/unread.ts";
import { listBacklogs, type SourceBacklog } from "./backlog.ts";

/**
 * `progressing`: what it had a moment ago is settled, or its backlog drains. `stalled`: messages stand still at the broker, it has not
 * advanced for four reports, or none of its workers is running. `starting`: it has not caught up yet since it was first seen.
 */
export type SourceState = "progressing" | "stalled" | "starting";

/** How far a source of a consumer has come. Times are the database's. */
export interface SourceRow {
  /** The consumer's name. */
  readonly consumer: string;
  /** The source's name. */
  readonly source: string;
  /** Whether it advances. */
  readonly state: SourceState;
  /** When it had caught up for the first time. Nothing is known about the time before. */
  readonly since: Date | undefined;
  /** Everything that it had at this time is settled. */
  readonly caughtUpAt: Date | undefined;
  /** How long ago that was, in milliseconds. */
  readonly behindMs: number | undefined;
  /** How long its broker keeps messages, in milliseconds. `undefined`: it does not say, or forever. */
  readonly keptMs: number | undefined;
  /** Running workers that report. */
  readonly workers: number;
  /** How long it made no progress, in milliseconds, as far back as the longest window. */
  readonly stoppedMs: number;
  /** When messages were applied that a failover may have lost. `undefined`: never, or someone has dealt with it. */
  readonly lost: LostTime | undefined;
  /** Set if it stands still because someone has paused its route. */
  readonly routePaused?: true | undefined;
  /** About how many messages wait at its broker. It is missing unless running processes measure that. */
  readonly backlog?: number | undefined;
}

/** Whether someone should look at a source. A new one needs time to catch up, which is fine while a process reads it. */
export const standsStill = ({ state, workers }: SourceRow): boolean =>
  state === "stalled" || (state === "starting" && workers === 0);

/** Whether a source, `source s`, makes no progress. */
export const isStalled =
  "s.source is not null and (s.advanced_at is null or s.advanced_at < clock_timestamp() - make_interval(secs => s.every_ms::float8 / 250))";

/** By primary keys: a consumer has few sources. */
const listSql = `
select s.consumer, s.source, s.since, s.caught_up_at as "caughtUpAt", s.kept_ms::float8 as "keptMs",
       (extract(epoch from clock_timestamp() - s.caught_up_at) * 1000)::float8 as "behindMs",
       case when s.advanced_at is null then 'starting' when ${isStalled} then 'stalled' else 'progressing' end as state,
       (select count(*)::int from inbox.worker w
         where w.queue = s.consumer and w.source = s.source and w.lease_until >= clock_timestamp()) as workers,
       (select coalesce(sum(extract(epoch from upper(t) - lower(t))) * 1000, 0)::float8
          from unnest(s.stopped) as t) as "stoppedMs",
       case when s.lost is not null
            then json_build_object('from', floor(extract(epoch from lower(s.lost)) * 1000),
                                   'to', ceil(extract(epoch from upper(s.lost)) * 1000)) end as lost
  from inbox.source s
 order by s.consumer, s.source`;

/** The sources of all consumers. */
export async function listSources(store: StoreCore): Promise<readonly SourceRow[]> {
  const rows = await query<SourceRow>(store, listSql);
  const backlogs = await listBacklogs(store);
  const sources = rows.map((row): SourceRow => {
    const backlog = backlogs.find((one) => one.consumer === row.consumer && one.source === row.source);
    if (backlog === undefined) return row;
    return { ...row, state: stateWith(backlog, row.state), backlog: backlog.messages };
  });
  return excuseResumed(store, sources);
}

/** A source stands still during a pause. After the pause, its processes get a minute to report progress again. */
async function excuseResumed(store: StoreCore, sources: readonly SourceRow[]): Promise<readonly SourceRow[]> {
  const waiting = sources.filter((one) => standsStill(one) && one.workers > 0);
  const names = waiting.map(({ consumer }) => consumer);
  const resumed = (await listRunning(store, names))
    .filter(({ runsMs = Infinity }) => runsMs <= stuckAfterMs)
    .map(({ consumer }) => consumer);
  const still = sources.filter((one) => standsStill(one) && one.source !== "");
  const unpaused = await withoutPaused(store, still, 0);
  const unexcused = await withoutPaused(store, unpaused, stuckAfterMs);
  return sources.map((one): SourceRow => {
    if (still.includes(one) && !unpaused.includes(one)) return { ...one, routePaused: true };
    const isResumed = resumed.includes(one.consumer) || (still.includes(one) && !unexcused.includes(one));
    return waiting.includes(one) && isResumed ? { ...one, state: "progressing" } : one;
  });
}

/** A source does not advance until it has worked off a whole backlog. Only the broker's side tells that from a standstill. */
function stateWith({ standing, drains }: SourceBacklog, state: SourceState): SourceState {
  if (standing.some(({ forMs }) => forMs > stuckAfterMs)) return "stalled";
  return state === "stalled" && drains ? "progressing" : state;
}
