// One of the services of the soak test: works until it is killed. SOAK_ROLES says what it does.
import { jetstream } from "@nats-io/jetstream";
import { connect, headers } from "@nats-io/transport-node";
import pg from "pg";
import { defineConsumer, formats, PermanentError } from "../../../src/index.ts";
import type { Consumer, MessageHandler, RouteDefinition } from "../../../src/index.ts";
import { nats } from "../../../src/nats.ts";
import { natsDestination } from "../../../src/relay.ts";
import { tuning } from "../../../src/util/tuning.ts";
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
// The broker can then deliver the messages of a killed process again after two seconds.
const options = { retention: "1h", ...({ [tuning]: { extendEveryMs: 500 } } as object) };
const retry = { delayMs: 100 };
const workerLeaseMs = 2_000;
const maxInHand = 20;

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

async function serve(consumer: Pick<Consumer, "start">): Promise<void> {
  const { finished } = await consumer.start({ port: false, signals: false });
  await finished;
}

const payments: RouteDefinition<unknown, undefined, { receipts: unknown }> = {
  format: formats.nats({ producer: "shop" }),
  source: (route) =>
    nats({ ...route, jetstream: client, stream: "payments", consumer: "accounting", key: "subject" }),
  handler: pay,
  maxInHand,
};
const destinations = {
  receipts: { via: () => natsDestination({ jetstream: client, headers, subject: "receipts" }) },
};
const accounting = { ...options, name: "accounting", pool, retry, workerLeaseMs, destinations };

if (roles.includes("accounting"))
  void keepRunning(() => serve(defineConsumer({ ...accounting, routes: { payments } })));
if (roles.includes("consume")) {
  const route = defineConsumer({ ...accounting, routes: { payments } }).route("payments");
  void keepRunning(async () => (await route.run(payments.source!)).finished);
}
if (roles.includes("relay")) void keepRunning(() => serve(defineConsumer(accounting)));
if (roles.includes("archive")) {
  const receipts: RouteDefinition = {
    format: formats.nats({ producer: "accounting" }),
    keyless: "parallel",
    source: (route) => nats({ ...route, jetstream: client, stream: "receipts", consumer: "archive" }),
    async handler(message, { tx }) {
      await tx.query("insert into receipt (n) values ($1)", [message.text()]);
    },
    maxInHand,
  };
  const routes = { receipts };
  void keepRunning(() => serve(defineConsumer({ ...options, name: "archive", pool, workerLeaseMs, routes })));
}
process.on("disconnect", () => process.exit());
process.send?.({ ready: true });
