// A declared route whose worker applies stored messages without a key.
import { randomUUID } from "node:crypto";
import type { Message, MessageHandler } from "../../src/index.ts";
import { credit } from "./credit.ts";
import { finished, job, migratedLibrary, poll, pool, serve } from "./serve.ts";

const { defineConsumer, sql } = await migratedLibrary();

const accountOf = (message: Message): number => (message.json() as { account: number }).account;

const handler: MessageHandler = job.shared
  ? (message) => sql`update account set balance = balance + 1 where id = ${accountOf(message)}`
  : (message, { tx }) => credit(tx, accountOf(message));

const consumer = defineConsumer({
  name: "books",
  pool,
  routes: { payments: { handler, keyless: job.keyless, transactions: job.shared ? "auto" : "own" } },
});
await consumer.start({ port: false, signals: false });
const route = consumer.route("payments");

serve({
  async work(accounts) {
    // Calls that overlap are stored together, which takes a small part of the turn.
    await Promise.all(
      accounts.map((account) => route.accept({ producer: "shop", id: randomUUID(), json: { account } })),
    );
    await poll(async () => {
      const { rowCount } = await pool.query("select from inbox.waiting limit 1");
      if (rowCount === 0) finished(accounts.length);
    });
  },
});
