import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test, type TestContext } from "node:test";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import * as v from "valibot";
import { z } from "zod";
import { openPartsOf } from "../../src/consumer/define-consumer.ts";
import { EntryRoutes } from "../../src/consumer/entry-route.ts";
import { defineConsumer, sent, type MessageHandler } from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { repairOf } from "../../src/operate/repair-message.ts";
import type { Effect } from "../../src/relay.ts";
import { message, shop } from "./support.ts";

const limit = { timeLimitMs: 30_000 };
const due = new Date("2031-05-01T00:00:00Z");
const decider = { by: "ann", why: "mended" };

const cases: Readonly<Record<string, readonly [StandardSchemaV1, unknown]>> = {
  union: [z.union([z.object({ due: z.date() }), z.object({ name: z.string() })]), { due }],
  ownText: [z.object({ due: z.date({ error: "Say when." }) }), { due }],
  missing: [z.object({ tags: z.unknown() }), { tags: undefined }],
  buffer: [v.object({ pdf: v.instance(Buffer) }), { pdf: Buffer.from("%PDF") }],
  throws: [
    v.pipe(
      v.any(),
      v.transform((body: { due: Date }) => body.due.getTime()),
    ),
    { due },
  ],
  list: [v.array(v.object({ due: v.date("When?") })), [{ due }, { due }]],
  record: [
    z.object({ days: z.record(z.string(), z.date("When?")) }),
    { days: Object.fromEntries(Array.from({ length: 200 }, (_, n) => [`day ${n}`, due])) },
  ],
};

const key = { id: "one", key: randomBytes(32) };

for (const way of ["alone", "in a bundle", "encrypted", "replaced"] as const)
  test(`a body that its schema has accepted is sent as it was requested: ${way}`, async (t) => {
    const { options, closing } = await shop(t);
    const copies = way === "in a bundle" ? 16 : 1;
    const handler: MessageHandler = async (_, { outbox }) => {
      for (const [destination, [, json]] of Object.entries(cases))
        for (let n = 0; n < copies; n++) {
          const id = outbox.send({ destination, json });
          if (way === "replaced") assert.equal(await outbox.replace({ destination, id, json }), "replaced");
        }
    };
    const got: Effect[] = [];
    const deliver = (effect: Effect) => (got.push(effect), sent());
    const destinations = Object.fromEntries(
      Object.entries(cases).map(([name, [validate]]) => [name, { validate, deliver }]),
    );
    const payloadKeys = way === "encrypted" ? { current: () => key, byId: () => key } : undefined;
    const consumer = closing(
      defineConsumer({ ...options, payloadKeys, routes: { pay: { handler } }, destinations }),
    );
    assert.equal((await consumer.route("pay").process(message("a"))).outcome, "applied");
    await consumer.runDue(limit);
    assert.equal(got.length, copies * Object.keys(cases).length);
    for (const effect of got) {
      assert.equal(effect.text(), JSON.stringify(cases[effect.destination]![1]));
      assert.deepEqual(effect.headers, { "content-type": "application/json" });
      assert.doesNotMatch(JSON.stringify(effect), /accepted/);
    }
  });

/** Releases of a consumer that differ only in their destination's schema. */
async function releases(t: TestContext, json: unknown) {
  const all = await shop(t);
  const got: unknown[] = [];
  const handler: MessageHandler = (_, { outbox }) => void outbox.send({ destination: "bank", json });
  const deliver = (effect: Effect) => (got.push(effect.json()), sent());
  const release = (validate: StandardSchemaV1) =>
    all.closing(
      defineConsumer({
        ...all.options,
        routes: { pay: { handler } },
        destinations: { bank: { validate, deliver } },
      }),
    );
  return { ...all, got, release, open: () => all.admin.listQuarantine({ status: "open" }) };
}

const amount = z.object({ due: z.date("When?"), amount: z.int() });
const cents = z.object({ due: z.date("When?"), cents: z.int() });

test("a change beside a Date is noticed, and a retry sends the body once both shapes are accepted", async (t) => {
  const { release, open, got, retryAll, admin } = await releases(t, { due, amount: 5 });
  await release(amount).route("pay").process(message("a"));
  await release(cents).runDue(limit);
  const [entry] = await open();
  assert.match(entry!.error, /not sent: cents: [^;]*$/);
  assert.equal((await admin.show(entry!.id))!.body!.origin, undefined);
  await retryAll();
  await release(z.union([amount, cents])).runDue(limit);
  assert.deepEqual(got, [{ due: due.toISOString(), amount: 5 }]);
});

