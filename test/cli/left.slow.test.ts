import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type TestContext } from "node:test";
import { PermanentError, sent, type MessageHandler } from "../../src/index.ts";
import { order, releases } from "../history/using.ts";
import { project } from "./project.ts";

const format = 'format: formats.json({ producer: "shop", idPath: "/id" })';
const lineOf = (id: string): string => `${JSON.stringify({ id })}\n`;
const once = { timeLimitMs: 15_000 };

async function shop(t: TestContext) {
  const place = await releases(t);
  const tools = project(t, place.url);
  const declare = (name: string, routes = `orders: { ${format}, handler() {} }`): string =>
    tools.module(name, `defineConsumer({ name: "shop", pool, routes: { ${routes} } })`);
  return { ...place, ...tools, declare };
}

test("a filter with an unknown name ends with 3 wherever other items are, unless doubts are allowed", async (t) => {
  const { open, inbox, declare, admin } = await shop(t);
  const handler: MessageHandler = ({ id }, { outbox }) => {
    if (id === "bad") throw new PermanentError("no account");
    for (const delayMs of [0, 3_600_000])
      outbox.send({ destination: "email", type: "reminder", json: {}, delayMs });
  };
  const destinations = { email: { history: "30d", deliver: async () => sent() } };
  const consumer = open({ orders: { history: "30d", handler } }, { destinations });
  await consumer.runDue(once);
  await consumer.route("orders").process(order("good"));
  await consumer.route("orders").process(order("bad", { key: "other" }));
  await consumer.runDue(once);
  const changes = [
    "cancel --destination email --at-most 9 --why x",
    "history resend --destination email --at-most 9 --why x",
    "waiting --give-up --at-most 9 --why x",
    "waiting --retry-now",
    "quarantine retry --expected 0 --why x",
    "quarantine discard --dry-run",
    `quarantine list --bodies --module ${declare("shop")}`,
  ];
  const lists = ["waiting", "history list", "quarantine list", "quarantine list --groups"];
  for (const line of [...changes, ...lists]) {
    for (const flag of ["--type", "--tenant"])
      assert.match(await inbox(3, `${line} ${flag} unheard`), /"unheard" is known here.*--allow-doubts/s);
    await inbox(lists.includes(line) ? 0 : 3, `${line} --key unheard`);
  }
  for (const line of [...changes, ...lists]) await inbox(0, `${line} --type unheard --allow-doubts`);
  for (const line of [changes[0], changes[2], "waiting"]) await inbox(0, `${line} --type paid`);
  assert.equal(await admin.countWaiting({ destination: "email" }), 1);
});

test("a second cancellation of a key ends with 0, although other effects wait", async (t) => {
  const { open, inbox } = await shop(t);
  const handler: MessageHandler = ({ id }, { outbox }) =>
    void outbox.send({ destination: "email", key: id, json: {} });
  const consumer = open(
    { orders: { handler } },
    { destinations: { email: { deliver: () => assert.fail() } } },
  );
  for (const id of ["ann", "bob"]) await consumer.route("orders").process(order(id));
  for (const _ of [1, 2]) await inbox(0, "cancel --destination email --key ann --at-most 1 --why x");
});

for (const history of [undefined, "30d"])
  test(`an erasure by key ends with ${history ? 0 : 3} if a destination ${history ? "with" : "without"} a history has answered`, async (t) => {
    const { open, inbox, pool } = await shop(t);
    const handler: MessageHandler = (_, { outbox }) =>
      void outbox.send({ destination: "email", id: "receipt", key: "customer/7", json: {} });
    const email = { history, deliver: async () => sent({ accepted: "jane@example.com" }) };
    const consumer = open({ orders: { history: "30d", handler } }, { destinations: { email } });
    await consumer.runDue(once);
    await consumer.route("orders").process(order("a", { key: "order/17" }));
    await consumer.runDue(once);
    const answers = async () =>
      (await pool.query("select from inbox.attempt where result ~ 'jane'")).rowCount;
    const erase = "erase --consumer shop --at-most 9 --why x";
    await inbox(0, `${erase} --key order/17 --dry-run`);
    await inbox(history ? 0 : 3, `${erase} --key customer/7`);
    assert.equal(await answers(), history ? 0 : 1);
    await inbox(0, `${erase} --key customer/7 --allow-doubts`);
    await inbox(0, `${erase} --text jane@example.com`);
    assert.equal(await answers(), 0);
    await inbox(0, `${erase} --key customer/7`);
  });

