// A measured process, which plays one scenario. The benchmark kills it when it has answered.
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { Job, Scenario, Task, Waits } from "./job.ts";
import { startInbox, startPgBoss } from "./libraries.ts";

const job = JSON.parse(process.argv[2]!) as Job;
const changes = new EventEmitter();
const begunKeys = new Set<string>();
/** By key, so that an order that runs twice counts once. */
const ordersDoneAt = new Map<string, number>();

async function run({ key, waitMs, isOrder }: Task): Promise<void> {
  begunKeys.add(key);
  changes.emit("change");
  await sleep(waitMs);
  if (isOrder && !ordersDoneAt.has(key)) ordersDoneAt.set(key, performance.now());
  changes.emit("change");
}

process.on("disconnect", () => process.exit(1));
const store = await (job.library === undefined ? startPgBoss : startInbox)(job, run);
process.send!({});
const [{ ahead, orders }] = (await once(process, "message")) as [Scenario];

await store(ahead);
while (!ahead.every(({ key }) => begunKeys.has(key))) await once(changes, "change");
await store(orders);
const storedAt = performance.now();
while (ordersDoneAt.size < orders.length) await once(changes, "change");
process.send!([...ordersDoneAt.values()].map((at) => at - storedAt) satisfies Waits);
