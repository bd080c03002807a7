import { hexArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";

/** By primary key. A relay has more rows with its id: one for each destination. */
const markSql = `
update inbox.worker set suspects = $2::text::uuid[], suspected = $4::int
 where id = $1::text::uuid and queue = $3::text and source = ''`;

/** A scan: the table has a row for each process, and is only asked about suspects. */
const othersSql = `
select replace(s.digest::text, '-', '') as digest,
       count(*) filter (where w.lease_until < statement_timestamp() and w.suspected = 1)::int as crashes,
       count(*) filter (where w.lease_until >= statement_timestamp())::int as running
  from inbox.worker w, unnest(w.suspects) as s (digest)
 where w.closed_at is null and w.id <> $1::text::uuid and w.suspects && $2::text::uuid[] and s.digest = any ($2::text::uuid[])
 group by s.digest`;

const clearSql = `
with own as (
  update inbox.worker set suspects = '{}' where id = $1::text::uuid and suspects <> '{}'
)
update inbox.worker set suspects = array(select unnest(suspects) except select unnest($2::text::uuid[]))
 where id <> $1::text::uuid and suspects && $2::text::uuid[]`;

export interface SuspectMark {
  readonly workerId: string;
  /** The queue that the worker registered for. */
  readonly queue: string;
  readonly digests: readonly string[];
  /** The size of their group, if some of it is done already. */
  readonly groupSize?: number;
}

/** What the marks of other workers say about a message. */
export interface SuspectHistory {
  readonly digest: string;
  /** How many workers died while they ran this message alone. */
  readonly crashes: number;
  /** How many workers run it now, as far as known. */
  readonly running: number;
}

export type SuspectHistories = ReadonlyMap<string, SuspectHistory>;

/** Reads what other workers have marked. Messages without a mark are left out. */
export async function findSuspects(
  store: StoreCore,
  workerId: string,
  digests: readonly string[],
): Promise<SuspectHistories> {
  const rows = await query<SuspectHistory>(store, othersSql, [workerId, hexArray(digests)]);
  return new Map(rows.map((row) => [row.digest, row]));
}

/** Commits the mark that this worker is about to run messages that may have killed another one. */
export async function markSuspects(
  store: StoreCore,
  { workerId, queue, digests, groupSize = digests.length }: SuspectMark,
): Promise<void> {
  await query(store, markSql, [workerId, hexArray(digests), queue, groupSize]);
}

/** Removes this worker's mark, and takes the settled messages out of everyone's. */
export async function clearSuspects(
  store: StoreCore,
  workerId: string,
  settled: readonly string[],
): Promise<void> {
  await query(store, clearSql, [workerId, hexArray(settled)]);
}
