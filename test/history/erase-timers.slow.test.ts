import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { createAdmin, defineConsumer, idempotent, type MessageHandler } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { ann, email, leftIn } from "./erase-support.ts";

const notBefore = new Date(Date.now() + 7 * 86_400_000);
const hold = { destination: "release", id: "release/pi_1", json: { payment: "pi_1" }, notBefore } as const;
const identity = { tenant: "north", producer: "web", id: "evt_1" };

/** A payment's event has the buyer's address, and sets a timer. */
async function payment(t: TestContext, timer: object, { route = {}, more = {}, key = "pi_1" } = {}) {
  const { url, pool, options, closing } = await shop(t);
  const released: unknown[] = [];
  const handler: MessageHandler = (_, { outbox }) => void outbox.send({ ...hold, key, ...timer });
  const consumer = closing(
    defineConsumer({
      ...options,
      ...more,
      routes: {
        payments: { history: "7d", handler, ...route },
        release: { handler: (message) => void released.push(message.json()) },
      },
      destinations: { release: { route: "release" } },
    }),
  );
  await consumer.route("payments").process({ ...identity, key, json: { email } });
  return {
    consumer,
    pool,
    left: () => leftIn(pool, email),
    erase: (words: string) =>
      runHere(`erase --consumer shop --why asked ${words}`.split(" "), { env: { DATABASE_URL: url } }),
    /** Lets the timer fall due, and returns the bodies that have run. */
    async run() {
      await pool.query("update inbox.waiting set due_at = now() where state = 'scheduled'");
      await consumer.runDue({ timeLimitMs: 120_000 });
      return released;
    },
  };
}

const byId = "evt_1 --producer web --tenant north";
const byText = `--text ${email} --at-most 2`;
const byTenant = "--tenant north --at-most 2";

for (const words of [byId, byText, byTenant]) {
  test(`erase ${words} goes past a timer that only repeats ids, which still runs`, async (t) => {
    const { erase, left, run } = await payment(t, {});
    for (const _ of ["first", "again"]) assert.equal((await erase(words)).code, 0);
    assert.deepEqual([await left(), await run()], [[], [hold.json]]);
  });

  test(`erase ${words} waits for a timer with other data, until its body is replaced`, async (t) => {
    const { consumer, pool, erase, left, run } = await payment(t, { json: { name: "Jane Doe" } });
    const { code, stderr } = await erase(words);
    assert.equal(code, 3);
    assert.match(stderr, /release\/release\/pi_1 \(due \d{4}-[^]*strands[^]*outbox\.replace/);
    assert.doesNotMatch(stderr, /cancel or discard/);
    await inTransaction(pool, (tx) => consumer.outbox.replace(tx, { ...hold, tenant: "north" }));
    assert.equal((await erase(words)).code, 0);
    assert.deepEqual([await left(), await leftIn(pool, "Jane Doe"), await run()], [[], [], [hold.json]]);
  });
}

for (const [what, timer] of [
  ["the address in its id", { id: `release/${email}`, json: {} }],
  ["the address as its key", { key: email }],
  ["the address in a header", { headers: { "reply-to": email } }],
  ["the address in Base64", { json: { to: btoa(email) } }],
  ["a name in a header", { headers: { buyer: "Jane Doe" } }],
  ["a name in a trace's baggage", { headers: { baggage: "user=Jane" } }],
  ["a name as a field", { json: { "Jane Doe": null } }],
  ["a phone number", { json: { phone: 5550100 } }],
] as const)
  test(`an erasure waits for a timer with ${what}`, async (t) => {
    const { erase } = await payment(t, timer);
    const { code, stderr } = await erase(byText);
    assert.deepEqual([code, /Timers that are not sent yet/.test(stderr)], [3, true]);
  });

test("a timer's key holds up an erasure by that key, by id and by tenant, but not by another text", async (t) => {
  const { erase, left } = await payment(t, {}, { key: "cus_7" });
  for (const words of ["--key cus_7 --at-most 2", byId, byTenant])
    assert.match((await erase(words)).stderr, /Timers.*not sent yet/);
  assert.deepEqual([(await erase(byText)).code, await left()], [0, []]);
});

test("an erasure by key goes past a timer with another key", async (t) => {
  const { erase, left, run } = await payment(
    t,
    { key: "pi_1", headers: { "x-b3-spanid": "a2fb" } },
    { key: "cus_7" },
  );
  assert.equal((await erase("--key cus_7 --at-most 1")).code, 0);
  assert.deepEqual([await left(), await run()], [[], [hold.json]]);
});

test("a timer without an id may repeat the id of its message", async (t) => {
  const { erase, run } = await payment(t, { id: undefined, json: { event: "evt_1" } }, { key: "evt_1" });
  assert.deepEqual([(await erase(byId)).code, await run()], [0, [{ event: "evt_1" }]]);
});

test("an erasure does not ask whose a timer is if it only repeats ids", async (t) => {
  const { erase, left } = await payment(t, {}, { route: { protect: idempotent() } });
  assert.deepEqual([(await erase(byText)).code, await left()], [0, []]);
});

test("an encrypted timer holds up an erasure that lacks its key", async (t) => {
  const key = { id: "one", key: new Uint8Array(32).fill(7) };
  const payloadKeys = { current: () => key, byId: () => key };
  const { consumer, erase, run } = await payment(t, {}, { more: { payloadKeys } });
  assert.match((await erase(byId)).stderr, /Timers.*not sent yet.*--module/);
  const admin = createAdmin({ store: await consumer.store() });
  assert.equal((await admin.erase("shop", identity, ann)).history, 1);
  assert.deepEqual([await admin.keptBy(identity), await run()], [[], [hold.json]]);
});
