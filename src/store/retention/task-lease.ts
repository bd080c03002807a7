import { query, type StoreCore } from "../connection.ts";
import { safeText } from "../safe-text.ts";

/** What is deleted when it is old: messages and effects, each by one worker at a time. */
export type CleanupTask = "messages" | "effects";

/** What one worker at a time does. `alerts`: tells someone about new problems. */
export type LeasedTask = CleanupTask | "alerts";

/** A worker's right to do a task. */
export interface TaskLease<Task extends LeasedTask = LeasedTask> {
  readonly task: Task;
  readonly token: string;
  /** How long it lasts after each part, in milliseconds. */
  readonly leaseMs: number;
  /** Whether no other run has finished today. */
  readonly firstToday: boolean;
}

/** The last run of a task, or the one in progress. Times are the database's. */
export interface CleanupRun {
  /** What it deletes. */
  readonly task: CleanupTask;
  /** The worker that is deleting now. */
  readonly workerId: string | undefined;
  /** When a run last started. */
  readonly startedAt: Date | undefined;
  /** When a run last came to its end. */
  readonly finishedAt: Date | undefined;
  /** How many rows that run has deleted. */
  readonly deleted: number;
  /** Why it last failed, if it did. */
  readonly lastError: string | undefined;
}

/** One row by primary key. A row that another worker is writing is skipped, so that no one waits. */
const takeSql = `
update inbox.housekeeping h
   set worker_id = $2::text::uuid, lease_token = h.lease_token + 1, started_at = statement_timestamp(), deleted = 0,
       last_error = null, leased_until = statement_timestamp() + $3::int * interval '1 millisecond'
  from (select f.task, coalesce(f.finished_at < date_trunc('day', statement_timestamp()), true) as first_today
          from inbox.housekeeping f
         where f.task = $1::text and f.leased_until < statement_timestamp()
           and (f.finished_at is null or f.finished_at <= statement_timestamp() - $4::float8 * interval '1 millisecond')
           for update skip locked) free
 where h.task = free.task
returning h.lease_token::text as token, free.first_today as "firstToday"`;

/** By primary key. */
const giveSql = (more: string): string => `
update inbox.housekeeping
   set leased_until = '-infinity', worker_id = null, last_error = $3::text${more}
 where task = $1::text and lease_token = $2::text::bigint`;

const giveUpSql = giveSql("");
const finishSql = giveSql(", finished_at = statement_timestamp()");

const listSql = `
select h.task, case when h.leased_until >= statement_timestamp() then h.worker_id::text end as "workerId",
       h.started_at as "startedAt", h.finished_at as "finishedAt", h.deleted::float8 as deleted, h.last_error as "lastError"
  from inbox.housekeeping h
 where h.task <> 'alerts'
 order by h.task desc`;

/** Takes the lease of a task, unless another worker has it or a run finished less than `notWithinMs` ago. */
export async function takeTask<Task extends LeasedTask>(
  store: StoreCore,
  task: Task,
  workerId: string,
  { leaseMs, notWithinMs }: { readonly leaseMs: number; readonly notWithinMs: number },
): Promise<TaskLease<Task> | undefined> {
  const values = [task, workerId, leaseMs, notWithinMs];
  const [row] = await query<Pick<TaskLease, "token" | "firstToday">>(store, takeSql, values);
  return row && { task, leaseMs, ...row };
}

/** Gives the lease back. `finished`: the task is done. */
export async function giveTask(
  store: StoreCore,
  { task, token }: TaskLease,
  { finished, error }: { readonly finished: boolean; readonly error?: string | undefined },
): Promise<void> {
  await query(store, finished ? finishSql : giveUpSql, [task, token, error && safeText(error, 4_096)]);
}

/** The last run of each task. */
export const listCleanups = (store: StoreCore): Promise<readonly CleanupRun[]> =>
  query<CleanupRun>(store, listSql);
