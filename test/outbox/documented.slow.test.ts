import assert from "node:assert/strict";
import { test } from "node:test";
import { exampleDatabase, examplesOf, inlineCodeOf, runExample } from "../support/run-example.ts";

const [shop = ""] = examplesOf("docs/outbox.md");
const [placeOrder = ""] = examplesOf("docs/advanced/effects.md");
const ledger = examplesOf("docs/advanced/destinations.md").find((text) => text.includes("inboxDestination"))!;

const pay = `
  import { effectIdOf, effectResults } from "transactional-inbox";
  async function pay(shop, message) {
    if ((await shop.route("orders").process(message)).outcome !== "duplicate") return "thank you";
    const [destination, producer, tenant] = ["payments", shop.name, message.tenant];
    const id = ${inlineCodeOf("docs/advanced/effects.md", "effectIdOf(")};
    const [payment] = await ${inlineCodeOf("docs/advanced/effects.md", "effectResults(")};
    return payment?.outcome === "sent" ? "paid: " + payment.result : "not paid yet";
  }`;

const sendDue = `await shop.runDue({ timeLimitMs: 50_000 });`;

test("the consumer of docs/outbox.md sends one mail for an order, from its handler or from outside", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query("create table orders (id text primary key)");
  const order = `await placeOrder("o1", "ann@example.com"); await pool.end();`;
  await runExample(t, database, "outbox", placeOrder + order, {});
  const twice = `
    ${sendDue}
    const order = { producer: "web", id: "o2", json: { order: "o2", to: "bob@example.com" } };
    for (const copy of [order, order]) console.log((await shop.route("orders").process(copy)).outcome);
    ${sendDue}
    await shop.close();`;
  const output = await runExample(t, database, "outbox", shop + twice, { SMTP_URL: "smtp://here" });
  assert.deepEqual(output.trim().split("\n"), [
    "smtp://here: Your order o1, to ann@example.com",
    "applied",
    "duplicate",
    "smtp://here: Your order o2, to bob@example.com",
  ]);
});

/** A consumer whose handler requests one effect for each order. */
const sending = (name: string, destination: string): string => `
  import { Pool } from "pg";
  import { defineConsumer, sent } from "transactional-inbox";
  const shop = defineConsumer({
    name: "shop",
    pool: (url) => new Pool({ connectionString: url }),
    routes: { orders: { handler: ({ id, bytes }, { outbox }) => void outbox.send({ destination: "${name}", key: id, payload: bytes }) } },
    destinations: { ${name}: ${destination} },
  });
  const order = { producer: "web", id: "o3", payload: "{}" };`;

test("a destination of docs/advanced/destinations.md brings a message to another inbox", async (t) => {
  const database = await exampleDatabase(t);
  const rest = `await shop.route("orders").process(order); ${sendDue} await shop.close();`;
  await runExample(t, database, "outbox", ledger + sending("ledger", "ledger") + rest, {
    LEDGER_URL: database.url,
  });
  const { rows } = await database.pool.query("select queue, message_key from waiting");
  assert.deepEqual(rows, [{ queue: "ledger", message_key: "o3" }]);
});

test("an example of docs/advanced/effects.md answers a duplicate with what was sent", async (t) => {
  const rest = `
    console.log(await pay(shop, order));
    console.log(await pay(shop, order));
    ${sendDue}
    console.log(await pay(shop, order));
    await shop.close();`;
  const program = pay + sending("payments", '() => sent("7 euros")') + rest;
  assert.equal(
    await runExample(t, await exampleDatabase(t), "outbox", program, {}),
    "thank you\nnot paid yet\npaid: 7 euros\n",
  );
});
