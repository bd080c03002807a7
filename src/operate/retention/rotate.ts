import { randomUUID } from "node:crypto";
import { InboxError } from "../../errors.ts";
import { listReplays } from "../../store/replay/runs.ts";
import { listRetention, type RetentionRow } from "../../store/retention/list-retention.ts";
import { consumersWithoutWindow, rotateLedger } from "../../store/retention/rotate-ledger.ts";
import type { Store } from "../../store/store.ts";
import { obstacleOf } from "../../store/retention/overdue.ts";
import { usualPace, type Pace } from "../../inbox/maintenance/effort.ts";
import { runCleanup } from "../../inbox/maintenance/run-cleanup.ts";

/** What a rotation did, or what it waits for. */
export interface Rotated {
  /**
   * `rotated`: a new generation is open. `too young`: the previous one is not older than the longest window yet. `waits`: a source makes no
   * progress, or none is known. `busy`: claims were in the way, so try again soon.
   */
  readonly ended: "rotated" | "too young" | "waits" | "busy";
  /** The longest window. */
  readonly windowMs: number;
  /** Sources without progress, and consumers without a source. */
  readonly waitsFor: readonly string[];
}

// Longer than the server's deadlock_timeout, after which it ends a vacuum that is in the way. New claims wait as long.
const lockTimeoutMs = 1_500;

/**
 * Closes the current generation of the ledger and deletes the previous one, if every window and every source allows it. A generation
 * holds the ids of all consumers, so it throws `window-too-short` if one of them has no window. Needs the owner of the tables.
 */
export async function rotate(store: Store, pace: Pace = usualPace): Promise<Rotated> {
  const all = await listRetention(store);
  refuseEndless(all, await consumersWithoutWindow(store));
  const windowMs = Math.max(...all.map((row) => row.windowMs ?? 0));
  const rows: RetentionRow[] = [];
  for (const row of all) if (!(await isFinishedCorrection(store, row))) rows.push(row);
  const held = rows.filter((row) => obstacleOf(row) !== undefined);
  const waitsFor = new Set(
    held.flatMap((row) => (row.waitsFor.filter(Boolean).length > 0 ? row.waitsFor : [row.consumer])),
  );
  // The first rotation deletes nothing, so it never waits. After that, nothing goes while a source makes no progress.
  const notAfter =
    held.length > 0 || rows.length === 0
      ? new Date(0)
      : new Date(Math.min(...rows.map((row) => row.before!.getTime())));
  const skewMs = Math.min(pace.skewMs, Math.floor(windowMs / 2));
  const ended = await rotateLedger(store, { windowMs, skewMs, notAfter, lockTimeoutMs });
  if (ended === "window too short")
    throw new InboxError("window-too-short", "A window was made longer in the meantime. Try again.");
  if (ended === "rotated") {
    // Deletes what belonged to the deleted generation. If it fails, the next run does it.
    const run = { workerId: randomUUID(), pace, notWithinMs: 0, signal: undefined, onStart: () => undefined };
    await runCleanup(store, "messages", run);
  }
  return {
    ended: ended === "too young" && held.length > 0 ? "waits" : ended,
    windowMs,
    waitsFor: [...waitsFor],
  };
}

/** Nothing uses such a name again, so its clock stands. What it has applied is remembered outside the ledger. */
async function isFinishedCorrection(store: Store, { consumer }: RetentionRow): Promise<boolean> {
  const [last] = await listReplays(store, { consumer, limit: 1 });
  return last?.policy === "compensate" && last.ended === "done";
}

function refuseEndless(rows: readonly RetentionRow[], withoutWindow: readonly string[]): void {
  const endless = [
    ...rows.filter(({ windowMs }) => windowMs === undefined).map(({ consumer }) => consumer),
    ...withoutWindow,
  ];
  if (endless.length === 0 && rows.length > 0) return;
  const names = endless.map((one) => JSON.stringify(one)).join(", ");
  const fault = endless.length === 0 ? "No consumer has a window" : `${names} has no window`;
  throw new InboxError(
    "window-too-short",
    `A generation is deleted with the ids of all consumers. ${fault}. Run: inbox retention set`,
  );
}
