import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect, nanos } from "@nats-io/transport-node";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { migrate } from "../../../src/index.ts";
import { driverFor } from "../../../src/store/drivers/detect.ts";
import { migrateSchema } from "../../../src/store/schema/install.ts";
import { thisRelease } from "../../../src/store/schema/release.ts";
import { laterRelease } from "../../store/later-release.ts";
import { startNats } from "../../support/services/nats.ts";
import { startReplicas } from "../../support/replicas.ts";
import { accounts, type Payment } from "./books.ts";

const keepMessagesMs = 30 * 60_000;

export type Stage = Awaited<ReturnType<typeof openStage>>;

/** A database with a synchronous standby, and a broker with two streams: payments for the consumer, receipts from the relay. */
export async function openStage() {
  const replicas = await startReplicas("synchronous");
  const broker = await startNats();
  const pool = new pg.Pool({ connectionString: replicas.url, max: 4 });
  pool.on("error", () => undefined);
  const connection = await connect({
    servers: broker.facts.url,
    maxReconnectAttempts: -1,
    reconnectTimeWait: 100,
  });
  const manager = await jetstreamManager(connection);
  const client = jetstream(connection);

  async function close(): Promise<void> {
    await connection.close();
    await broker.remove();
    await pool.end().catch(() => undefined);
    await replicas.stop();
  }

  async function addStream(name: string, subject: string, consumer: string): Promise<void> {
    await manager.streams.add({
      name,
      subjects: [subject],
      // Not a work queue: with one, deliveries can stall after NATS 2.9 is killed, while it logs "deleted message". The cause is unconfirmed.
      retention: "limits",
      max_age: nanos(keepMessagesMs),
      duplicate_window: nanos(100),
    });
    await manager.consumers.add(name, {
      durable_name: consumer,
      ack_policy: "explicit",
      ack_wait: nanos(2_000),
      max_ack_pending: 10_000,
    });
  }

  try {
    await createTables(pool);
    await addStream("payments", "payments.>", "accounting");
    await addStream("receipts", "receipts", "archive");
  } catch (error) {
    await close();
    throw error;
  }
  return {
    replicas,
    broker,
    pool,
    environment: { SOAK_DATABASE: replicas.url, SOAK_NATS: broker.facts.url },
    /** Tries until the broker has the payment, or the stage is closed. The broker may have it twice then. */
    async publish(payment: Payment): Promise<void> {
      const [subject, body] = [`payments.${payment.account}`, JSON.stringify(payment)];
      const send = (): Promise<boolean> =>
        client.publish(subject, body, { msgID: String(payment.n) }).then(
          () => true,
          () => false,
        );
      while (!(await send()) && !connection.isClosed()) await sleep(200);
    },
    /** How many payments the broker has not delivered yet. */
    lag: async () => (await manager.consumers.info("payments", "accounting")).num_pending,
    close,
  };
}

async function createTables(pool: pg.Pool): Promise<void> {
  await migrate(pool);
  // No unique keys: an effect that is there twice is to be seen.
  await pool.query(`
    create table applied (seq bigserial, n int not null, sent_at bigint not null, at timestamptz not null default clock_timestamp());
    create table receipt (seq bigserial, n int not null);
    create table account (id int primary key, balance bigint not null default 0);
    insert into account (id) select generate_series(1, ${accounts})`);
}

/** Migrates as a later release does, with one more upgrade. Meanwhile services of this release work, and start again. */
export async function upgrade(pool: pg.Pool, number: number): Promise<void> {
  const name = `soak_${number}`;
  const installed = await pool.query<{ max: number }>("select max(version) from inbox.migration");
  const statements = ["message", "message_closed"].map(
    (table) => `alter table inbox.${table} add column if not exists ${name} int`,
  );
  const base = { ...thisRelease(), schemaVersion: installed.rows[0]!.max };
  await migrateSchema(driverFor(pool), {}, laterRelease({ [name]: statements }, base));
}
