// A process that applies 10 payments to each tenant, in an order of its own. With "hangs", one of the handlers never ends.
import pg from "pg";
import { defineConsumer, sql, type MessageHandler } from "../../../src/index.ts";
import { memoryBroker, payment } from "./support.ts";

const [url = "", count = "", hangs = ""] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString: url, pipeline: true, max: 4 });
pool.on("error", () => undefined);
const tenants = Array.from({ length: Number(count) }, (_, i) => String(i));
const payments = tenants
  .flatMap((tenant) => Array.from({ length: 10 }, (_, i) => payment(tenant, `p${i}`, `a${i}`)))
  .map((message) => ({ message, at: Math.random() }))
  .sort((a, b) => a.at - b.at)
  .map(({ message }) => message);

const pay: MessageHandler = async (message) => {
  if (hangs !== "" && message.id === "p7") {
    process.send?.("hangs");
    await new Promise(() => undefined);
  }
  const { account } = message.json() as { account: string };
  return sql`update account set balance = balance + 1 where id = ${account}`.expecting(1);
};
const consumer = defineConsumer({
  name: "accounting",
  pool,
  schema: ({ tenant }) => `tenant_${tenant}`,
  retry: { delayMs: 50 },
  workerLeaseMs: 1_000,
  routes: { events: { handler: pay } },
});
const broker = memoryBroker();
const run = await consumer.route("events").run(() => broker.source);
broker.send(payments);
broker.end();
const { outcomes } = await run.finished;
await consumer.close();
await pool.end();
if (outcomes.rejected > 0) throw new Error(`${outcomes.rejected} messages were rejected`);
process.disconnect?.();
