import { query, type StoreCore } from "../connection.ts";
import type { ReplayRow } from "./runs.ts";

/** A run that no later one has continued. */
export interface LastRun extends Pick<ReplayRow, "policy" | "consumer" | "source"> {
  /** `killed`: it has no end, and shows no sign of life. */
  readonly state: NonNullable<ReplayRow["ended"]> | "running" | "killed";
  /** Whether someone has retired its source or its consumer since, so that it need not be finished. */
  readonly isGivenUp: boolean;
  /** The command that finishes it. `undefined` if code or a release before 0.8.0 has started it. */
  readonly command: string | undefined;
}

/**
 * By a scan of the replays, which are few, and by replay_consumer. A run shows a sign of life each second. The command that finishes a run
 * through the history states its end, which is then part of the source's name. That name ends with the route, which may have been renamed since.
 */
const lastRunsSql = `
select r.policy, r.consumer, r.source, r.command,
       coalesce(r.ended, case when r.seen_at < statement_timestamp() - interval '30 seconds' then 'killed' else 'running' end) as state,
       case when r.ended = 'done' then false
            else exists (select from inbox.decision d
                          where d.queue = r.consumer and d.kind in ('retire', 'retire-source') and d.decided_at > r.seen_at offset 0)
       end as "isGivenUp"
  from inbox.replay r
 where not exists (select from inbox.replay l
                     left join inbox.declared_route d
                       on d.consumer in (r.consumer, r.of_consumer) and right(r.source, length(d.source) + 5) = ' for ' || d.source
                    where l.consumer = r.consumer and l.id > r.id
                      and array[r.source, left(r.source, -length(d.source)) || d.route]
                          && array[l.source, replace(l.source, ' until ' || substring(r.command from '.* --until ([^ ]+)'), '')] offset 0)
 order by r.id desc`;

/** The last run of each replay, newest first. */
export const lastRuns = (store: StoreCore): Promise<readonly LastRun[]> => query(store, lastRunsSql);
