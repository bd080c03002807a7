import { hexArray } from "../array.ts";
import { queryCommitted, type StoreCore } from "../connection.ts";
import type { SuspectMark } from "./suspects.ts";

/** Writes by primary key, and reads by `worker_open`. */
const noteSql = `
with own as (
  update inbox.worker set running = $3::text::uuid[] where id = $1::text::uuid and queue = $2::text and source = ''
)
select replace(r.digest::text, '-', '') as digest, count(*)::int as workers,
       count(*) filter (where w.lease_until < statement_timestamp())::int as dead
  from inbox.worker w, unnest(w.running) as r (digest)
 where w.queue = $2::text and w.closed_at is null and w.id <> $1::text::uuid and r.digest in (select unnest($4::text::uuid[]))
 group by r.digest`;

/** The other workers that have noted a message as running, and have not stopped. */
export interface RunningElsewhere {
  readonly digest: string;
  readonly workers: number;
  /** How many of them have let their lease run out. */
  readonly dead: number;
}

/** Commits which redelivered messages a worker is running. Resolves with those of `asked` that other workers have noted too. */
export const noteRunning = (
  store: StoreCore,
  { workerId, queue, digests }: SuspectMark,
  asked: readonly string[],
): Promise<readonly RunningElsewhere[]> =>
  queryCommitted(store, noteSql, [workerId, queue, hexArray(digests), hexArray(asked)]);
