// A declared route whose source is a list in memory.
import { randomUUID } from "node:crypto";
import type { Delivery, Message, MessageHandler } from "../../src/index.ts";
import { openBacklog } from "./backlog-source.ts";
import { credit } from "./credit.ts";
import { job, migratedLibrary, pool, serve } from "./serve.ts";

const library = await migratedLibrary();
const { defineConsumer, receiveMessage, sql } = library;

const accountOf = (message: Message): number => (message.json() as { account: number }).account;

const handler: MessageHandler = job.shared
  ? (message) => sql`update account set balance = balance + 1 where id = ${accountOf(message)}`
  : (message, { tx }) => credit(tx, accountOf(message));

let version = 0;
const protect =
  job.protect === "versions"
    ? library.versions({ entity: ({ key }) => key, version: () => ++version })
    : job.protect && library[job.protect]();

const consumer = defineConsumer({
  name: "books",
  pool,
  routes: { payments: { handler, protect, transactions: job.shared ? "auto" : "own" } },
});

const intake = await openBacklog((source) => consumer.route("payments").run(() => source));

/** Returns a function that gives the position of a partition's next record. */
async function takePartition(part: string): Promise<() => NonNullable<Delivery["position"]>> {
  const ask = { cluster: undefined, incarnation: "bench", begin: undefined, accept: [], part };
  const taken = await intake.takeCursor!(`backlog/${part}`, ask);
  if (taken.kind !== "taken") throw new Error("The partition is not new.");
  const { log, epoch } = taken.position;
  let next = 0n;
  return () => {
    const offset = next++;
    return { log, epoch, record: { offset, previous: offset === 0n ? undefined : offset - 1n } };
  };
}

const partitions =
  job.protect === "offsets" ? await Promise.all(["0", "1", "2", "3"].map(takePartition)) : undefined;

function deliveryOf(account: number): Delivery {
  const payload = JSON.stringify({ account });
  const received = receiveMessage({ producer: "shop", id: randomUUID(), key: String(account), payload });
  if (partitions === undefined) return { received, redelivered: false };
  return { received, redelivered: false, position: partitions[account % partitions.length]!() };
}

serve({
  async work(accounts) {
    for (let at = 0; at < accounts.length; at += 100)
      await intake.deliver(accounts.slice(at, at + 100).map(deliveryOf));
  },
});
