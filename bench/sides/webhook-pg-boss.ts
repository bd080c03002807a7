// The service on pg-boss: a webhook becomes a job with the event's id, whose transaction also creates the receipt's job.
import { drizzle } from "drizzle-orm/node-postgres";
import type pg from "pg";
import { loadPgBoss } from "../pg-boss-package.ts";
import { book, type Payment } from "./booking.ts";
import { countStatements, finished, job, poll, serve } from "./serve.ts";
import { listenForStripe } from "./stripe-server.ts";

const PgBoss = loadPgBoss();

// It gets two more connections than the other sides, since each of its ten workers holds one, and it does no maintenance.
const boss = new PgBoss({
  connectionString: job.databaseUrl,
  max: 12,
  idleTimeoutMillis: 0,
  supervise: false,
  schedule: false,
});
await boss.start();
countStatements(boss.getDb().pool);
await boss.createQueue("payments");
await boss.createQueue("receipts");

/** Workers would pause for at least half a second between jobs, so this program wakes them instead. */
const pollingIntervalSeconds = 30;

async function startWorker(): Promise<string> {
  const id: string = await boss.work(
    "payments",
    { transactional: true, pollingIntervalSeconds },
    async ([payment], tx) => {
      const client = { query: tx.executeSql.bind(tx) } as unknown as pg.PoolClient;
      await boss.send("receipts", await book(drizzle({ client }), payment!.data as Payment), { db: tx });
      boss.notifyWorker(id);
    },
  );
  return id;
}

const workers = await Promise.all([
  ...Array.from({ length: 10 }, startWorker),
  boss.work("receipts", { batchSize: 500, pollingIntervalSeconds }, async (jobs) => finished(jobs.length)),
]);

serve({
  port: await listenForStripe((payment) => boss.send("payments", payment, { id: payment.id })),
  work: () => poll(() => workers.forEach((id) => boss.notifyWorker(id))),
});
