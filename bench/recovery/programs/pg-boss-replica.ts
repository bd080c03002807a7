// The same service on pg-boss: a queue that keeps each key's order, and a transactional worker for each lane.
import { loadPgBoss } from "../../pg-boss-package.ts";
import { lanesOf, poolSize, type Event } from "../job.ts";
import { doneNow, job, serve, work } from "./work.ts";

const queue = "events";
const PgBoss = loadPgBoss();

// Each worker holds a connection, so it gets two more than the inbox. It does no maintenance.
const boss = new PgBoss({
  connectionString: job.databaseUrl,
  max: poolSize + 2,
  supervise: false,
  schedule: false,
  useListenNotify: true,
});
await boss.start();
// The delay is in whole seconds, and doubles like the inbox's delay.
await boss.createQueue(queue, {
  policy: "key_strict_fifo",
  notify: true,
  retryLimit: 1_000,
  retryDelay: 1,
  retryBackoff: true,
  retryDelayMax: Math.ceil((job.retry?.maxDelayMs ?? 60_000) / 1_000),
});

/** A worker would pause for half a second after each job, so it wakes itself. */
async function startWorker(): Promise<void> {
  const options = { transactional: true, pollingIntervalSeconds: 0.5, notifyPollingIntervalSeconds: 0.5 };
  const id: string = await boss.work(queue, options, async ([taken], tx) => {
    boss.notifyWorker(id);
    const event = taken!.data as Event;
    await work(event);
    await tx.executeSql("insert into done values ($1, $2, $3, $4)", doneNow(event));
  });
}
await Promise.all(Array.from({ length: lanesOf("pg-boss") }, startWorker));

/** Jobs of one insert have the same time, and pg-boss then orders them by id. */
const jobOf = (event: Event): object => ({
  id: `00000000-0000-4000-8000-${String(event.n).padStart(12, "0")}`,
  singletonKey: event.key,
  data: event,
});

serve(undefined, async (request) => {
  if (request.kind === "store") await boss.insert(queue, request.events.map(jobOf));
  if (request.kind === "retry-now")
    await boss.getDb().pool.query("update pgboss.job set start_after = now() where state = 'retry'");
});
