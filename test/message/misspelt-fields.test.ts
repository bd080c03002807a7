import assert from "node:assert/strict";
import { test } from "node:test";
import { createMessage, defineConsumer, formats, sent, type MessageHandler } from "../../src/index.ts";
import { inTransaction, testOutbox } from "../outbox/support.ts";

const plain = { producer: "shop", id: "17", payload: "{}" };

test("a message with a near miss of an absent field is refused on every way in from code", async (t) => {
  const { pool, schema } = await testOutbox(t);
  await using consumer = defineConsumer({
    name: "billing",
    pool,
    schema,
    routes: { pay: { handler: () => [] } },
  });
  const route = consumer.route("pay");
  for (const [name, message] of Object.entries({
    tenantId: /"tenantId"\. Did you mean tenant\? .* makes their copies new/,
    tenant_id: /Did you mean tenant\?/,
    kye: /Did you mean key\? If not, leave it out\.$/,
    Type: /Did you mean type\?/,
    header: /Did you mean headers\?/,
  })) {
    const given = { ...plain, [name]: "acme" };
    const ways = [
      () => route.accept(given),
      () => route.process(given),
      () => route.processBatch([given]),
      () => route.dryRun(given),
      () => inTransaction(pool, (tx) => route.acceptInTransaction(tx, given)),
      () => inTransaction(pool, (tx) => route.processInTransaction(tx, given, () => [])),
      async () => createMessage(given),
    ];
    for (const way of ways) await assert.rejects(way, { code: "invalid-option", message });
  }
  assert.deepEqual((await pool.query("select from message")).rows, []);
});

test("an event may be spread into a message if its route supplies the tenant or the type", async (t) => {
  const { pool, schema } = await testOutbox(t);
  const seen: string[] = [];
  const handler: MessageHandler = ({ tenant, type }) => void seen.push(`${tenant} ${type}`);
  const paths = { producer: "shop", idPath: "/id", typePath: "/Type" };
  await using consumer = defineConsumer({
    name: "billing",
    pool,
    schema,
    routes: {
      fixed: { tenant: "north", format: formats.json(paths), handler },
      read: { format: formats.json({ ...paths, tenantFrom: { path: "/tenantId" } }), handler },
      without: { format: formats.json(paths), handler },
    },
  });
  const event = { id: "17", tenantId: "acme", Type: "paid" };
  const given = { ...event, producer: "shop", json: event };
  for (const name of ["fixed", "read"] as const) await consumer.route(name).process(given);
  await assert.rejects(consumer.route("without").process(given), /Did you mean tenant\?/);
  assert.deepEqual(seen, ["north paid", "acme paid"]);
});

test("a row with a null send_at may be spread into an effect", async (t) => {
  const { pool, schema, waiting } = await testOutbox(t);
  const destinations = { bank: { deliver: () => sent() } };
  await using consumer = defineConsumer({ name: "billing", pool, schema, destinations });
  const row = { id: "payout/1", send_at: null, tenant_id: null };
  await inTransaction(pool, (tx) => consumer.outbox.send(tx, { ...row, destination: "bank", json: {} }));
  assert.deepEqual(await waiting(), ["payout/1"]);
});

test("a row or a broker's record may be spread into a message, without a warning", (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const columns =
    "timestamp topic title offset value original payloadId delay ttlMs sendAt idempotencyKey".split(" ");
  const row = Object.fromEntries(columns.map((name) => [name, 5]));
  for (const more of [row, { tenantId: "acme", tenant: "" }, { tenantId: undefined }, { tenant_id: null }])
    assert.equal(createMessage({ ...plain, ...more }).tenant, "");
  assert.equal(warn.mock.callCount(), 0);
});

test("a handler's effect with an idempotencyKey in place of its id is refused", async (t) => {
  const { pool, schema, waiting } = await testOutbox(t);
  t.mock.method(process, "emitWarning", () => undefined);
  const payout = { destination: "bank", json: {}, idempotencyKey: "payout/1" } as const;
  await using consumer = defineConsumer({
    name: "billing",
    pool,
    schema,
    destinations: { bank: { deliver: () => sent() } },
    routes: {
      wrong: { handler: (_, { outbox }) => void outbox.send(payout) },
      right: { handler: (_, { outbox }) => void outbox.send({ ...payout, id: "payout/1" }) },
    },
  });
  const { outcome, error } = await consumer.route("wrong").process(plain);
  assert.equal(outcome, "rejected");
  assert.match(String(error), /"idempotencyKey"\. Did you mean id\?/);
  await consumer.route("right").process({ ...plain, id: "18" });
  // The message in quarantine is kept in the same table.
  assert.deepEqual(await waiting(), ["17", "payout/1"]);
});
