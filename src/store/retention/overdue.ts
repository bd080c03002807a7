import { showDuration } from "../../util/duration.ts";
import type { RetentionRow } from "./list-retention.ts";

/** How often processes look for old ids, in milliseconds. */
export const cleanupEveryMs = 600_000;

/** Why nothing of a consumer is deleted now; `undefined`: it is. `unused`: no process has used the consumer for long. */
export type Obstacle = "no window" | "unused" | "source stalled" | "window not over";

export function obstacleOf({ windowMs, waitsFor, before }: RetentionRow): Obstacle | undefined {
  if (windowMs === undefined) return "no window";
  if (waitsFor[0] === "") return "unused";
  if (waitsFor.length > 0) return "source stalled";
  return before === undefined ? "window not over" : undefined;
}

/** The same for people. */
export function whyKept(row: RetentionRow): string | undefined {
  switch (obstacleOf(row)) {
    case "no window":
      return "kept forever";
    case "unused":
      return "no process uses it";
    case "source stalled":
      return `waits for ${row.waitsFor.join(", ")}`;
    case "window not over":
      return "none is old enough yet";
    case undefined:
      return undefined;
  }
}

/**
 * Whether ids that should be deleted are still there, longer than runs explain: three of them, and a twentieth of the window. What waits
 * for a source is not overdue.
 */
export const isOverdue = (row: RetentionRow, everyMs: number = cleanupEveryMs): boolean =>
  obstacleOf(row) === undefined && row.overdueMs > Math.max(3 * everyMs, row.windowMs! / 20);

/** One line for people. */
export const describeOverdue = ({ consumer, overdueMs }: RetentionRow): string =>
  `Cleanup is behind: the oldest ids of ${JSON.stringify(consumer)} should have been deleted ${showDuration(overdueMs)} ago. ` +
  "It now works up to half of the time. If that is not enough, delete whole generations: npx --no-install inbox retention clean --rotate";
