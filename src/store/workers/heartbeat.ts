import { InboxError } from "../../errors.ts";
import { processName } from "../../util/process-name.ts";
import { showValue } from "../../util/show-value.ts";
import { textArray } from "../array.ts";
import { committed, query, type Connection, type StoreCore } from "../connection.ts";
import { byIndexMark } from "../drivers/kept-plans.ts";
import { version } from "../version.ts";

/** A scan of a small table. What died a week ago says nothing any more. */
const forgetOldSql = `
delete from inbox.worker
 where (source = '' or report -> 'backlog' is not null)
   and (closed_at < statement_timestamp() - interval '1 day' or lease_until < statement_timestamp() - interval '7 days')`;

/** By primary key. */
const renewSql = `
insert into inbox.worker as w (id, queue, lease_until, careful, release, failing, failures, failing_routes, process)
values ($1::text::uuid, $2::text, statement_timestamp() + $3::int * interval '1 millisecond', $4::boolean, $5::text, $6::boolean, $7::int,
        $8::text::text[], $9::text)
on conflict (id, queue, source) do update
   set lease_until = excluded.lease_until, careful = excluded.careful, closed_at = null, failing = excluded.failing, failures = excluded.failures,
       failing_routes = excluded.failing_routes`;

/** By `worker_open`: the last unclean deaths, for as long as their rows are kept. By `decision_unfinished` and `decision_retired`. */
const diedSql = `
select (extract(epoch from statement_timestamp()) * 1000)::float8 as now,
       (extract(epoch from max(lease_until)) * 1000)::float8 as "diedAt",
       (extract(epoch from max(lease_until) filter (where careful or suspects <> '{}')) * 1000)::float8 as "diedWithSuspectsAt",
       exists (select from inbox.decision where finished_at is null) as "hasDecisions",
       (select subject ->> 'successor' from inbox.decision where queue = $2::text and kind = 'retire' limit 1) as successor
  from inbox.worker
 where queue = $2::text and source = '' and closed_at is null and id <> $1::text::uuid
   and lease_until < statement_timestamp() and lease_until > statement_timestamp() - interval '7 days'${byIndexMark}`;

/** By primary key. */
const closeSql = `
update inbox.worker set closed_at = statement_timestamp() where id = $1::text::uuid`;

/** Deletes the rows of workers that ended long ago, in all queues. Call it before the first heartbeat. */
export async function forgetOldWorkers(store: StoreCore): Promise<void> {
  await query(store, forgetOldSql);
}

/** By `worker_open`. */
const leasedSql = `
select process from inbox.worker
 where queue = $1::text and source = '' and closed_at is null and lease_until >= statement_timestamp() and process is not null`;

/** The `processName` of each worker of a queue that still counts as alive. */
export const leasedProcesses = async (store: StoreCore, queue: string): Promise<readonly string[]> =>
  (await query<{ readonly process: string }>(store, leasedSql, [queue])).map((row) => row.process);

/** What a process learns when it renews its lease. */
export interface Heartbeat {
  /** The database's time, in milliseconds since 1970. */
  readonly now: number;
  /** When another worker of its queue last died without closing. `undefined` if none did. */
  readonly diedAt: number | undefined;
  /** The same for a worker that was running messages that yet another worker had in hand when it died. */
  readonly diedWithSuspectsAt: number | undefined;
  /** Whether a decision is not carried out yet: see `finishDecisions`. */
  readonly hasDecisions: boolean;
}

/** Whether a process finds its consumer failing, and how many failed attempts it has taken into account. */
export interface HealthNote {
  readonly failing: boolean;
  readonly failures: number;
  /** The routes that are failing, if the consumer is declared. */
  readonly routes?: readonly string[] | undefined;
}

/** What a worker says about itself. */
export interface OwnState {
  readonly workerId: string;
  readonly queue: string;
  readonly leaseMs: number;
  /** Whether it runs messages that another worker had in hand when it died. */
  readonly careful: boolean;
  readonly health?: HealthNote | undefined;
}

/** Runs `send` in a transaction, which other work may share, and commits without waiting for it. Resolves with its answer after the commit. */
export type InTransaction = <T>(send: (connection: Connection) => Promise<T>) => Promise<T>;

/** Renews the lease of a worker process. Rejects with `consumer-retired` if another consumer has taken over. */
export async function heartbeat(
  store: StoreCore,
  { workerId, queue, leaseMs, careful, health }: OwnState,
  inTransaction: InTransaction = (send) => committed(store, send),
): Promise<Heartbeat> {
  const note = [health?.failing, health?.failures, health?.routes && textArray(health.routes)];
  const [row] = await inTransaction((connection) => {
    void connection.rows(renewSql, [workerId, queue, leaseMs, careful, version, ...note, processName]);
    void connection.rows("set local enable_seqscan = off");
    return connection.rows<Heartbeat & { readonly successor?: string }>(diedSql, [workerId, queue]);
  });
  if (row!.successor === undefined) return row!;
  throw new InboxError(
    "consumer-retired",
    `The consumer ${showValue(queue)} is retired: ${showValue(row!.successor)} has taken over.`,
  );
}

/** A worker that was closed did not die. */
export async function closeWorker(store: StoreCore, workerId: string): Promise<void> {
  await query(store, closeSql, [workerId]);
}
