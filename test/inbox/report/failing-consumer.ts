// A consumer as a user would write it, with a mistake: no message is ever applied.
import { once } from "node:events";
import { Readable } from "node:stream";
import pg from "pg";
import { defineConsumer, formats, ndjson, subscribe, type MessageHandler } from "../../../src/index.ts";

const [url = "", schema = "", mistake] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString: url, options: `-c search_path=${schema}`, max: 6 });
const lines = Array.from({ length: 20 }, (_, i) =>
  JSON.stringify({ headers: { "message-id": `k-${i}` }, body: `{"amount":${i}}` }),
);
async function* feed(): AsyncGenerator<string> {
  for (const line of lines) yield `${line}\n`;
  // Every message is rejected at once, and the health must be seen before the run ends.
  if (mistake === "header") await once(process, "message");
}
const format = formats.header({
  idHeader: mistake === "header" ? "messageId" : "message-id",
  producer: "shop",
});
if (mistake === "listener")
  subscribe("outcome", ({ message }) => {
    throw new Error(`the listener fails for ${String(message?.id)}`);
  });
const handler: MessageHandler = async (_message, { tx }) => {
  await tx.query(mistake === "table" ? "update acount set balance = balance + 1" : "select 1");
};
const consumer = defineConsumer({
  name: "accounting",
  pool,
  schema,
  routes: { payments: { format, handler } },
});
const run = await consumer
  .route("payments")
  .run((route) => ndjson({ ...route, from: Readable.from(feed()) }));
const timer = setInterval(() => void run.health().then((health) => process.send?.(health)), 50);
process.once("message", () => void run.stop());
await run.finished;
clearInterval(timer);
await consumer.close();
await pool.end();
process.disconnect?.();
