import { setTimeout as pause } from "node:timers/promises";
import { ignore } from "../../errors.ts";
import type { TaskLease } from "../../store/retention/task-lease.ts";
import { deletePart, type CleanupJob } from "../../store/retention/delete-part.ts";
import { pagesPerStretch } from "../../store/retention/old-messages.ts";
import { isLocked } from "../../store/retention/rotate-ledger.ts";
import type { StoreCore } from "../../store/connection.ts";
import type { createEffort, Pace } from "./effort.ts";

const mostStretches = 32;
/** Then the part is left for the next run. */
const mostTries = 20;

export interface JobOptions {
  readonly lease: TaskLease;
  readonly pace: Pace;
  readonly effort: ReturnType<typeof createEffort>;
  readonly signal: AbortSignal | undefined;
  /** The process may end while this pauses. */
  readonly background: boolean;
  /** Called after each part. `undefined`: a row was locked, and nothing was deleted. */
  readonly onPart: (deleted: number | undefined) => void;
}

/** Deletes everything that a job finds, part by part, with a pause after each. `lost`: another worker has taken over. */
export async function runJob(
  store: StoreCore,
  job: CleanupJob,
  options: JobOptions,
): Promise<"done" | "stopped" | "lost"> {
  const { lease, pace, effort, signal, background, onPart } = options;
  let stretches = 1;
  for (const range of job.ranges) {
    for (let from = range.from, tries = 1; from < range.to;) {
      if (signal?.aborted === true) return "stopped";
      const part = { from, to: Math.min(range.to, from + stretches * pagesPerStretch) };
      const startedAt = performance.now();
      const deleted = await deletePart(store, lease, pace.lockTimeoutMs, (connection) =>
        job.delete(connection, part),
      ).catch((error: unknown) => {
        if (isLocked(error)) return undefined;
        throw error;
      });
      if (deleted === "lost") return "lost";
      const tookMs = Math.max(1, performance.now() - startedAt);
      onPart(deleted);
      effort.note(deleted === undefined);
      if (deleted === undefined && tries < mostTries) {
        tries++;
        stretches = Math.max(1, Math.floor(stretches / 2));
      } else {
        tries = 1;
        from = part.to;
        const factor = Math.min(2, pace.partMs / tookMs);
        stretches = Math.min(mostStretches, Math.max(1, Math.round(stretches * factor)));
      }
      const percent = effort.percent();
      const restMs = Math.min((tookMs * (100 - percent)) / percent, pace.leaseMs / 3);
      await pause(restMs, undefined, { ref: !background, ...(signal && { signal }) }).catch(ignore);
    }
  }
  return "done";
}
