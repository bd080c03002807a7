import { ignore } from "../errors.ts";
import { ownQueue } from "../store/effects/producers.ts";
import { readBreakers } from "../store/queue/breakers.ts";
import type { DestinationWorker } from "./destination-worker.ts";
import { rowNames, type AskedLesson } from "./pause-memory.ts";
import type { AskedPause } from "./pause.ts";
import type { RelayContext } from "./relay-context.ts";

/** Times from two processes cannot be compared more exactly. */
const toleranceMs = 1_000;

/**
 * With many schemas, a pause that a destination asked for holds for all, and must end for all. The home schema may have no relay to hear an
 * operator. Returns a function to call regularly, which reads the database only during such a pause.
 */
export function watchLiftedPauses(
  { home, producer }: Pick<RelayContext, "home" | "producer">,
  asked: ReadonlyMap<string, AskedPause>,
  workers: () => readonly DestinationWorker[],
): () => void {
  /** When each pause was to end, at the last look. */
  const seen = new Map<string, number>();
  let looking: Promise<void> | undefined;

  async function isLifted(destination: string, pause: AskedPause): Promise<boolean> {
    const which = { withinMs: 0, names: [rowNames.asked] };
    const rows = await readBreakers(home, ownQueue(destination, producer), which);
    const row = rows.find(({ name }) => name === rowNames.asked);
    if (row === undefined || row.pausedForMs !== undefined) return false;
    // The row may be of an earlier pause, if this one is not saved yet.
    const { until } = JSON.parse(row.state) as AskedLesson;
    return performance.now() - row.ageMs + until >= pause.until - toleranceMs;
  }

  async function look(): Promise<void> {
    for (const [name, pause] of asked) {
      const hasEndedInOne = pause.until < (seen.get(name) ?? 0) && performance.now() < seen.get(name)!;
      if (hasEndedInOne || (performance.now() < pause.until && (await isLifted(name, pause))))
        for (const worker of workers()) if (worker.name === name) worker.skipPauses();
      seen.set(name, pause.until);
    }
  }

  // If the home schema is away, the next look tries again.
  return () =>
    void (looking ??= look()
      .catch(ignore)
      .finally(() => (looking = undefined)));
}
