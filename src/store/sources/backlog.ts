import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import { sourceKey, type SourceReader } from "./progress.ts";

/** A partition or a queue in which messages wait, and none was settled. */
export interface StandingPart {
  /** Empty for a source that has no parts. */
  readonly name: string;
  readonly messages: number;
  readonly forMs: number;
}

/** What one worker sees at the broker. */
export interface BacklogReport {
  readonly standing: readonly StandingPart[];
  /** Whether it has settled messages lately. */
  readonly isSettling: boolean;
  /** Whether the same delivery has been the oldest in its hand for too long. */
  readonly isHeldUp: boolean;
  /** Whether it has deliveries in hand, or has settled one within its `stalledAfterMs`. Missing if it cannot tell. */
  readonly isWorking?: boolean;
  /** The parts that have unsettled messages. */
  readonly waiting: readonly Pick<StandingPart, "name" | "messages">[];
}

/** What all workers of a source see together. */
export interface SourceBacklog {
  readonly consumer: string;
  readonly source: string;
  readonly standing: readonly StandingPart[];
  /** Whether a worker settles messages, and none is held up. */
  readonly drains: boolean;
  /** About how many messages are not settled. */
  readonly messages: number;
}

/**
 * A report has a row of its own. A row with the name of the source would hold up the deletion of ids, and a worker that is given no
 * partition must not do that.
 */
const rowOf = (source: string): string => `backlog of ${sourceKey(source)}`;

/** By primary key. Like a report of progress, it counts for four intervals. */
const reportSql = `
insert into inbox.worker as w (id, queue, source, lease_until, report)
values ($1::text::uuid, $2::text, $3::text, statement_timestamp() + $4::int * interval '4 milliseconds', $5::text::jsonb)
on conflict (id, queue, source) do update set lease_until = excluded.lease_until, report = excluded.report`;

const withdrawSql = `
delete from inbox.worker where id = $1::text::uuid and queue = $2::text and source = $3::text`;

/** Stores what a worker sees at the broker. `everyMs`: how often it reports. */
export async function reportBacklog(
  store: StoreCore,
  { consumer, source, workerId }: SourceReader,
  { everyMs, ...backlog }: BacklogReport & { readonly everyMs: number },
): Promise<void> {
  const report = JSON.stringify({ source: sourceKey(source), backlog });
  await query(store, reportSql, [workerId, consumer, rowOf(source), everyMs, report]);
}

/** The worker cannot tell any more what waits at the broker. */
export async function withdrawBacklog(
  store: StoreCore,
  { consumer, source, workerId }: SourceReader,
): Promise<void> {
  await query(store, withdrawSql, [workerId, consumer, rowOf(source)]);
}

/** By `worker_open`. */
const othersWorkSql = `
select 1 as found from inbox.worker w
 where w.queue = $2::text and w.source = $3::text and w.id <> $1::text::uuid
   and w.closed_at is null and w.lease_until > statement_timestamp()
   and coalesce(w.report -> 'backlog' ->> 'isWorking', w.report -> 'backlog' ->> 'isSettling') = 'true'
 limit 1`;

/** Whether another running worker has deliveries of the source in hand, or settles them. */
export const othersWork = async (
  store: StoreCore,
  { consumer, source, workerId }: SourceReader,
): Promise<boolean> => (await query(store, othersWorkSql, [workerId, consumer, rowOf(source)])).length > 0;

/** By `worker_open`. A running worker has a row for its progress, for its backlog, or both. */
const readersSql = `
select w.queue as consumer, coalesce(w.report ->> 'source', w.source) as source, max(w.report ->> 'backlog') as backlog
  from inbox.worker w
 where w.source <> '' and w.closed_at is null and w.lease_until > statement_timestamp()
   and ($1::text is null or w.queue = any ($1::text::text[]))
 group by 1, 2, w.id`;

interface Reader {
  readonly consumer: string;
  readonly source: string;
  readonly backlog: string | undefined;
}

/**
 * Judges sources from the broker's side. A part stands still only for as long as every running worker says so, because only the one that
 * reads it knows that it is busy. A source is left out while one of its workers cannot tell.
 *
 * In a queue, a worker that is held up needs no agreement. RabbitMQ and SQS do not show its messages to the other workers. NATS does,
 * but the others restart their count whenever they settle a message of their own.
 */
export async function listBacklogs(
  store: StoreCore,
  consumers?: readonly string[],
): Promise<readonly SourceBacklog[]> {
  const readers = await query<Reader>(store, readersSql, [consumers && textArray(consumers)]);
  const sources = Map.groupBy(readers, ({ consumer, source }) => JSON.stringify([consumer, source]));
  return [...sources.values()].flatMap((same) => {
    if (same.some(({ backlog }) => backlog === undefined)) return [];
    const { consumer, source } = same[0]!;
    const reports = same.map(({ backlog }) => JSON.parse(backlog!) as BacklogReport);
    const drains = reports.some((one) => one.isSettling) && !reports.some((one) => one.isHeldUp);
    return [{ consumer, source, standing: standingForAll(reports), drains, messages: countWaiting(reports) }];
  });
}

/**
 * Each worker counts the whole source. In a queue, it may not see what the others have in hand, so the largest count is the closest.
 * In a partition, the smallest is: only its reader knows what was settled since the last commit.
 */
function countWaiting(reports: readonly BacklogReport[]): number {
  let total = 0;
  for (const [name, views] of Map.groupBy(
    reports.flatMap(({ waiting }) => waiting),
    (part) => part.name,
  )) {
    const counts = views.map(({ messages }) => messages);
    if (name === "") total += Math.max(...counts);
    else if (views.length === reports.length) total += Math.min(...counts);
  }
  return total;
}

function standingForAll(reports: readonly BacklogReport[]): readonly StandingPart[] {
  const heldUp = reports.flatMap((one) =>
    one.isHeldUp ? one.standing.filter(({ name }) => name === "") : [],
  );
  if (heldUp.length > 0)
    return [heldUp.reduce((longest, one) => (one.forMs > longest.forMs ? one : longest))];
  const parts = Map.groupBy(
    reports.flatMap(({ standing }) => standing),
    ({ name }) => name,
  );
  return [...parts]
    .filter(([, views]) => views.length === reports.length)
    .map(([name, views]) => ({
      name,
      messages: Math.max(...views.map(({ messages }) => messages)),
      forMs: Math.min(...views.map(({ forMs }) => forMs)),
    }));
}
