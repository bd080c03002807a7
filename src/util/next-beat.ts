/**
 * Returns the next multiple of `everyMs` on the clock of `performance.now()`, after a poll that began at `lastAt`. Polls with the same
 * interval then wake the process only once. A timer may fire a moment early, which must not count as the time before a beat.
 */
export const nextBeat = (lastAt: number, everyMs: number): number =>
  (Math.floor((lastAt + Math.min(5, everyMs / 2)) / everyMs) + 1) * everyMs;
