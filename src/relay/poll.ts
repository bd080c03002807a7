import { onRequest } from "../store/effects/requests.ts";
import { withWork, withWorkIn } from "../store/queue/with-work.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import type { DestinationWorker } from "./destination-worker.ts";
import type { RelayContext } from "./relay-context.ts";

/** A look is slow if it takes more than this share of the time between two looks. */
const slowShare = 0.2;
const awayPollMs = 500;

/**
 * Asks for all idle destinations at once whether they have effects to send, and wakes those that do. Returns a function that
 * stops. Works through any pooler, unlike notifications.
 */
export function pollForWork(
  { store, watch, limits, pace }: RelayContext,
  workers: readonly DestinationWorker[],
): () => void {
  let stopped = false;
  let timer: NodeJS.Timeout | undefined;
  const busy = { slowMs: 5, slowUntil: 0 };
  const quiet = { slowMs: slowShare * limits.quietPollMs, slowUntil: 0 };

  async function look(startedAt: number): Promise<void> {
    const idle = workers.filter((worker) => worker.idle);
    if (idle.length === 0 && !pace.hasRiders) return;
    const queues = idle.map(({ name }) => destinationQueue(name));
    const speed = pace.isQuiet ? quiet : busy;
    const fromMarks = startedAt < speed.slowUntil;
    const found = await (pace.hasRiders
      ? pace.carry((connection) => withWorkIn(connection, queues, fromMarks))
      : withWork(store, queues, fromMarks));
    const now = performance.now();
    // An old snapshot may keep settled effects in the indexes. Then it is faster to start from the marks.
    if (now - startedAt > speed.slowMs) speed.slowUntil = now + 60_000;
    watch.works();
    for (const worker of idle) if (found.includes(destinationQueue(worker.name))) worker.wake();
  }

  async function repeat(): Promise<void> {
    if (stopped) return;
    const startedAt = performance.now();
    let pauseMs = limits.pollMs;
    await look(startedAt).catch((error: unknown) => {
      watch.failed(error);
      pauseMs = awayPollMs;
    });
    if (stopped) return;
    timer = setTimeout(() => void pace.rest(startedAt).then(repeat), watch.away ? awayPollMs : pauseMs);
  }

  const names = new Set(workers.map(({ name }) => name));
  const stopListening = onRequest((schema, destination) => {
    if (schema === store.schema && names.has(destination)) pace.stir();
  });
  void repeat();
  return () => {
    stopped = true;
    clearTimeout(timer);
    stopListening();
    pace.stop();
  };
}
