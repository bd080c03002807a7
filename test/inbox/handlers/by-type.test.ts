import assert from "node:assert/strict";
import { test } from "node:test";
import type pg from "pg";
import { z } from "zod";
import { byType, createAdmin, createMessage, defineConsumer, formats, sql } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { batch, TestRoute } from "../../support/route.ts";
import { entryId } from "../../operate/quarantine/support.ts";
import { message, recordEffect, testInbox } from "../support.ts";

const note = (text: string) => sql`insert into applied (message_id) values (${text})`;
const paid = z.object({ amount: z.number() });
const closed = z.object({ reason: z.string().transform(async (text) => text.trim()) });

test("each type gets its handler, with the typed data of its own schema and the typed db", async (t) => {
  const { store, pool, effects, quarantined } = await testInbox(t);
  const inbox = new TestRoute<unknown, pg.PoolClient>({
    store,
    consumer: "typed",
    orm: pool,
    logger: keepLog().logger,
  });
  const processed = await inbox.processBatch(
    [
      message("1", { type: "paid", payload: '{"amount":5}' }),
      message("2", { type: "closed", payload: '{"reason":" moved "}' }),
      message("3", { type: "ping", payload: "not JSON" }),
      message("4", { type: "paid", payload: '{"reason":"moved"}' }),
    ],
    byType(
      {
        paid: { validate: paid, handler: ({ data }) => note(data.amount.toFixed(2)) },
        closed: {
          validate: closed,
          async handler({ data }, { db }) {
            // @ts-expect-error -- only the other type has an amount
            assert.equal(data.amount, undefined);
            await db.query("insert into applied (message_id) values ($1)", [data.reason]);
          },
        },
        ping: ({ id }) => note(id),
      },
      { others: "ignore" },
    ),
  );
  assert.deepEqual(
    processed.map(({ outcome }) => outcome),
    ["applied", "applied", "applied", "rejected"],
  );
  assert.deepEqual(await effects(), { "5.00": 1, moved: 1, 3: 1 });
  assert.deepEqual(
    (await quarantined()).map(({ code, attempts }) => [code, attempts]),
    [["invalid-payload", 1]],
  );
});

test("others decides about other types, but a message without a type is never ignored", async (t) => {
  const { inbox, effects } = await testInbox(t);
  const cases = [
    ["ignore", "constructor", "applied"],
    ["ignore", undefined, "rejected"],
    ["quarantine", "new", "rejected"],
    [recordEffect, "new", "applied"],
    [recordEffect, undefined, "applied"],
  ] as const;
  for (const [i, [others, type, outcome]] of cases.entries()) {
    const processed = await inbox.process(
      message(`m${i}`, { type }),
      byType({ paid: recordEffect }, { others }),
    );
    assert.equal(processed.outcome, outcome);
  }
  assert.deepEqual(await effects(), { m3: 1, m4: 1 });
});

test("a route with a webhook takes it, and its handlers get the request", async (t) => {
  const { pool, schema, effects } = await testInbox(t);
  const consumer = defineConsumer({
    name: "accounting",
    pool,
    schema,
    routes: {
      shop: {
        format: formats.json({ idPath: "/id", typePath: "/type", producer: "shop" }),
        webhook: { keepFailed: true, verify: false },
        handler: byType({ paid: (_, { request }) => note(request!.method) }, { others: "ignore" }),
      },
    },
  });
  onTestEnd(t, consumer.close);
  const receive = consumer.route("shop").fetch;
  for (const type of ["paid", "failed"]) {
    const body = JSON.stringify({ id: type, type });
    assert.ok((await receive(new Request("http://localhost/", { method: "POST", body }))).ok);
  }
  assert.deepEqual(await effects(), { POST: 1 });
});

test("a method keeps its object", () => {
  class Payments {
    #name = "payments";
    handler() {
      return this.#name;
    }
  }
  const handler = byType({ paid: new Payments() }, { others: "ignore" });
  const given = createMessage({ producer: "shop", id: "1", type: "paid", payload: "" });
  assert.equal(handler(given, {} as never), "payments");
});

test("wrong arguments are refused at once", () => {
  const handle = recordEffect;
  for (const handlers of [
    null,
    {},
    { a: null },
    { a: batch(() => []) },
    { a: { schema: paid, handle } },
    { a: { validat: paid, handler: handle } },
    { a: { validate: {}, handler: handle } },
    { a: { validate: paid, handler: batch(() => []) } },
    { a: { schema: paid, handler: handle } },
    { a: { validate: paid, handle } },
  ])
    assert.throws(() => byType(handlers as never, { others: "ignore" }), { code: "invalid-option" });
  assert.throws(() => byType({ a: handle }, undefined as never), /others must say/);
});

test("a repair must match payloadSchema and the schemas of its type, also nested ones", async (t) => {
  const { store, inbox } = await testInbox(t);
  const inner = byType({ paid: { validate: paid, handler: recordEffect } }, { others: "ignore" });
  const handler = byType({ paid: { validate: closed, handler: inner } }, { others: "ignore" });
  await inbox.process(message("1", { type: "paid" }), handler);
  const id = await entryId(store, "1");
  const admin = createAdmin({ store, handler, payloadSchema: z.object({ shop: z.string() }) });
  const whole = { shop: "a", reason: "late", amount: 5 };
  const decider = { by: "ann", why: "fields were missing" };
  for (const field of Object.keys(whole))
    await assert.rejects(
      admin.repair(id, { payload: JSON.stringify({ ...whole, [field]: null }) }, decider),
      {
        code: "invalid-payload",
        message: new RegExp(`schema: ${field}`),
      },
    );
  assert.equal((await admin.previewRepair(id, { type: "ping", payload: '{"shop":"a"}' })).type, "ping");
  await admin.repair(id, { payload: JSON.stringify(whole) }, decider);
  assert.equal(await admin.countQuarantine(), 0);
});
