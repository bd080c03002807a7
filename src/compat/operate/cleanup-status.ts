import { retentionStatus } from "../../operate/retention/retention-status.ts";
import { query } from "../../store/connection.ts";
import type { RetentionRow } from "../../store/retention/list-retention.ts";
import { isOverdue, obstacleOf } from "../../store/retention/overdue.ts";
import type { CleanupRun } from "../../store/retention/task-lease.ts";
import type { SourceRow } from "../../store/sources/list-sources.ts";
import type { Store } from "../../store/store.ts";

/** @deprecated Use `windows` of `admin.retention`. */
export interface ConsumerRetention extends RetentionRow {
  readonly forgottenTo: Date | undefined;
  readonly sources: number;
}

/** @deprecated Use `overdueMs` of a window. */
export interface CleanupBacklog {
  readonly behind: boolean;
  readonly behindMs: number;
  readonly oldest: Date | undefined;
  /** Not measured any more. */
  readonly neededPerSecond: number | undefined;
  readonly donePerSecond: number | undefined;
}

const states = { progressing: "caught-up", stalled: "standing", starting: "never" } as const;

/** @deprecated Use `admin.retention`. */
export interface CleanupStatus {
  readonly consumers: readonly ConsumerRetention[];
  readonly sources: readonly (Omit<SourceRow, "state"> & {
    readonly state: (typeof states)[SourceRow["state"]];
    readonly stoodMs: number;
  })[];
  readonly cleanup: CleanupRun & { readonly identities: number; readonly leasedUntil: Date | undefined };
  readonly backlog: CleanupBacklog;
}

const leaseSql =
  "select h.leased_until as until from inbox.housekeeping h where h.task = 'messages' and h.leased_until > now()";

/** Reads the status in the words of the first release. */
export async function cleanupStatus(store: Store, everyMs?: number): Promise<CleanupStatus> {
  const { windows, sources, cleanups } = await retentionStatus(store);
  const run = cleanups.find(({ task }) => task === "messages")!;
  const [lease] = await query<{ until: Date }>(store, leaseSql);
  const [worst] = windows
    .filter((row) => obstacleOf(row) === undefined && row.overdueMs > 0)
    .sort((a, b) => b.overdueMs - a.overdueMs);
  const tookMs = Number(run.finishedAt) - Number(run.startedAt);
  return {
    consumers: windows.map((row) => ({
      ...row,
      forgottenTo: row.deletedTo,
      sources: sources.filter(({ consumer }) => consumer === row.consumer).length,
    })),
    sources: sources
      .filter(({ source }) => source !== "")
      .map((row) => ({ ...row, state: states[row.state], stoodMs: row.stoppedMs })),
    cleanup: { ...run, identities: run.deleted, leasedUntil: lease?.until },
    backlog: {
      behind: windows.some((row) => isOverdue(row, everyMs)),
      behindMs: worst?.overdueMs ?? 0,
      oldest: worst && new Date(worst.before!.getTime() - worst.overdueMs),
      neededPerSecond: undefined,
      donePerSecond: tookMs > 0 ? (1_000 * run.deleted) / tookMs : undefined,
    },
  };
}