test("a Date does not hide a change of what is around it, and a text still passes for a Date", async (t) => {
  const { options, closing, admin } = await shop(t);
  const at = z.date();
  let isEarly = true;
  const early = z.object({ due: z.coerce.date().refine(() => isEarly) });
  const lines = z.array(z.object({ at }));
  const changes: Record<string, readonly [before: StandardSchemaV1, after: StandardSchemaV1, json: unknown]> =
    {
      early: [early, early, { due }],
      isoToDate: [z.object({ at: z.iso.datetime() }), z.object({ at }), { at: due.toISOString() }],
      coerceToDate: [z.object({ at: z.coerce.date() }), z.object({ at }), { at: due }],
      wider: [lines, z.union([lines, z.string()]), [{ at: due }]],
      gone: [z.strictObject({ at, n: z.int() }), z.strictObject({ at }), { at: due, n: 5 }],
      toList: [z.object({ at }), lines, { at: due }],
      toText: [z.object({ to: z.object({ at }) }), z.object({ to: z.email() }), { to: { at: due } }],
      toUnion: [amount, z.union([cents, z.string()]), { due, amount: 5 }],
    };
  const handler: MessageHandler = (_, { outbox }) => {
    for (const [destination, [, , json]] of Object.entries(changes)) outbox.send({ destination, json });
  };
  const got: string[] = [];
  const deliver = ({ destination }: Effect) => (got.push(destination), sent());
  function release(which: 0 | 1) {
    const destinations = Object.fromEntries(
      Object.entries(changes).map(([name, change]) => [name, { validate: change[which], deliver }]),
    );
    return closing(defineConsumer({ ...options, routes: { pay: { handler } }, destinations }));
  }
  await release(0).route("pay").process(message("a"));
  isEarly = false;
  await release(1).runDue(limit);
  assert.deepEqual(got.sort(), ["coerceToDate", "early", "isoToDate", "wider"]);
  assert.equal(await admin.countQuarantine(), 4);
});

test("the repair of a body with a Date is checked everywhere else, and is sent", async (t) => {
  const { release, open, got, admin, store } = await releases(t, { due, amount: 5 });
  await release(amount).route("pay").process(message("a"));
  const consumer = release(cents);
  await consumer.runDue(limit);
  const { id } = (await open())[0]!;
  const entry = (await admin.entry(id))!;
  const checks = await new EntryRoutes(await openPartsOf(consumer), store).checksOf(entry);
  const repair = (value: unknown) => ({ payload: JSON.stringify({ due, cents: value }) });
  await assert.rejects(repairOf(entry, repair("5"), checks), /schema: cents: [^;]*$/);
  await repairOf(entry, repair(500), checks);
  await admin.repair(id, repair(500), decider);
  await consumer.runDue(limit);
  assert.deepEqual(got, [{ due: due.toISOString(), cents: 500 }]);
});

test("a new rule is not taken for a loss in JSON, and a repair may add a Date", async (t) => {
  const { release, open, got, admin } = await releases(t, { iban: "1" });
  await release(z.object({ iban: z.string() }))
    .route("pay")
    .process(message("a"));
  const iban = z.string().refine((text) => text.startsWith("DE"), "Not German.");
  await release(z.object({ iban })).runDue(limit);
  assert.deepEqual(got, []);
  await admin.repair((await open())[0]!.id, { payload: JSON.stringify({ iban: "DE1", due }) }, decider);
  await release(z.object({ iban, due: z.date() })).runDue(limit);
  assert.deepEqual(got, [{ iban: "DE1", due: due.toISOString() }]);
});

test("a body that was stored without a look at its schema may have a text for a Date, and nothing else wrong", async (t) => {
  const { release, open, got, store, pool } = await releases(t, {});
  const client = await pool.connect();
  await client.query("begin");
  await testOutbox({ store, producer: "shop" }).sendAll(client, [
    { destination: "bank", id: "fits", json: { due, cents: 5 } },
    { destination: "bank", id: "old", json: { due, amount: 5 } },
  ]);
  await client.query("commit");
  client.release();
  await release(z.object({ due: z.date(), cents: z.int() })).runDue(limit);
  assert.deepEqual(got, [{ due: due.toISOString(), cents: 5 }]);
  assert.equal((await open()).length, 1);
});
