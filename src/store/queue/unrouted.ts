import { query, queryByIndex, type StoreCore } from "../connection.ts";
import { isLiveSchedule } from "../workers/schedule.ts";
import { waitingSources, type Taker } from "./routes.ts";

/** Messages of a source that wait, although the consumer is running: none of its handlers takes them. */
export interface Unrouted {
  /** The consumer's name. */
  readonly consumer: string;
  /** Empty: they were stored without one. */
  readonly source: string;
  /** Ready and scheduled ones, counted up to 1,001. */
  readonly messages: number;
}

/** A scan of a small table. A schedule counts as a worker. */
const takenSql = `
select w.queue as consumer, jsonb_agg(w.report)::text as takers
  from inbox.worker w
 where (w.source = '' and w.closed_at is null and w.lease_until > statement_timestamp() or ${isLiveSchedule("w")})
   and ($1::text is null or w.queue = $1::text)
 group by w.queue
 order by w.queue`;

/** By `waiting_source`. */
const countSql = `
select $1::text as consumer, $2::text as source, count(*)::int as messages
  from (select from inbox.waiting w
         where w.queue = $1::text and w.source = $2::text and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         limit 1001) w
having count(*) > 0`;

/** What the running workers of each queue take. A worker that reports no list takes all sources. */
export async function runningTakers(
  store: StoreCore,
  only?: string,
): Promise<ReadonlyMap<string, readonly Taker[]>> {
  const rows = await query<{ consumer: string; takers: string }>(store, takenSql, [only]);
  const takersIn = (text: string): readonly Taker[] =>
    (JSON.parse(text) as (Partial<Taker> | null)[]).map((report) => ({ owns: [], takes: "all", ...report }));
  return new Map(rows.map(({ consumer, takers }) => [consumer, takersIn(takers)]));
}

/** Lists the sources whose waiting messages no running handler takes, for all consumers or one. */
export async function listUnrouted(store: StoreCore, only?: string): Promise<readonly Unrouted[]> {
  const found: Unrouted[] = [];
  for (const [consumer, running] of await runningTakers(store, only)) {
    if (running.some(({ takes, leaves }) => takes === "all" && leaves === undefined)) continue;
    for (const source of await waitingSources(store, consumer))
      if (!running.some((taker) => isTakenBy(taker, source)))
        found.push(...(await queryByIndex<Unrouted>(store, countSql, [consumer, source])));
  }
  return found;
}

/** Whether a worker takes the messages of a source. */
export const isTakenBy = ({ takes, leaves = [] }: Taker, source: string): boolean =>
  takes === "all" ? !leaves.includes(source) : takes.includes(source);
