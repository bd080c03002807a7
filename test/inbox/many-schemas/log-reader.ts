// A process that reads a log of numbered messages from an offset, and records the order in which they are applied. If `step` is not 0, it
// kills itself that many packets after the first message reached its handler.
import { Socket } from "node:net";
import pg from "pg";
import { defineConsumer, sql, type MessageHandler } from "../../../src/index.ts";
import { memoryBroker, payment } from "./support.ts";

const [url = "", from = "", to = "", step = ""] = process.argv.slice(2);
let offset = Number(from);
let left = Infinity;
const { write } = Socket.prototype;
Socket.prototype.write = function (this: Socket, ...args: unknown[]) {
  if (--left === 0) process.kill(process.pid, "SIGKILL");
  return Reflect.apply(write, this, args) as boolean;
};

const pool = new pg.Pool({ connectionString: url, pipeline: true, max: 8 });
pool.on("error", () => undefined);
const handler: MessageHandler = (message) => {
  if (left === Infinity && step !== "0") left = Number(step);
  return sql`insert into arrival (number) values (${Number(message.id)})`;
};
const consumer = defineConsumer({
  name: "accounting",
  pool,
  schema: ({ tenant }) => `tenant_${tenant}`,
  retry: { delayMs: 50 },
  workerLeaseMs: 1_000,
  routes: { events: { handler, transactions: "auto" } },
});
const broker = memoryBroker();
const settled = new Set<number>();
const run = await consumer.route("events").run(() => ({
  ...broker.source,
  async settle(settlements) {
    await broker.source.settle(settlements);
    for (const [{ received }, { kind }] of settlements)
      if (kind === "ack" && "id" in received) settled.add(Number(received.id));
    while (settled.has(offset)) offset++;
    process.send?.(offset);
  },
}));
broker.send(
  Array.from({ length: Number(to) - offset }, (_, i) =>
    payment("a", String(offset + i), `a${(offset + i) % 4}`),
  ),
);
await run.finished;
