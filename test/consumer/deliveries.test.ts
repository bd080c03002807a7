import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import * as v from "valibot";
import { z } from "zod";
import { defineConsumer, sent, type MessageHandler } from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { message, shop } from "./support.ts";

const due = { timeLimitMs: 30_000 };

const sends =
  (...bodies: readonly unknown[]): MessageHandler =>
  ({ id, key }, { outbox }) =>
    bodies.forEach((json, n) => outbox.send({ destination: "bank", id: `${id}${n}`, key, json }));

for (const way of ["deliver", "deliverBatch"] as const)
  test(`an effect counts as sent only once its call has succeeded, with ${way}`, async (t) => {
    const { options, closing, admin } = await shop(t);
    const fails = () => setImmediate().then(() => Promise.reject(new Error("The provider is down.")));
    const results: Readonly<Record<string, readonly [state: string, result: () => unknown]>> = {
      resolves: ["sent", () => setImmediate("receipt")],
      accepted: ["sent", () => new Response(null, { status: 202 })],
      data: ["sent", () => ({ status: 404 })],
      notOk: ["quarantined", () => ({ status: 404, ok: false })],
      rejects: ["scheduled", fails],
      list: ["scheduled", () => [setImmediate(), fails()]],
      response: ["scheduled", () => new Response("no", { status: 500 })],
      both: ["scheduled", () => setImmediate({ status: 429, headers: {} })],
      ofNode: ["scheduled", () => ({ statusCode: 500, headers: {} })],
      conflict: ["quarantined", () => new Response(null, { status: 409 })],
    };
    const deliver = async ({ id }: Effect) => {
      const answer = sent(results[id.slice(0, -1)]![1]());
      await setImmediate();
      await setImmediate();
      return answer;
    };
    const retry = { delayMs: 600_000, maxDelayMs: 600_000 };
    const deliverBatch = (effects: readonly Effect[]) => Promise.all(effects.map(deliver));
    const bank = way === "deliver" ? { retry, deliver } : { via: () => ({ retry, deliverBatch }) };
    const consumer = closing(
      defineConsumer({ ...options, routes: { pay: { handler: sends({}) } }, destinations: { bank } }),
    );
    for (const id of Object.keys(results)) await consumer.route("pay").process(message(id));
    await consumer.runDue(due);
    for (const [id, [state]] of Object.entries(results))
      assert.equal((await admin.explain({ id: `${id}0` }))[0]?.state, state, id);
    assert.equal((await admin.explain({ id: "resolves0" }))[0]?.attempts[0]?.result, "receipt");
  });

for (const way of ["deliver", "deliverBatch"] as const)
  test(`a body of an earlier release waits in quarantine until ${way} accepts it, and keeps its place`, async (t) => {
    const { options, closing, admin, retryAll } = await shop(t);
    const got: string[] = [];
    const deliver = ({ id }: Effect) => (got.push(id), sent());
    const via = () => ({
      deliverBatch: (effects: readonly Effect[]) => Promise.resolve(effects.map(deliver)),
    });
    const [amount, cents] = [z.object({ amount: z.int() }), z.object({ cents: z.int() })];
    const release = (validate: z.ZodType) =>
      closing(
        defineConsumer({
          ...options,
          routes: { pay: { handler: sends({ cents: 1 }, { amount: 2 }, { cents: 3 }) } },
          destinations: { bank: way === "deliver" ? { validate, deliver } : { validate, via } },
        }),
      );
    const both = release(z.union([amount, cents]));
    await both.route("pay").process(message("a", "account"));
    await release(cents).runDue(due);
    const entries = await admin.listQuarantine({ status: "open" });
    assert.deepEqual([got, entries.map(({ code }) => code)], [["a0"], ["destination-refused"]]);
    assert.match(entries[0]!.error, /does not fit the validate of "bank".*cents/);
    await retryAll();
    await both.runDue(due);
    assert.deepEqual(got, ["a0", "a1", "a2"]);
  });

test("a body with a Date or another class still fits once it is stored as JSON", async (t) => {
  const { options, closing } = await shop(t);
  const schemas = [
    z.object({
      at: z.date(),
      list: z.array(z.union([z.date(), z.int()])),
      link: z.instanceof(URL),
      no: z.string().optional(),
    }),
    z.object({ link: z.custom<URL>((value) => value instanceof URL) }),
    v.object({ at: v.date(), list: v.array(v.union([v.date(), v.number()])), link: v.instance(URL) }),
  ];
  const handler = sends({
    at: new Date(),
    list: [new Date()],
    link: new URL("https://example.com"),
    no: undefined,
  });
  for (const [n, validate] of schemas.entries()) {
    const destinations = { bank: { validate: validate as z.ZodType, deliver: () => sent() } };
    const consumer = closing(defineConsumer({ ...options, routes: { pay: { handler } }, destinations }));
    await consumer.route("pay").process(message(`m${n}`));
    assert.equal((await consumer.runDue(due)).effects.sent, 1, `schema ${n}`);
  }
});
