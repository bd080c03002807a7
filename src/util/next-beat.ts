const phases = new Map<string, number>();
/** Its multiples spread evenly between 0 and 1, however many there are. */
const goldenRatio = 0.618;

/**
 * Returns the next beat of a consumer on the clock of `performance.now()`, after a poll that began at `lastAt`. Its polls with the same
 * interval then wake the process only once. Other consumers have other beats, so that they do not all take a connection at one moment.
 */
export function nextBeat(consumer: string, lastAt: number, everyMs: number): number {
  const offsetMs = everyMs * phases.getOrInsertComputed(consumer, () => (phases.size * goldenRatio) % 1);
  // A timer may fire a moment early, which must not count as the time before a beat.
  const beats = Math.floor((lastAt - offsetMs + Math.min(5, everyMs / 2)) / everyMs);
  return (beats + 1) * everyMs + offsetMs;
}
