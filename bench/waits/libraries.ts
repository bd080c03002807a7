import { randomUUID } from "node:crypto";
import pg from "pg";
import type { Effect } from "../../src/relay.ts";
import { loadPgBoss } from "../pg-boss-package.ts";
import { lanesOf, poolSize } from "../recovery/job.ts";
import type { Library } from "../turns/library.ts";
import type { Job, Task } from "./job.ts";

/** Stores tasks in one transaction. */
export type StoreTasks = (tasks: readonly Task[]) => Promise<unknown>;

type RunTask = (task: Task) => Promise<void>;

/** Starts a consumer with the defaults, which has either a route or a destination. */
export async function startInbox({ library, databaseUrl, way }: Job, run: RunTask): Promise<StoreTasks> {
  const { defineConsumer, migrate, sent } = (await import(library!)) as Library;
  const pool = new pg.Pool({ connectionString: databaseUrl, max: poolSize });
  await migrate(pool);
  const ignore = (): void => undefined;
  const logger = { debug: ignore, info: ignore, warn: ignore, error: console.error };
  const common = { name: "shop", pool, logger };

  const inTransaction = async (work: (tx: pg.PoolClient) => Promise<unknown>): Promise<void> => {
    const tx = await pool.connect();
    await tx.query("begin");
    await work(tx);
    await tx.query("commit");
    tx.release();
  };

  if (way === "relay") {
    const deliver = (effect: Effect) => run(effect.json() as Task).then(() => sent());
    const sender = defineConsumer({ ...common, destinations: { tasks: { deliver } } });
    await sender.start({ port: false, signals: false });
    const effectOf = (json: Task) =>
      ({ destination: "tasks", id: randomUUID(), key: json.key, json }) as const;
    return (tasks) => inTransaction((tx) => sender.outbox.sendAll(tx, tasks.map(effectOf)));
  }
  const consumer = defineConsumer({
    ...common,
    routes: { tasks: { handler: (message) => run(message.json() as Task) } },
  });
  await consumer.start({ port: false, signals: false });
  const route = consumer.route("tasks");
  return (tasks) =>
    inTransaction(async (tx) => {
      for (const json of tasks)
        await route.acceptInTransaction(tx, { producer: "shop", id: randomUUID(), key: json.key, json });
    });
}

/** Starts a queue that keeps each key's order, with a worker for each of the inbox's lanes or calls. */
export async function startPgBoss({ databaseUrl, way }: Job, run: RunTask): Promise<StoreTasks> {
  const PgBoss = loadPgBoss();
  const boss = new PgBoss({
    connectionString: databaseUrl,
    max: poolSize + 2,
    supervise: false,
    schedule: false,
    useListenNotify: true,
  });
  await boss.start();
  await boss.createQueue("tasks", { policy: "key_strict_fifo", notify: true });
  const shortestPolls = { pollingIntervalSeconds: 0.5, notifyPollingIntervalSeconds: 0.5 };
  for (let left = lanesOf(way === "relay" ? "relay" : "accept"); left > 0; left--) {
    const worker: string = await boss.work("tasks", shortestPolls, async ([taken]) => {
      // A worker would pause for half a second after each job, so it wakes itself.
      boss.notifyWorker(worker);
      await run(taken!.data as Task);
    });
  }
  const jobOf = (data: Task): object => ({ singletonKey: data.key, data });
  return (tasks) => boss.insert("tasks", tasks.map(jobOf));
}
