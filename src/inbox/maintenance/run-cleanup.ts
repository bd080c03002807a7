import { errorToStore } from "../../message/error-text.ts";
import { besidePool, type StoreCore } from "../../store/connection.ts";
import { oldHistory } from "../../store/history/old-history.ts";
import { scrubHistory } from "../../store/history/scrub-history.ts";
import {
  giveTask,
  listCleanups,
  takeTask,
  type TaskLease,
  type CleanupTask,
} from "../../store/retention/task-lease.ts";
import type { CleanupJob } from "../../store/retention/delete-part.ts";
import { leftovers } from "../../store/retention/leftovers.ts";
import { listRetention, type RetentionRow } from "../../store/retention/list-retention.ts";
import { moveHorizons } from "../../store/retention/move-horizons.ts";
import { oldEffects } from "../../store/retention/old-effects.ts";
import { oldMessages } from "../../store/retention/old-messages.ts";
import { isOverdue } from "../../store/retention/overdue.ts";
import { createEffort, type Pace } from "./effort.ts";
import { runJob } from "./run-job.ts";

/** What a run of the cleanup did. */
export interface Cleaned {
  readonly task: CleanupTask;
  /**
   * `done`: everything that was old enough is deleted. `busy`: another process is deleting. `not due`: the last run was not long ago.
   * `lost`: another process took over, because this one was silent for too long. `stopped`: by the signal.
   */
  readonly ended: "done" | "busy" | "not due" | "lost" | "stopped";
  /** Messages, or effects. */
  readonly deleted: number;
  readonly parts: number;
  /** Parts that met a locked row, and were tried again. */
  readonly locked: number;
  readonly durationMs: number;
}

export interface CleanupRunOptions {
  readonly workerId: string;
  readonly pace: Pace;
  /** Does nothing if a run finished less than this ago, in milliseconds. */
  readonly notWithinMs: number;
  readonly signal: AbortSignal | undefined;
  /** The process may end while this pauses. Default false. */
  readonly background?: boolean | undefined;
  /** Gets what applies to each consumer, before any message is deleted. */
  readonly onStart: (rows: readonly RetentionRow[]) => void;
}

/**
 * Deletes messages or effects that are older than their window. Horizons move first, and each part is a transaction, so a crash loses
 * nothing: the next run does the rest.
 */
export async function runCleanup(
  store: StoreCore,
  task: CleanupTask,
  options: CleanupRunOptions,
): Promise<Cleaned> {
  const { workerId, pace, notWithinMs, signal, background = false } = options;
  const startedAt = performance.now();
  const counts = { deleted: 0, parts: 0, locked: 0 };
  const ending = (ended: Cleaned["ended"]): Cleaned => {
    return { task, ended, ...counts, durationMs: performance.now() - startedAt };
  };
  const lease = await takeTask(store, task, workerId, { leaseMs: pace.leaseMs, notWithinMs });
  if (lease === undefined) {
    const run = (await listCleanups(store)).find((one) => one.task === task);
    return ending(run?.workerId === undefined && notWithinMs > 0 ? "not due" : "busy");
  }
  let ended: Cleaned["ended"] = "done";
  let error: string | undefined;
  const own = besidePool(store);
  try {
    const behind = task === "messages" && (await prepare(store, options));
    const effort = createEffort(pace.busyPercent, behind);
    const onPart = (deleted: number | undefined): void => {
      if (deleted === undefined) counts.locked++;
      else counts.parts++;
      counts.deleted += deleted ?? 0;
    };
    for (const job of await jobsOf(store, lease)) {
      ended = await runJob(own.store, job, { lease, pace, effort, signal, background, onPart });
      if (ended !== "done") break;
    }
    return ending(ended);
  } catch (thrown) {
    error = errorToStore(thrown);
    throw thrown;
  } finally {
    own.close();
    const finished = ended === "done" && error === undefined;
    await giveTask(store, lease, { finished, error }).catch(() => undefined);
  }
}

/** Moves horizons to where windows and sources allow, and resolves with whether the cleanup is behind. */
async function prepare(store: StoreCore, { pace, onStart }: CleanupRunOptions): Promise<boolean> {
  const rows = await listRetention(store);
  onStart(rows);
  const cuts = rows.flatMap(({ consumer, producer, before, waitsFor }) =>
    before === undefined || waitsFor.length > 0 ? [] : [{ consumer, producer, before }],
  );
  await moveHorizons(store, cuts, pace.skewMs);
  return rows.some((row) => isOverdue(row, pace.everyMs));
}

async function jobsOf(store: StoreCore, { task, firstToday }: TaskLease): Promise<readonly CleanupJob[]> {
  if (task === "effects") return [...(await oldEffects(store)), ...(await scrubHistory(store))];
  const jobs = [await oldMessages(store), ...(await oldHistory(store))];
  return firstToday ? [...jobs, ...(await leftovers(store))] : jobs;
}
