import assert from "node:assert/strict";
import test from "node:test";
import pg from "pg";
import {
  byType,
  defineConsumer,
  formats,
  idempotent,
  type MessageHandler,
  type RouteDefinition,
} from "../../src/index.ts";
import { injected, withProviders } from "../../src/nestjs.ts";
import { adyen, github, paddle, shopify, stripe } from "../../src/senders.ts";
import { books, secret, shop } from "./support.ts";

type Parts = Partial<RouteDefinition>;

const [credit, book] = [books("credit"), books("book")];
const paid = (handler: MessageHandler) => byType({ paid: handler }, { others: "ignore" });
const define = (one: Parts, other: Parts = one) =>
  defineConsumer({
    name: "shop",
    pool: () => new pg.Pool(),
    routes: { credits: { handler: paid(credit), ...one }, revenue: { handler: paid(book), ...other } },
  });

const ofStripe = { webhook: stripe({ secret }) };
const ofShop = { format: formats.json({ producer: "shop", idPath: "/id" }) };

class Payments {
  credit = credit;
  book = book;
}

const refused: Record<string, [Parts, Parts?]> = {
  "two endpoints at Stripe": [ofStripe, { webhook: stripe({ secret: "whsec_b3RoZXI=" }) }],
  "two endpoints at Paddle": [{ webhook: paddle({ secret }) }],
  "two endpoints at Adyen": [{ webhook: adyen({ secret: "ab".repeat(32) }) }],
  "a sender and its format": [ofStripe, { format: "stripe" }],
  "two formats of one producer": [ofShop, { format: formats.rabbitmq({ producer: "shop" }) }],
  "messages that name their producer": [{ format: "cloudevents" }],
  "one custom format": [{ format: formats.custom(() => ({ producer: "shop", id: "1" })) }],
  "copies of one webhook in two queues": [{ format: "shopify" }],
  "one tenant": [{ ...ofShop, tenant: "north" }],
  "a type in others": [ofShop, { ...ofShop, handler: byType({ sent: book }, { others: paid(book) }) }],
  "two methods of a provider": [
    { ...ofShop, handler: paid(injected(Payments, "credit")) },
    { ...ofShop, handler: paid(injected(Payments, "book")) },
  ],
};

for (const [name, routes] of Object.entries(refused)) {
  test(`refuses two functions for one type with ${name}`, () => {
    const message = /The routes credits and revenue .* "paid".* sharesEvents: false/;
    assert.throws(() => define(...routes), { code: "invalid-option", message });
  });
}

const allowed: Record<string, [Parts, Parts?]> = {
  "the same function": [ofShop, { ...ofShop, handler: paid(credit) }],
  "the same function in an object": [
    ofShop,
    { ...ofShop, handler: byType({ paid: { handler: credit } }, { others: "quarantine" }) },
  ],
  "the same function in a nested byType": [ofShop, { ...ofShop, handler: paid(paid(credit)) }],
  "a nested byType that ignores the type": [
    ofShop,
    { ...ofShop, handler: paid(byType({ sent: book }, { others: "ignore" })) },
  ],
  "two tenants": [ofStripe, { ...ofStripe, tenant: "north" }],
  "two producers": [ofStripe, { webhook: stripe({ secret, producer: "connect" }) }],
  "a producer for each queue": [{ format: formats.rabbitmq({ producer: (queue) => queue }) }],
  "two senders": [ofStripe, { webhook: paddle({ secret }) }],
  "two custom formats": [
    { format: formats.custom(() => ({ producer: "shop", id: "1" })) },
    { format: formats.custom(() => ({ producer: "bank", id: "1" })) },
  ],
  "two subscriptions at Shopify": [{ webhook: shopify({ secret }) }],
  "two hooks at GitHub": [{ webhook: github({ secret }) }],
  "no ids": [{ ...ofShop, protect: idempotent() }],
  ignore: [ofStripe, { ...ofStripe, ignore: () => false }],
};

for (const [name, routes] of Object.entries(allowed))
  test(`allows one type in two routes with ${name}`, () => assert.equal(define(...routes).name, "shop"));

test("allows one method of a provider in two routes, also once the provider is there", () => {
  const route = () => ({ ...ofShop, handler: paid(injected(Payments, "credit")) });
  const app = { get: () => new Payments() as never };
  assert.equal(withProviders(define(route(), route()), app).name, "shop");
});

test("the function that the error prints runs both handlers", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const [first, second] = [credit, book];
  const handler = paid(async (message, context) =>
    [await first(message, context), await second(message, context)].flat().filter(Boolean),
  );
  const consumer = closing(defineConsumer({ ...options, routes: { orders: { handler } } }));
  await consumer.route("orders").process({ producer: "shop", id: "1", type: "paid", json: {} });
  assert.deepEqual(await bookings(), ["credit: 1", "book: 1"]);
});
