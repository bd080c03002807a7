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
 * By a scan of the replays, which are few. A later run continues an earlier one if it reads the same source at least as far. The name of a source
 * has the end that was asked for, and the route, which may have been renamed since. The command has the end that the run really had.
 * A run shows a sign of life each second.
 */
const lastRunsSql = `
with run as (
  select r.*, substring(r.source from ' until ([0-9]{4}-[^ ]+Z)') collate "C" as asked_end,
         substring(r.command from '.* --until ([^ ]+)') as real_end,
         regexp_replace(coalesce(renamed.source, r.source), ' until [0-9]{4}-[^ ]+Z', '') as reads
    from inbox.replay r
   cross join lateral (select min(left(r.source, -length(d.source)) || d.route) as source from inbox.declared_route d
                        where d.consumer in (r.consumer, r.of_consumer) and d.source <> d.route
                          and right(r.source, length(d.source) + 5) = ' for ' || d.source) renamed
)
select r.policy, r.consumer, r.source, r.command,
       coalesce(r.ended, case when r.seen_at < statement_timestamp() - interval '30 seconds' then 'killed' else 'running' end) as state,
       case when r.ended = 'done' then false
            else exists (select from inbox.decision d
                          where d.queue = r.consumer and d.kind in ('retire', 'retire-source') and d.decided_at > r.seen_at offset 0)
       end as "isGivenUp"
  from run r
 where not exists (select from run l
                    where l.consumer = r.consumer and l.reads = r.reads and l.id > r.id
                      and (l.asked_end is null or l.asked_end >= coalesce(r.real_end, r.asked_end)))
 order by r.id desc`;

/** The last run of each replay, newest first. */
export const lastRuns = (store: StoreCore): Promise<readonly LastRun[]> => query(store, lastRunsSql);
