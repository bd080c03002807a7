import assert from "node:assert/strict";
import test from "node:test";
import postgresJs from "postgres";
import { defineConsumer, sent, sql, statement, type RouteHandler } from "../../src/index.ts";
import { shop } from "./support.ts";

const pending: unknown = Promise.resolve("tea");
const insert = "insert into public.booking (entry) values ($1)";

test("a handler that misses an await, or answers like a destination, stores nothing", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const handlers: Record<string, [RouteHandler<unknown, undefined, { log: unknown }>, RegExp]> = {
    template: [() => sql`insert into public.booking (entry) values (${pending})`, /Add await/],
    query: [(_, { tx }) => tx.query(insert, [{ name: pending }]), /Add await/],
    effect: [(_, { outbox }) => outbox.send({ destination: "log", json: [pending] }), /without await.*"\/0"/],
    answer: [(_, { tx }) => tx.query(insert, ["tea"]).then(() => sent()), /are for destinations/],
  };
  for (const [id, [handler, text]] of Object.entries(handlers)) {
    const definition = { ...options, routes: { orders: { handler } }, destinations: { log: () => sent() } };
    const route = closing(defineConsumer(definition)).route("orders");
    const { outcome, error } = await route.process({ producer: "shop", id, json: {} });
    assert.equal(outcome, "rejected", id);
    assert.match(error!.message, text);
    await assert.rejects(route.accept({ producer: "shop", id: "a", json: { pending } }), /without await/);
  }
  assert.deepEqual(await bookings(), []);
});

test("refuses a promise in arrays, deep in objects, beside fragments, and in statement", () => {
  for (const build of [
    () => sql`select ${[[pending]]}`,
    () => sql`select ${{ a: { b: [{ c: { d: { e: pending } } }] } }}`,
    () => sql`select ${sql`1`}, ${pending}`,
    () => statement("select $1", [pending]),
  ])
    assert.throws(build, { code: "invalid-handler", message: /Add await/ });
});

test("takes a field named then, a parameter of postgres.js, and a value that contains itself", () => {
  const cycle: Record<string, unknown> = {};
  Object.assign(cycle, { left: cycle, right: cycle });
  for (const value of [{ then: "stop" }, postgresJs().json({}), cycle] as unknown[])
    assert.equal(sql`select ${value}`.values[0], value);
});
