import { loadPeer } from "./packages.ts";
import { storedFirst } from "./stored-first.ts";

interface Job {
  readonly id: string;
  readonly data: { readonly account: number };
}

interface Transaction {
  executeSql(text: string, values: readonly unknown[]): Promise<unknown>;
}

interface Boss {
  on(event: "error", listener: (error: Error) => void): void;
  start(): Promise<unknown>;
  stop(options: object): Promise<void>;
  notifyWorker(id: string): void;
  createQueue(name: string, options: object): Promise<void>;
  insert(name: string, jobs: readonly object[]): Promise<unknown>;
  work(
    name: string,
    options: object,
    handler: (jobs: readonly Job[], tx: Transaction) => Promise<void>,
  ): Promise<string>;
}

const queue = "payments";
const inBatches = { batchSize: 200, workers: 8, most: Infinity };
/** It stores jobs much faster than it handles them one by one. */
const oneByOne = { batchSize: 1, workers: 10, most: 4_000 };

/**
 * pg-boss with transactional workers. What makes it fastest here: jobs inserted by the hundred, many workers at
 * once, no pause while there is work, no maintenance. Each batch is sorted by account, or batches would deadlock.
 */
const pgBoss = (
  name: string,
  { batchSize, workers, most }: typeof inBatches,
  handle: (jobs: readonly Job[], tx: Transaction) => Promise<void>,
) =>
  storedFirst({
    name,
    atOnce: 500,
    most,
    async open({ url, schema }) {
      const { PgBoss } = loadPeer("pg-boss") as { PgBoss: new (options: object) => Boss };
      const boss = new PgBoss({
        connectionString: `${url}?options=-c%20search_path%3D${schema}`,
        schema,
        max: 12,
        supervise: false,
        schedule: false,
      });
      boss.on("error", (error) => {
        throw error;
      });
      await boss.start();
      await boss.createQueue(queue, { retryLimit: 5 });
      let handled = 0;
      async function startWorker(): Promise<void> {
        const options = {
          transactional: true,
          batchSize,
          pollingIntervalSeconds: 0.5,
          burstWhenBatchFull: true,
        };
        const id = await boss.work(queue, options, async (jobs, tx) => {
          await handle(
            [...jobs].sort((a, b) => a.data.account - b.data.account),
            tx,
          );
          handled += jobs.length;
          // burstWhenBatchFull does not apply to batches of one, so the worker would pause after each job.
          if (batchSize === 1) boss.notifyWorker(id);
        });
      }
      return {
        store: (payments) =>
          boss.insert(
            queue,
            payments.map(({ id, payload }) => ({ id, data: JSON.parse(payload.toString()) as object })),
          ),
        work: () => Promise.all(Array.from({ length: workers }, startWorker)),
        handled: () => handled,
        close: () => boss.stop({ graceful: false, wait: false }),
      };
    },
  });

async function creditEach(jobs: readonly Job[], tx: Transaction): Promise<void> {
  for (const { data } of jobs)
    await tx.executeSql("update account set balance = balance + $1 where id = $2", [1, data.account]);
}

export const pgBossOwn = pgBoss("pg-boss, own", oneByOne, creditEach);
export const pgBossShared = pgBoss("pg-boss, shared", inBatches, creditEach);

export const pgBossByBatch = pgBoss("pg-boss, batch", inBatches, async (jobs, tx) => {
  await tx.executeSql(
    `update account set balance = balance + d.delta
       from (select id, count(*) as delta from unnest($1::int[]) as id group by id order by id) as d
      where account.id = d.id`,
    [jobs.map(({ data }) => data.account)],
  );
});
