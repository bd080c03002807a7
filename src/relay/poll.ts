import { withWork } from "../store/queue/with-work.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import type { DestinationWorker } from "./destination-worker.ts";
import type { RelayContext } from "./relay-context.ts";

const slowMs = 5;
const awayPollMs = 500;

/**
 * Asks for all idle destinations at once whether they have effects to send, and wakes those that do. Returns a function that
 * stops. Works through any pooler, unlike notifications.
 */
export function pollForWork(
  { store, watch, limits }: RelayContext,
  workers: readonly DestinationWorker[],
): () => void {
  let stopped = false;
  let timer: NodeJS.Timeout | undefined;
  let slowUntil = 0;

  async function look(): Promise<void> {
    const idle = workers.filter((worker) => worker.idle);
    if (idle.length > 0) {
      const startedAt = performance.now();
      const queues = idle.map(({ name }) => destinationQueue(name));
      const found = new Set(await withWork(store, queues, startedAt < slowUntil));
      const now = performance.now();
      // An old snapshot may keep settled effects in the indexes. Then it is faster to start from the marks.
      if (now - startedAt > slowMs) slowUntil = now + 60_000;
      watch.works();
      for (const worker of idle) if (found.has(destinationQueue(worker.name))) worker.wake();
    }
  }

  async function repeat(): Promise<void> {
    let pauseMs = limits.pollMs;
    await look().catch((error: unknown) => {
      watch.failed(error);
      pauseMs = awayPollMs;
    });
    if (!stopped) timer = setTimeout(() => void repeat(), watch.away ? awayPollMs : pauseMs);
  }

  void repeat();
  return () => {
    stopped = true;
    clearTimeout(timer);
  };
}
