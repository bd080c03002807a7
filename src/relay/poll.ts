import { ownQueue } from "../store/effects/producers.ts";
import { onRequest } from "../store/effects/requests.ts";
import { withWork, withWorkIn } from "../store/queue/with-work.ts";
import type { DestinationWorker } from "./destination-worker.ts";
import type { RelayContext } from "./relay-context.ts";

/** Looks are slow if so many in a row take the server this long. So a distant server, a busy process or one late answer is no reason. */
const slow = { looks: 8, ms: 5, msForEachQueue: 0.5 };
const awayPollMs = 500;

/**
 * Asks for all idle destinations at once whether they have effects to send, and wakes those that do. Returns a function that
 * stops. Works through any pooler, unlike notifications.
 */
export function pollForWork(
  { store, producer, watch, limits, pace }: RelayContext,
  workers: readonly DestinationWorker[],
): () => void {
  let stopped = false;
  let slowLooks = 0;
  let slowUntil = 0;

  async function look(startedAt: number): Promise<void> {
    const idle = workers.filter((worker) => !worker.searches);
    if (idle.length === 0 && !pace.hasRiders) return;
    const queues = idle.map(({ name }) => ownQueue(name, producer));
    const fromMarks = startedAt < slowUntil;
    const { queues: found, ms } = await (pace.hasRiders
      ? pace.carry((connection) => withWorkIn(connection, queues, fromMarks))
      : withWork(store, queues, fromMarks));
    // An old snapshot may keep settled effects in the indexes. Then it is faster to start from the marks.
    if (!fromMarks) {
      slowLooks = ms > slow.ms + queues.length * slow.msForEachQueue ? slowLooks + 1 : 0;
      if (slowLooks >= slow.looks) slowUntil = performance.now() + 60_000;
    }
    watch.works();
    for (const worker of idle) if (found.includes(ownQueue(worker.name, producer))) worker.wake();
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
    void pace.rest(startedAt, watch.away ? awayPollMs : pauseMs).then(repeat);
  }

  const byName = new Map(workers.map((worker) => [worker.name, worker]));
  const stopListening = onRequest((schema, destination, committed) => {
    if (schema === store.schema && byName.get(destination)?.offer(committed) === false) pace.stir();
  });
  void repeat();
  return () => {
    stopped = true;
    stopListening();
    pace.stop();
  };
}
