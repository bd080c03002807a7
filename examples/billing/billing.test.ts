import { readFileSync } from "node:fs";
import { createTestKit } from "transactional-inbox/testing";
import { afterAll, beforeEach, expect, test } from "vitest";
import { billing } from "./billing.ts";
import { orders } from "./handlers.ts";

const kit = await createTestKit({ prepare: (db) => db.query(readFileSync("tables.sql", "utf8")) });
beforeEach(kit.reset);
afterAll(kit.close);

const secret = "whsec_dGhlIHNlY3JldCBvZiB0aGUgdGVzdHM=";
const secrets = { stripe: secret, bank: secret };
const order = {
  id: "o1",
  type: "order.placed",
  json: { id: "in_1", email: "buyer@example.com", cents: 700 },
};
const paid = async () => (await kit.pool.query("select paid from invoice")).rows;

test("a payment can overtake its order", async () => {
  const { inbox, bank } = billing(kit.pool, secrets);
  const json = { type: "transfer.received", data: { invoice: "in_1", cents: 700 } };
  const early = await kit.webhook(bank, { scheme: "standard-webhooks", secret, id: "t1", json });
  expect(early.status).toBe(500);
  await kit.deliver(inbox, orders, order);
  await kit.drain();
  expect(await paid()).toEqual([{ paid: 700 }]);
});

test("paid twice, booked once, one mail", async () => {
  const { inbox, stripe } = billing(kit.pool, secrets);
  const json = { id: "evt_1", type: "invoice.paid", data: { object: { id: "in_1", amount_paid: 700 } } };
  await kit.deliver(inbox, orders, order);
  await kit.webhook(stripe, { scheme: "stripe", secret, json });
  await kit.webhook(stripe, { scheme: "stripe", secret, json });
  expect(await paid()).toEqual([{ paid: 700 }]);
  expect(await kit.effects()).toMatchObject([{ destination: "email", json: { to: "buyer@example.com" } }]);
});

test("an order without an address goes to quarantine", async () => {
  const { inbox } = billing(kit.pool, secrets);
  const { outcome } = await kit.deliver(inbox, orders, { ...order, json: { id: "in_1", cents: 700 } });
  expect(outcome).toBe("rejected");
  expect(await paid()).toEqual([]);
});
