import { randomUUID } from "node:crypto";
import { showValue } from "../../util/show-value.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import type { RetentionRow } from "../../store/retention/list-retention.ts";
import { describeOverdue, isOverdue } from "../../store/retention/overdue.ts";
import { usualPace, type Pace } from "./effort.ts";
import { runCleanup, type Cleaned } from "./run-cleanup.ts";
import { printedCommand } from "../../message/printed-command.ts";

export interface CleanupOptions {
  readonly store: StoreCore;
  readonly log: Log;
  /** The process may end while a run pauses. Default false. */
  readonly background?: boolean | undefined;
}

/** What this process does about old ids. */
export interface CleanupHealth {
  /**
   * `idle`: it has not deleted any yet, or another process does it. `ok`. `behind`: ids that should be deleted are still there.
   * `failed`: its last run failed, and will be tried again.
   */
  readonly status: "idle" | "ok" | "behind" | "failed";
  /** How many old ids and effects it has deleted. */
  readonly deleted: number;
}

/** Deletes ids and effects that are older than their window, in any number of processes: one works at a time. */
export interface Cleanup {
  /**
   * Cleans once: messages first, then effects. Does nothing if another process is doing it, or has done it within `notWithinMs`
   * milliseconds. Default 0.
   */
  once(options?: {
    readonly signal?: AbortSignal | undefined;
    readonly notWithinMs?: number;
  }): Promise<readonly Cleaned[]>;
  /** Does not ask the database. */
  health(): CleanupHealth;
}

export function createCleanup({ store, log, background }: CleanupOptions, pace: Pace = usualPace): Cleanup {
  const workerId = randomUUID();
  const gone = new Set<string>();
  let status: CleanupHealth["status"] = "idle";
  let deleted = 0;
  let behind = false;

  function onStart(rows: readonly RetentionRow[]): void {
    const [worst] = rows
      .filter((row) => isOverdue(row, pace.everyMs))
      .sort((a, b) => b.overdueMs - a.overdueMs);
    if (worst !== undefined && !behind) log.warn(describeOverdue(worst));
    if (worst === undefined && behind) log.warn("Cleanup has caught up.");
    behind = worst !== undefined;
    status = behind ? "behind" : "ok";
    for (const { consumer, windowMs, gone: sources } of rows)
      if (windowMs !== undefined) for (const source of sources) tellGone(consumer, source);
  }

  function tellGone(consumer: string, source: string): void {
    const command = printedCommand(store.schema, "retention retire", { "--": source, consumer });
    if (gone.has(command)) return;
    gone.add(command);
    log.warn(
      `No ids of ${showValue(consumer)} are deleted, because it has not read ${showValue(source)} for over a day. ` +
        `If it never will again, run: ${command}`,
    );
  }

  async function clean(notWithinMs: number, signal: AbortSignal | undefined): Promise<readonly Cleaned[]> {
    const all: Cleaned[] = [];
    for (const task of ["messages", "effects"] as const) {
      const run = { workerId, pace, notWithinMs, signal, background, onStart };
      const cleaned = await runCleanup(store, task, run);
      all.push(cleaned);
      deleted += cleaned.deleted;
      // Another process does it, or has done it since this one failed.
      const elsewhere = cleaned.ended === "busy" || (cleaned.ended === "not due" && status === "failed");
      if (task === "messages" && elsewhere) status = "idle";
    }
    return all;
  }

  return {
    once: ({ signal, notWithinMs = 0 } = {}) =>
      clean(notWithinMs, signal).catch((error: unknown) => {
        status = "failed";
        throw error;
      }),
    health: () => ({ status, deleted }),
  };
}
