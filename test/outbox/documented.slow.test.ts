import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { sent } from "../../src/relay.ts";
import { postgres } from "../../src/store/postgres.ts";
import { startRelay } from "../relay/support.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";

const [handler = "", placeOrder = "", mailRelay = "", relay = "", , pay = "", reminders = ""] =
  examplesOf("docs/outbox.md");

/** With the package's and the mail client's names leading to their sources here. */
const runnable = (example: string, rest: string): string => {
  const path = (name: string): string => JSON.stringify(join(import.meta.dirname, "../..", name));
  return (example + rest)
    .replaceAll('"transactional-inbox/relay"', path("src/relay.ts"))
    .replaceAll('"nodemailer"', path("test/support/nodemailer.ts"));
};

const stopWhenSent = `
  while ((await pool.query("select 1 from waiting where starts_with(queue, '>')")).rows.length > 0) {
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  await relay.stop();
  await pool.end();`;

test("the examples of docs/outbox.md send a mail for an order", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query("create table orders (id text primary key)");
  const order = `await placeOrder("o1", "ann@example.com"); await pool.end();`;
  await runExample(t, database, "outbox", runnable(placeOrder, order), {});
  const env = { SMTP_URL: "smtp://here" };
  assert.equal(
    await runExample(t, database, "outbox", runnable(mailRelay, stopWhenSent), env),
    "smtp://here: Your order o1, to ann@example.com\n",
  );
});

test("an example of docs/outbox.md reminds only of unpaid invoices, in whichever order the events come", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query("create table dunning (invoice text primary key, due timestamptz, paid boolean)");
  const events = `
    for (const [type, invoice, days] of [
      ["issued", "a", 1], ["extended", "a", 9], ["issued", "b", 1], ["paid", "b"],
      ["paid", "c"], ["issued", "c", 1], ["extended", "d", 9], ["issued", "d", 1], ["issued", "e", -3],
    ]) {
      const due = days && new Date(Date.now() + days * 86_400_000);
      await receive({ producer: "shop", id: type + invoice, type, payload: JSON.stringify({ invoice, due }) });
    }
    const { rows } = await pool.query(
      "select message_id || ' ' || coalesce(due_at > now() + interval '8 days', false) as line from waiting order by 1");
    console.log(rows.map(({ line }) => line).join());
    await pool.end();`;
  assert.equal(
    await runExample(t, database, "outbox", runnable(reminders, events), {}),
    "reminder/a true,reminder/d true,reminder/e false\n",
  );
});

test("the handler and the relay of docs/outbox.md bring a message to another inbox", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query("create table orders (id text primary key)");
  const twice = `
    const order = { producer: "shop", id: "o2", payload: "{}" };
    console.log((await receive(order)).outcome, (await receive(order)).outcome);
    await pool.end();`;
  assert.equal(await runExample(t, database, "outbox", runnable(handler, twice), {}), "applied duplicate\n");
  const own = runnable(relay, `${stopWhenSent} await ledgerPool.end();`).replace(
    "postgres(ledgerPool)",
    `postgres(ledgerPool, { schema: ${JSON.stringify(database.schema)} })`,
  );
  const env = { BILLING_URL: "http://127.0.0.1:1/", LEDGER_URL: database.url };
  await runExample(t, database, "outbox", own, env);
  const { rows } = await database.pool.query("select queue, message_key from waiting");
  assert.deepEqual(rows, [{ queue: "ledger", message_key: "o2" }]);
});

test("an example of docs/outbox.md answers a duplicate with what was sent", async (t) => {
  const database = await exampleDatabase(t);
  const store = postgres(database.pool, { schema: database.schema });
  await startRelay(t, { store }, { payments: () => sent("7 euros") });
  const untilPaid = `
    const order = { producer: "shop", id: "o3", payload: "{}" };
    console.log(await pay(order));
    let answer = await pay(order);
    while (answer === "not paid yet") answer = await pay(order);
    console.log(answer);
    await pool.end();`;
  assert.equal(
    await runExample(t, database, "outbox", runnable(pay, untilPaid), {}),
    "thank you\npaid: 7 euros\n",
  );
});