test("--allow-doubts accepts what an erasure has skipped, but not a message that it has left", async (t) => {
  const { open, inbox } = await shop(t);
  const route = open({ orders: { history: "30d", handler() {} } }).route("orders");
  await route.process(order("a", { payload: '{"phone":"12125550100"}' }));
  const erase = "erase --text 5550100 --consumer shop --at-most 9 --why x";
  assert.match(await inbox(3, erase), /Skipped.*: a\./);
  await inbox(0, `${erase} --allow-doubts`);
  await route.accept(order("b", { payload: '{"phone":"5550100"}' }));
  assert.match(await inbox(3, `${erase} --allow-doubts`), /not processed yet/);
});

test("a rebuild ends with 3 until its files have had all applied messages", async (t) => {
  const { inbox, declare, module, file } = await shop(t);
  const path = declare("shop");
  await inbox(0, `run ${path} --source ${file("all.ndjson", lineOf("a") + lineOf("b"))}`);
  const rebuild = `replay run ${module("view", "() => {}")} --module ${path} --rebuild-as view --at-most 9 --why x`;
  const from = (id: string): string => `${rebuild} --source ${file(`${id}.ndjson`, lineOf(id))}`;
  assert.match(await inbox(3, from("a")), /1 message was not replayed/);
  await inbox(0, `${from("a")} --allow-doubts`);
  await inbox(0, from("b"));
});

test("a resend ends with 3 if effects of that time were sent before the history began", async (t) => {
  const { open, inbox } = await shop(t);
  const handler: MessageHandler = (_, { outbox }) => void outbox.send({ destination: "email", json: {} });
  let since = "";
  for (const history of [undefined, "30d"]) {
    const destinations = { email: { history, deliver: async () => sent() } };
    const consumer = open({ orders: { handler } }, { destinations });
    await consumer.runDue(once);
    since = new Date().toISOString();
    await consumer.route("orders").process(order(String(history)));
    await consumer.runDue(once);
    await consumer.close();
  }
  const resend = "history resend --destination email --dry-run";
  assert.match(await inbox(3, resend), /The history lacks effects.*1 effect can be sent again/s);
  for (const more of [`--since ${since}`, "--allow-doubts"]) await inbox(0, `${resend} ${more}`);
});

test("a retry by filter ends with 3 while a matching entry needs a repair", async (t) => {
  const { inbox, declare, file } = await shop(t);
  const path = declare("shop", `orders: { ${format}, handler() { throw new PermanentError("no") } }`);
  await inbox(3, `run ${path} --source ${file("orders.ndjson", `${lineOf("a")}{"no":"id"}\n`)}`);
  const retry = "quarantine retry --all --why x --expected";
  assert.match(await inbox(3, `${retry} 1`), /1 other entry cannot be retried like this/);
  await inbox(0, "quarantine discard --all --why x --expected 1");
  await inbox(0, `${retry} 0`);
});

test("a run ends with 3 for a subdirectory that it has not read, but not for a hidden file", async (t) => {
  const { inbox, declare, file } = await shop(t);
  const inbound = join(dirname(file("empty", "")), "inbound");
  mkdirSync(inbound);
  for (const name of ["a", ".b"]) writeFileSync(join(inbound, name), lineOf(name));
  const run = `run ${declare("shop")} --source ${inbound}`;
  assert.match(await inbox(0, run), /1 applied/);
  mkdirSync(join(inbound, "december"));
  assert.match(await inbox(3, run), /Not read: "december"/);
  await inbox(0, `${run} --allow-doubts`);
});
