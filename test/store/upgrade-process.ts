// A service that migrates when it starts, as one release of this package does it. Then it applies messages and sends their effects until it
// is told to stop. A test builds it with several releases.
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { brokerSource } from "../../examples/demo/broker-source.ts";
import {
  defineConsumer,
  migrate,
  PermanentError,
  receiveMessage,
  sent,
  type MessageHandler,
  type InboxError,
} from "../../src/index.ts";
import { ping } from "../../src/store/ping.ts";
import type { Body } from "./upgrade-load/messages.ts";

/** What the process reports when it starts. */
export type Told =
  { readonly migrated: readonly string[] } | { readonly refused: string; readonly text: string };

const { url, schema } = JSON.parse(process.argv[2]!) as { url: string; schema: string };
const pool = new pg.Pool({ connectionString: url, options: `-c search_path=${schema},public`, max: 10 });
pool.on("error", () => undefined);

const source = brokerSource((body) => {
  const { id, key } = JSON.parse(body) as Body;
  return receiveMessage({ producer: "shop", id, key, payload: body });
});
const handler: MessageHandler = async (message, { tx, outbox }) => {
  const { kind, account, amount } = message.json() as Body;
  await sleep(300);
  if (kind === "permanent") throw new PermanentError("This message is wrong.");
  if (kind === "flaky" && Math.random() < 0.3) throw new Error("This message fails now and then.");
  outbox.send({ id: `thanks/${message.id}`, destination: "mail", payload: "thank you" });
  const values = [message.id, message.text(), amount];
  await tx.query("insert into applied (message_id, payload, amount) values ($1, $2, $3)", values);
  await tx.query("update account set balance = balance + $2 where id = $1", [account, amount]);
};
const consumer = defineConsumer({
  name: "accounting",
  pool,
  schema,
  retry: { delayMs: 20 },
  routes: { payments: { source: () => source, handler } },
  destinations: {
    mail: { deliver: ({ id }) => pool.query("insert into mail (id) values ($1)", [id]).then(() => sent()) },
  },
});

try {
  const { applied } = await migrate(pool, { schema });
  await ping(await consumer.store());
  process.send!({ migrated: applied } satisfies Told);
} catch (error) {
  const { code, message } = error as InboxError;
  process.send!({ refused: code, text: message } satisfies Told, () => process.exit(1));
}
const starting = consumer.start({ port: false, signals: false });
process.once("SIGTERM", () => void starting.then((service) => service.stop()));
await (
  await starting
).finished;
await pool.end();
