// One of the services of the soak test: works until it is killed. SOAK_ROLES says what it does.
import { jetstream } from "@nats-io/jetstream";
import { connect, headers } from "@nats-io/transport-node";
import pg from "pg";
import { PermanentError, postgres, type MessageHandler } from "../../../src/index.ts";
import { createInboxWith } from "../../../src/inbox/create-inbox.ts";
import { limits } from "../../../src/inbox/limits.ts";
import { nats } from "../../../src/brokers/nats/nats.ts";
import { createRelay, natsDestination } from "../../../src/relay.ts";
import type { Payment } from "./books.ts";

const { SOAK_DATABASE, SOAK_NATS, SOAK_NAME, SOAK_ROLES = "" } = process.env;
const roles = SOAK_ROLES.split(",");
const pool = new pg.Pool({ connectionString: SOAK_DATABASE, application_name: SOAK_NAME, max: 8 });
pool.on("error", () => undefined);
const connection = await connect({
  servers: SOAK_NATS!,
  waitOnFirstConnect: true,
  maxReconnectAttempts: -1,
  reconnectTimeWait: 100,
});
const client = jetstream(connection);
const store = postgres(pool);
const options = { store, retention: "1h" };
// So that the broker can deliver the messages of a killed process again after two seconds.
const quick = { ...limits, extendEveryMs: 500 };

const pay: MessageHandler = async (message, { tx, outbox }) => {
  const { n, kind, account, amount, sentAt } = message.json() as Payment;
  if (kind === "wrong") throw new PermanentError("There is no such account.");
  if (kind === "flaky" && Math.random() < 0.3) throw new Error("This payment fails now and then.");
  await tx.query("insert into applied (n, sent_at) values ($1, $2)", [n, sentAt]);
  await tx.query("update account set balance = balance + $1 where id = $2", [amount, account]);
  if (n % 10 === 0) outbox.send({ destination: "receipts", payload: String(n) });
};

/** Runs a part for as long as the process lives. After an outage that a run does not survive, a supervisor would start it again. */
async function keepRunning(start: () => Promise<unknown>): Promise<void> {
  for (;;) {
    await start().catch((error: unknown) => process.send?.({ ended: String(error) }));
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}

if (roles.includes("consume")) {
  const inbox = createInboxWith(quick, { ...options, consumer: "accounting", retry: { delayMs: 100 } });
  const source = () =>
    nats({ jetstream: client, stream: "payments", consumer: "accounting", producer: "shop", key: "subject" });
  void keepRunning(() => inbox.run(source(), pay, { workerLeaseMs: 2_000, maxInHand: 20 }).finished);
}
if (roles.includes("relay")) {
  const receipts = natsDestination({ jetstream: client, headers, subject: "receipts" });
  const relay = createRelay({ store, destinations: { receipts }, workerLeaseMs: 2_000 });
  void keepRunning(async () => {
    await relay.start();
    await new Promise(() => undefined);
  });
}
if (roles.includes("archive")) {
  const inbox = createInboxWith(quick, { ...options, consumer: "archive" });
  const source = () =>
    nats({ jetstream: client, stream: "receipts", consumer: "archive", producer: "accounting" });
  const keep: MessageHandler = async (message, { tx }) => {
    await tx.query("insert into receipt (n) values ($1)", [message.text()]);
  };
  void keepRunning(() => inbox.run(source(), keep, { workerLeaseMs: 2_000, maxInHand: 20 }).finished);
}
process.on("disconnect", () => process.exit());
process.send?.({ ready: true });
