import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import {
  byType,
  defineConsumer,
  formats,
  idempotent,
  versions,
  type RouteDefinition,
} from "../../../src/index.ts";
import { injected, withProviders } from "../../../src/nestjs.ts";
import { github, slack, stripe } from "../../../src/senders.ts";
import { books, secret } from "../support.ts";

type Changes = Partial<RouteDefinition>;

const [first, second] = [books("first"), books("second")];
const json = (producer: string, more: object = {}) => formats.json({ producer, idPath: "/id", ...more });
const only = (type: string, handler = second) => byType({ [type]: handler }, { others: "ignore" });
const protect = versions({ entity: ({ id }) => id, version: () => 1 });
const both = (changes: Changes): [Changes, Changes] => [changes, changes];

const define = (a: Changes, b: Changes) =>
  defineConsumer({
    name: "shop",
    pool: () => new pg.Pool(),
    routes: {
      a: { format: json("shop"), handler: first, ...a },
      b: { format: json("shop"), handler: second, ...b },
    },
  });

const refused: Record<string, [Changes, Changes]> = {
  "plain handlers": [{}, {}],
  "a plain handler beside byType": [{}, { handler: only("paid") }],
  "a function for other types": [
    { handler: byType({ sent: first }, { others: first }) },
    { handler: only("paid") },
  ],
  "handlers of batches": [{ handler: { handleBatch() {} } }, { handler: { handleBatch() {} } }],
  "a sender beside a format": [
    { format: undefined, webhook: stripe({ secret }) },
    { format: json("stripe") },
  ],
  "producers in the messages": both({ format: "cloudevents" }),
  "a fallback": [{ format: formats.firstOf(json("bank"), json("shop")) }, {}],
  "a tenant that messages may name": [
    { tenant: "acme" },
    { format: json("shop", { tenantPath: "/tenant" }) },
  ],
  versions: both({ protect }),
};

const isPing = ({ type }: { type: string | undefined }) => type === "ping";

const allowed: Record<string, [Changes, Changes]> = {
  "one handler": [{}, { handler: first }],
  "one function, once in byType": [{}, { handler: only("paid", first) }],
  "different types": [{ handler: only("sent", first) }, { handler: only("paid") }],
  "different producers": [{}, { format: json("bank") }],
  "different tenants": [{ tenant: "a" }, { tenant: "b" }],
  "the option sharesEvents": [{ ignore: isPing }, { ignore: isPing, sharesEvents: false }],
  "the option ignore": [{}, { ignore: () => false }],
  "that option beside a condition": [{ ignore: () => false }, { ignore: isPing }],
  "no ids": [{}, { protect: idempotent() }],
  "no format": both({ format: undefined }),
  "two hooks at GitHub": both({ format: undefined, webhook: github({ secret }) }),
  "two apps at Slack": both({ format: undefined, webhook: slack({ secret }) }),
};

test("a condition in ignore does not set two routes apart", () => {
  assert.throws(() => define({ ignore: isPing }, {}), /sharesEvents/);
  assert.throws(() => define({}, { ignore: isPing }), /sharesEvents/);
  assert.throws(() => define({ ignore: isPing }, { ignore: isPing }), /sharesEvents/);
  assert.throws(() => define({ ignore: isPing }, { ignore: ({ id }) => id === "test" }), /sharesEvents/);
});

for (const [name, routes] of Object.entries(refused))
  test(`two routes of one producer are refused: ${name}`, () => {
    const message = /^The routes a and b have different .* add this to b: sharesEvents: false\.$/;
    assert.throws(() => define(...routes), { code: "invalid-option", message });
  });

for (const [name, routes] of Object.entries(allowed))
  test(`two routes are allowed: ${name}`, () => assert.equal(define(...routes).name, "shop"));

test("two routes may inject the same method, also once they have their providers", () => {
  class Payments {
    credit(): void {}
    refund(): void {}
  }
  const credit = () => ({ handler: injected(Payments, "credit") });
  const app = { get: () => new Payments() };
  assert.equal(withProviders(define(credit(), credit()), app as never).name, "shop");
  assert.throws(() => define(credit(), { handler: injected(Payments, "refund") }), /different handlers/);
});
