import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { loadPgBoss } from "../pg-boss-package.ts";
import { book, type Payment, type Receipt } from "../sides/booking.ts";
import { eventOf, paymentIn, secret, signatureOf } from "../sides/stripe-event.ts";
import type { Library } from "../turns/library.ts";
import type { Job } from "./job.ts";

/** Gives a payment to a service. */
export type Pay = (payment: Payment) => Promise<unknown>;

type OnReceipt = (receipt: Receipt) => void;

/** A connection that closed would take its CPU time with it. */
const keepConnections = { idleTimeoutMillis: 0 };

/** Starts a consumer with the defaults. It has a route for webhooks and one for stored messages, and uses one of them. */
export async function startInbox({ library, databaseUrl, way }: Job, onReceipt: OnReceipt): Promise<Pay> {
  const { defineConsumer, migrate, sent, stripe } = (await import(library!)) as Library;
  const pool = new pg.Pool({ connectionString: databaseUrl, ...keepConnections });
  await migrate(pool);
  const ignore = (): void => undefined;
  const consumer = defineConsumer({
    name: "billing",
    pool,
    orm: () => drizzle(pool),
    logger: { debug: ignore, info: ignore, warn: ignore, error: console.error },
    routes: {
      webhook: {
        webhook: stripe({ secret }),
        async handler(message, { db, outbox }) {
          outbox.send({ destination: "receipts", json: await book(db, paymentIn(message.json())) });
        },
      },
      stored: {
        async handler(message, { db, outbox }) {
          outbox.send({ destination: "receipts", json: await book(db, message.json() as Payment) });
        },
      },
    },
    destinations: {
      receipts(effect) {
        onReceipt(effect.json() as Receipt);
        return sent();
      },
    },
  });
  const service = await consumer.start({ port: false, signals: false });
  if (way === "webhook") return (payment) => service.fetch(requestOf(payment));
  return (json) =>
    consumer.route("stored").accept({ producer: "shop", id: json.id, key: String(json.account), json });
}

function requestOf(payment: Payment): Request {
  const [time, body] = [String(Math.floor(Date.now() / 1_000)), eventOf(payment)];
  const headers = { "stripe-signature": `t=${time},v1=${signatureOf(time, body).toString("hex")}` };
  return new Request("http://127.0.0.1/webhooks/webhook", { method: "POST", body, headers });
}

/** Starts pg-boss with its usual polls and maintenance. Its worker for payments is woken for each one, and receipts go in batches. */
export async function startPgBoss({ databaseUrl }: Job, onReceipt: OnReceipt): Promise<Pay> {
  const PgBoss = loadPgBoss();
  const boss = new PgBoss({ connectionString: databaseUrl, ...keepConnections });
  await boss.start();
  await boss.createQueue("payments");
  await boss.createQueue("receipts");
  let waiting = 0;
  const worker: string = await boss.work("payments", { transactional: true }, async ([job], tx) => {
    const client = { query: tx.executeSql.bind(tx) } as unknown as pg.PoolClient;
    await boss.send("receipts", await book(drizzle({ client }), job!.data as Payment), { db: tx });
    if (--waiting > 0) boss.notifyWorker(worker);
  });
  await boss.work("receipts", { batchSize: 500 }, (jobs) => {
    for (const { data } of jobs) onReceipt(data as Receipt);
    return Promise.resolve();
  });
  return async (payment) => {
    await boss.send("payments", payment, { id: payment.id });
    waiting++;
    boss.notifyWorker(worker);
  };
}
