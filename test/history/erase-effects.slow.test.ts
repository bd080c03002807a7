import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import {
  defineConsumer,
  idempotent,
  quarantine,
  refused,
  sent,
  type MessageHandler,
} from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { shop } from "../consumer/support.ts";
import { ann, email, leftIn } from "./erase-support.ts";

const bob = "bob@example.com";

/** The handler asks for a receipt under an id of its own. The mail server quotes the address in each response. */
async function receipts(t: TestContext, route: object = {}, mail: object = {}) {
  const given = await shop(t);
  const handler: MessageHandler = (message, { outbox }) => {
    const { to, rejects } = message.json() as { to: string; rejects?: true };
    if (rejects) return quarantine("unclear");
    outbox.send({ destination: "mail", id: `receipt/${message.id}`, json: { to } });
    return undefined;
  };
  const deliver = (effect: { text(): string | null }) => sent(`250 accepted ${effect.text()}`);
  function open(name: string) {
    const consumer = given.closing(
      defineConsumer({
        ...given.options,
        name,
        maxTransactionMs: 60_000,
        routes: { orders: { history: "7d", handler, ...route } },
        destinations: { mail: { deliver, ...mail } },
      }),
    );
    return { orders: consumer.route("orders"), relay: () => consumer.runDue({ timeLimitMs: 120_000 }) };
  }
  const erase = (words: string, consumer = "shop") =>
    runHere(`erase --consumer ${consumer} --why asked ${words}`.split(" "), {
      env: { DATABASE_URL: given.url },
    });
  return { ...given, ...open("shop"), open, erase, left: (text = email) => leftIn(given.pool, text) };
}

const order = (id: string, to: string, tenant = "north") => ({
  tenant,
  producer: "web",
  id,
  key: id,
  json: { to },
});
const byId = "17 --producer web --tenant north";

for (const words of [
  byId,
  "--key 17 --tenant north --at-most 1",
  "--tenant north --at-most 1",
  `--text ${email} --at-most 1`,
])
  test(`erase ${words} waits for an effect with its own id, erases it, and leaves another tenant's`, async (t) => {
    const { orders, relay, erase, left } = await receipts(t, {}, { history: "7d" });
    await orders.process(order("17", email));
    await orders.process(order("17", bob, "south"));
    const early = await erase(words);
    assert.equal(early.code, 3);
    assert.match(early.stderr, /not sent yet.*mail\/receipt\/17/);
    await relay();
    assert.equal((await erase(words)).code, 0);
    assert.deepEqual([await left(), await left(bob)], [[], ["inbox.attempt", "inbox.inbox_history"]]);
  });

test("an erasure by id waits for a quarantined effect with its own id, and then erases its body and errors", async (t) => {
  const { orders, relay, admin, erase, left } = await receipts(
    t,
    {},
    { deliver: () => refused(new Error(`550 ${email}`)) },
  );
  await orders.process(order("17", email));
  await relay();
  assert.match((await erase(byId)).stderr, /not sent yet/);
  await admin.decide("discard", "1", ann);
  assert.equal((await erase(byId)).code, 0);
  assert.deepEqual(await left(), []);
});

for (const [cause, route] of [
  ["a shared transaction", { lanes: 1, transactions: "shared" }],
  ["a route without ids", { protect: idempotent() }],
] as const)
  test(`${cause} hides whose an effect is, so an erasure exits with 3 until the effect is named`, async (t) => {
    const { orders, relay, erase, left } = await receipts(t, route);
    const others = ["11", "12", "13", "14", "15", "16", "18"].map((id) => order(id, bob));
    await orders.processBatch([...others, order("17", email), order("17", "eve@example.com", "south")]);
    await relay();
    assert.equal((await erase("--key 17 --tenant north --dry-run")).code, 3);
    for (const words of [byId, byId, `${byId} --effect mail/misspelt`]) {
      const { code, stderr } = await erase(words);
      assert.equal(code, 3);
      assert.doesNotMatch(stderr, /Nothing of/);
    }
    assert.deepEqual(await left(), ["inbox.attempt"]);
    assert.equal((await erase(`${byId} --effect mail/receipt/17`)).code, 0);
    assert.deepEqual(await left(), []);
    for (const other of [bob, "eve@example.com"])
      assert.ok((await left(other)).includes("inbox.attempt"), other);
  });

test("an erasure by id exits with 3 while another consumer has the response to an effect, and leaves that", async (t) => {
  const { open, erase, left } = await receipts(t, { history: undefined });
  for (const { orders, relay } of [open("shop"), open("billing")]) {
    await orders.process(order("17", email));
    await relay();
  }
  const first = await erase(`${byId} --effect mail/receipt/17`);
  assert.deepEqual([first.code, await left()], [3, ["inbox.attempt"]]);
  assert.match(first.stderr, /--consumer billing/);
  assert.deepEqual([(await erase(byId, "billing")).code, await left()], [0, []]);
});

test("an erasure by id follows a repair that has changed the id", async (t) => {
  const { orders, relay, admin, erase, left } = await receipts(t);
  await orders.process({ ...order("17", email), json: { to: email, rejects: true } });
  await admin.repair("1", { id: "17b", payload: JSON.stringify({ to: email }) }, ann);
  await relay();
  assert.deepEqual([(await erase(byId)).code, await left()], [0, []]);
});
