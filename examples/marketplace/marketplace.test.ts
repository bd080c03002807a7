import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, beforeEach, test } from "node:test";
import { again, createAdmin, refused, sent } from "transactional-inbox";
import { createTestKit } from "transactional-inbox/testing";

// The kit signs each webhook with the secret of its route.
process.env.STRIPE_SECRET = "whsec_test";
const { default: consumer } = await import("./marketplace.ts");

const answers = {
  up: () => sent({ id: "tr_1" }),
  silent: () => again(new Error("The answer was lost."), { ambiguous: true }),
  refusing: () => refused(new Error("The bank account is closed.")),
};
let provider: keyof typeof answers;

const tables = readFileSync(new URL("tables.sql", import.meta.url), "utf8");
const seller = "insert into seller values ('acct_1', sha256('token'), 1000)";
const kit = await createTestKit({ prepare: (db) => db.query(tables + seller) });
const marketplace = await kit.use(consumer.with({ destinations: { provider: () => answers[provider]() } }));
const admin = createAdmin({ store: await marketplace.store() });
beforeEach(async () => {
  provider = "up";
  await kit.reset();
});
after(kit.close);

const advance = (span: string) => kit.advance(span, { relay: marketplace });
const onlyEntry = async () => (await admin.listQuarantine())[0]!.id;
const decider = { by: "support", why: "We have asked the provider." };

async function books() {
  const { rows } = await kit.pool.query(
    "select balance::int, array(select concat_ws(' ', state, cents, transfer) from payout) as payouts from seller",
  );
  return rows[0] as unknown;
}

async function requestPayout(cents: unknown, token = "token") {
  const request = new Request("http://localhost/payouts", {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "idempotency-key": "first" },
    body: JSON.stringify({ cents }),
  });
  return (await marketplace.route("payouts").fetch(request)).status;
}

function stripeSends(type: string, object: object, livemode = true) {
  const json = { id: `evt_${crypto.randomUUID()}`, type, livemode, account: "acct_1", data: { object } };
  return kit.webhook(marketplace.route("connect"), { json });
}

test("a live payment and its refund change the balance, and a test payment does not", async () => {
  await stripeSends("payment_intent.succeeded", { id: "pi_1", amount: 500 });
  await stripeSends("refund.created", { id: "re_1", payment_intent: "pi_1", amount: 200 });
  await stripeSends("payment_intent.succeeded", { id: "pi_2", amount: 9_000 }, false);
  assert.deepEqual(await books(), { balance: 1_300, payouts: [] });
});

test("a repeated request makes one payout, which gets the provider's id", async () => {
  assert.deepEqual([await requestPayout(300), await requestPayout(300)], [201, 201]);
  await advance("1m");
  assert.deepEqual(await books(), { balance: 700, payouts: ["paid 300 tr_1"] });
});

test("a stranger, a wrong body and too high an amount make no payout", async () => {
  assert.equal(await requestPayout(300, "guess"), 401);
  assert.equal(await requestPayout("300"), 422);
  assert.equal(await requestPayout(5_000), 402);
  assert.deepEqual(await books(), { balance: 1_000, payouts: [] });
});

test("a payout that the provider refuses is returned when an operator discards it", async () => {
  provider = "refusing";
  await requestPayout(300);
  await advance("1m");
  assert.deepEqual(await books(), { balance: 700, payouts: ["pending 300"] });
  await admin.decide("discard", await onlyEntry(), decider);
  await advance("1m");
  assert.deepEqual(await books(), { balance: 1_000, payouts: ["returned 300"] });
});

test("a payout without an answer stays pending until an operator settles it", async () => {
  provider = "silent";
  await requestPayout(300);
  await advance("1d");
  assert.deepEqual(await books(), { balance: 700, payouts: ["pending 300"] });
  await admin.settle(await onlyEntry(), { arrived: true, result: { id: "tr_7" } }, decider);
  await advance("1m");
  assert.deepEqual(await books(), { balance: 700, payouts: ["paid 300 tr_7"] });
});
