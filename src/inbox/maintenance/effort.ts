import { cleanupEveryMs } from "../../store/retention/overdue.ts";

/** How a cleanup shares the database with everyone else. Only tests need another pace. */
export interface Pace {
  /** How often old ids are looked for, by whichever process comes first. */
  readonly everyMs: number;
  /** How far the clocks of producers may be ahead of the database's. */
  readonly skewMs: number;
  /** How long after its last part another process takes over from one that died. */
  readonly leaseMs: number;
  /** How long a part should take. Parts grow and shrink to that. */
  readonly partMs: number;
  /** How long a part waits for a lock before it lets others go first. */
  readonly lockTimeoutMs: number;
  /** How much of the time is spent on parts. The rest is paused. */
  readonly busyPercent: number;
}

export const usualPace: Pace = {
  everyMs: cleanupEveryMs,
  skewMs: 3_600_000,
  leaseMs: 30_000,
  partMs: 50,
  lockTimeoutMs: 100,
  busyPercent: 10,
};

/** A cleanup that is behind works up to this much of the time. */
const mostBusyPercent = 50;

/**
 * How much of the time a run spends on parts: the usual share. While it is behind, it grows with each part that met no lock, and halves
 * with each one that did.
 */
export function createEffort(
  usualPercent: number,
  behind: boolean,
): { percent(): number; note(locked: boolean): void } {
  const most = behind ? Math.max(usualPercent, mostBusyPercent) : usualPercent;
  let percent = usualPercent;
  return {
    percent: () => percent,
    note(locked) {
      percent = locked ? Math.max(usualPercent, percent / 2) : Math.min(most, percent * 1.25);
    },
  };
}
