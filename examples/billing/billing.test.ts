import { readFileSync } from "node:fs";
import { createTestKit } from "transactional-inbox/testing";
import { afterAll, beforeEach, expect, test } from "vitest";
import consumer from "./billing.ts";

const kit = await createTestKit({ prepare: (db) => db.query(readFileSync("tables.sql", "utf8")) });
const billing = await kit.use(consumer);
beforeEach(kit.reset);
afterAll(kit.close);

const order = {
  id: "o1",
  type: "order.placed",
  json: { id: "in_1", email: "buyer@example.com", cents: 700 },
};
const paid = async () => (await kit.pool.query("select paid from invoice")).rows;

test("a payment can overtake its order", async () => {
  const json = { type: "transfer.received", data: { invoice: "in_1", cents: 700 } };
  const early = await kit.webhook(billing.route("bank"), { id: "t1", json });
  expect(early.status).toBe(500);
  await kit.deliver(billing.route("orders"), order);
  await kit.drain();
  expect(await paid()).toEqual([{ paid: 700 }]);
});

test("paid twice, booked once, one mail", async () => {
  const json = { id: "evt_1", type: "invoice.paid", data: { object: { id: "in_1", amount_paid: 700 } } };
  await kit.deliver(billing.route("orders"), order);
  await kit.webhook(billing.route("stripe"), { json });
  await kit.webhook(billing.route("stripe"), { json });
  expect(await paid()).toEqual([{ paid: 700 }]);
  expect(await kit.effects()).toMatchObject([{ destination: "email", json: { to: "buyer@example.com" } }]);
});

test("an order without an address goes to quarantine", async () => {
  const json = { id: "in_1", cents: 700 };
  const { outcome } = await kit.deliver(billing.route("orders"), { ...order, json });
  expect(outcome).toBe("rejected");
  expect(await paid()).toEqual([]);
});
