import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test, type TestContext } from "node:test";
import { pubsubDelivery, pubsubFormat } from "../../../src/brokers/pubsub/pubsub-format.ts";
import { readRaw } from "../../../src/brokers/sqs/raw-message.ts";
import { sqsQueueFormat } from "../../../src/message/formats/broker-format.ts";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import { createAdmin, formats, PermanentError, postgres, type MessageHandler } from "../../../src/index.ts";
import type { Format, RawDelivery } from "../../../src/message/formats/format.ts";
import { decodeAll } from "../../../src/message/formats/undecoded.ts";
import { fateOf } from "../../../src/store/quarantine/fate.ts";
import type { PostgresOptions } from "../../../src/store/postgres.ts";
import { tenantDatabase } from "../../inbox/many-schemas/support.ts";
import { listSource } from "../../inbox/waiting/support.ts";
import { moveHorizon } from "../../support/horizon.ts";
import { keepLog } from "../../support/log.ts";
import { testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { ann, codeOf, consumer, testStore } from "./support.ts";
import { TestRoute } from "../../support/route.ts";
import { scheduledCall } from "../../support/scheduled-call.ts";

async function shop(t: TestContext, options: Pick<PostgresOptions, "payloadKeys"> = {}) {
  const made = await testStore(t, options);
  const { store, admin } = made;
  const { logger, logged } = keepLog();
  const inbox = new TestRoute({ store, consumer, logger });
  const refunds = new TestRoute({ store, consumer, logger, route: "refunds" });
  const applied: string[] = [];
  const handler: MessageHandler = (one) =>
    void applied.push([one.tenant, one.producer, one.id, one.key, one.text()].filter(Boolean).join(" "));
  return {
    ...made,
    ...{ inbox, refunds, applied, handler, logged, logger },
    /** Reads deliveries as a source does, and processes them. */
    async receive(format: Format, ...deliveries: readonly RawDelivery[]) {
      const reader = createItemReader(format);
      for (const delivery of deliveries)
        for (const one of await decodeAll(reader.read(delivery))) await inbox.process(one, handler);
    },
    async retryAll() {
      const expected = await admin.countQuarantine({ code: "malformed" }, "retry");
      const { done, skipped } = await admin.decideMany("retry", { code: "malformed" }, { ...ann, expected });
      return [done, skipped];
    },
    work: (format: Format) => inbox.work(handler, { format, untilDrained: true }).finished,
    codes: async () => (await admin.listQuarantine()).map(({ code }) => code).sort(),
  };
}

/** A decoder whose registry lacks the schema at first. The wire format is the text backwards. */
function registry(inner: Format) {
  const state = { is: "lacking" as "lacking" | "down" | "complete" };
  const format = formats.decoded((body) => {
    if (state.is === "lacking") throw new PermanentError("schema 7 is not registered");
    if (state.is === "down") throw Object.assign(new Error("no connection"), { code: "ECONNREFUSED" });
    return body.reverse();
  }, inner);
  return { state, format };
}
const encoded = (value: object): Buffer => Buffer.from(JSON.stringify(value)).reverse();
const byField = formats.json({ idPath: "/id", producer: "shop" });

for (const isEncrypted of [false, true])
  test(`one retry reads malformed deliveries again, with the id that they would have had${isEncrypted ? ", encrypted" : ""}`, async (t) => {
    const key = { id: "k1", key: randomBytes(32) };
    const payloadKeys = isEncrypted ? { current: () => key, byId: () => key } : undefined;
    const { receive, retryAll, work, applied, codes, pool } = await shop(t, { payloadKeys });
    // Its id is a property of the broker, and its producer is the queue.
    const { state, format } = registry(formats.rabbitmq({ producer: (queue) => queue }));
    const deliveries = [1, 2].map((n) => ({
      ...{ body: encoded({ n }), properties: { messageId: `p-${n}` } },
      ...{ channel: "payments", tenant: "north", key: "a" },
    }));
    await receive(format, ...deliveries);
    const { rows } = await pool.query("select from waiting where headers like '%payments%'");
    assert.equal(rows.length, isEncrypted ? 0 : 2);
    state.is = "complete";
    assert.deepEqual(
      [await retryAll(), await retryAll()],
      [
        [2, 0],
        [0, 0],
      ],
    );
    await work(format);
    await receive(format, ...deliveries);
    assert.deepEqual(applied, ['north payments p-1 a {"n":1}', 'north payments p-2 a {"n":2}']);
    assert.deepEqual([await codes(), (await pool.query("select from waiting")).rowCount], [[], 0]);
  });

test("a delivery stays open while its registry is down, and gets a new entry if it is still malformed", async (t) => {
  const { receive, work, admin, store, logged, applied } = await shop(t);
  const { state, format } = registry(byField);
  await receive(format, { body: encoded({ id: "p-1" }) });
  const { id } = (await admin.listQuarantine())[0]!;
  await admin.decide("retry", id, ann);
  state.is = "down";
  await work(format);
  assert.equal((await fateOf(store, id))?.is, "unread");
  assert.match(logged.join(), /was not read again/);

  state.is = "lacking";
  await work(format);
  const [next, ...others] = await admin.listQuarantine();
  assert.deepEqual([next!.previousId, others, (await fateOf(store, id))?.is], [id, [], "failed"]);
  state.is = "complete";
  await admin.decide("retry", next!.id, ann);
  await work(format);
  assert.deepEqual([applied.length, (await fateOf(store, next!.id))?.is], [1, "done"]);
});

test("a wrong decoder can be replaced, although the entry shows what it returned", async (t) => {
  const { receive, retryAll, work, applied } = await shop(t);
  await receive(
    formats.decoded(() => "{ nonsense", byField),
    { body: encoded({ id: "p-1" }) },
  );
  await retryAll();
  await work(formats.decoded((body) => body.reverse(), byField));
  assert.deepEqual(applied, ['shop p-1 {"id":"p-1"}']);
});

const broken = formats.custom(() => {
  throw new Error("a bug");
});
const list = formats.custom(({ body }) =>
  (JSON.parse(Buffer.from(body!).toString()) as [id: string, payload: string][]).map(([id, payload]) => ({
    producer: "shop",
    id,
    payload,
  })),
);

test("a delivery may hold new messages, copies, conflicts, or nothing", async (t) => {
  const { receive, retryAll, work, applied, codes, admin } = await shop(t);
  await receive(list, { body: '[["old","1"],["taken","1"]]' });
  await receive(
    broken,
    { body: '[["old","1"],["taken","2"],["new","1"],["new","1"],["","1"]]' },
    { body: "[]" },
  );
  await retryAll();
  await work(list);
  assert.deepEqual(applied, ["shop old 1", "shop taken 1", "shop new 1"]);
  assert.equal((await codes()).length, 2);
  assert.ok((await codes()).includes("payload-conflict"));
  const [empty] = await admin.listQuarantine({ status: "discarded" });
  assert.equal(Buffer.from((await admin.entry(empty!.id))!.body!.payload!).toString(), "[]");
});

test("a delivery that is older than the ids is late, because a copy may have been applied", async (t) => {
  const { receive, retryAll, work, applied, codes, store, pool } = await shop(t);
  await receive(broken, { body: '{"id":"p-1"}' });
  await pool.query("update quarantine set first_failed_at = now() - interval '40 days'");
  await moveHorizon(store, consumer, { windowMs: 30 * 86_400_000 });
  await retryAll();
  await work(byField);
  assert.deepEqual([applied, await codes()], [[], ["late"]]);
});

test("only a worker of the delivery's route reads it, and not after a discard", async (t) => {
  const { receive, retryAll, inbox, refunds, handler, applied, admin } = await shop(t);
  await receive(broken, { body: '{"id":"p-1"}' }, { body: '{"id":"p-2"}' });
  await retryAll();
  await refunds.work(handler, { format: byField, untilDrained: true }).finished;
  assert.deepEqual(applied, []);
  const [second, first] = await admin.listQuarantine();
  await admin.decide("discard", second!.id, ann);
  await inbox.run({ ...listSource([]), name: "orders", format: byField }, handler).finished;
  assert.deepEqual(applied, ['shop p-1 {"id":"p-1"}']);
  assert.equal(await codeOf(admin.decide("discard", first!.id, ann)), "already-decided");
});

test("three running workers with one connection each read every delivery once", async (t) => {
  const { receive, retryAll, handler, applied, codes, url, schema, logger } = await shop(t);
  const bodies = Array.from({ length: 30 }, (_, n) => ({ body: n % 3 === 0 ? "{" : `{"id":"p-${n}"}` }));
  await receive(broken, ...bodies);
  const workers = [];
  for (let i = 0; i < 3; i++) {
    const store = postgres(await testPool(t, { url, schema, max: 1 }), { schema });
    workers.push(
      new TestRoute({ store, consumer, logger }).work(handler, { format: byField, listen: false }),
    );
  }
  await retryAll();
  await until(async () => applied.length >= 20 && (await codes()).length === 10);
  await Promise.all(workers.map((one) => one.stop()));
  assert.deepEqual([applied.length, new Set(applied).size, (await codes()).length], [20, 20, 10]);
});

test("the worker of an HTTP receiver reads a request again, with its headers", async (t) => {
  const { store, logger, handler, retryAll, applied } = await shop(t);
  const { state, format } = registry(formats.header({ idHeader: "event-id", producer: "shop" }));
  const route = new TestRoute({ store, consumer, logger, format, webhook: { verify: () => true } }).open(
    handler,
  );
  const receiver = route.receiver();
  const request = { method: "POST", body: encoded({ n: 1 }), headers: { "event-id": "e-1" } };
  await receiver(new Request("http://localhost/hooks", request));
  state.is = "complete";
  assert.deepEqual(await retryAll(), [1, 0]);
  await route.work({ untilDrained: true }).finished;
  await receiver(new Request("http://localhost/hooks", request));
  assert.deepEqual(applied, ['shop e-1 {"n":1}']);
});

test("an entry of an earlier release is read with its topic, and never with the name of a stream as its subject", async (t) => {
  const { inbox, handler, retryAll, work, applied, codes } = await shop(t);
  for (const origin of [
    { source: "payments", partition: 0, position: "7" },
    { source: "STREAM", position: "8" },
  ]) {
    const [item] = broken.read({ body: "{}", headers: { id: origin.position }, origin, tenant: "north" });
    assert.ok(item?.kind === "message");
    await inbox.process(item.received, handler);
  }
  await retryAll();
  await work(formats.header({ idHeader: "id", producer: (topic) => topic }));
  assert.deepEqual([applied, (await codes()).length], [["north payments 7 {}"], 1]);
});

test("a worker that does what is due reads a retried delivery, and applies it in the same call", async (t) => {
  const { receive, retryAll, inbox, handler, applied } = await shop(t);
  await receive(broken, { body: '{"id":"p-1"}' });
  await retryAll();
  await inbox.work(handler, { format: byField, call: scheduledCall() }).finished;
  assert.deepEqual(applied, ['shop p-1 {"id":"p-1"}']);
});

test("with a schema for each tenant, a delivery that is read again is applied in the schema of its tenant", async (t) => {
  const { pool } = await tenantDatabase(t, ["north"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" });
  const inbox = new TestRoute({ store, consumer, logger: keepLog().logger });
  const handler: MessageHandler = (_, { tx }) =>
    tx.query("update account set balance = balance + 5 where id = 'a0'");
  await inbox.process(createItemReader(broken).read({ body: '{"id":"p-1"}', tenant: "north" })[0]!, handler);
  await createAdmin({ store: postgres(pool) }).decide("retry", "1", ann);
  await inbox.work(handler, { format: byField, untilDrained: true }).finished;
  const { rows } = await pool.query("select sum(balance)::int from tenant_north.account");
  assert.deepEqual(rows, [{ sum: 5 }]);
});

test("a retry of all leaves out a delivery with the bytes of one that was repaired, also after a purge", async (t) => {
  const { receive, retryAll, work, applied, admin, store } = await shop(t);
  await receive(broken, ...["p-1", "p-1", "p-2"].map((id) => ({ body: JSON.stringify({ id }) })));
  const [, copy, first] = await admin.listQuarantine();
  await admin.repair(first!.id, { id: "by-hand", producer: "shop" }, ann);
  await work(byField);
  await admin.purge({ decidedBeforeMs: 0 }, ann);
  assert.deepEqual(await retryAll(), [1, 0]);
  await work(byField);
  assert.deepEqual(applied, ['shop by-hand {"id":"p-1"}', 'shop p-2 {"id":"p-2"}']);
  assert.equal((await fateOf(store, copy!.id))?.is, "alike");
  await admin.decide("retry", copy!.id, ann);
  await work(byField);
  assert.equal(applied.length, 3, "a person may know that it is another message");
});

test("a run does not read the delivery of another route with its own format", async (t) => {
  const { receive, retryAll, refunds, handler, applied, codes } = await shop(t);
  await receive(broken, { body: '{"id":"p-1"}' });
  await retryAll();
  const format = formats.json({ idPath: "/id", producer: "bank" });
  await refunds.run({ ...listSource([]), name: "refunds", format }, handler).finished;
  assert.deepEqual([applied, await codes()], [[], ["malformed"]]);
});

test("erase reaches the entry of a delivery that was read again", async (t) => {
  const { receive, retryAll, work, admin } = await shop(t);
  await receive(broken, { body: '{"id":"p-1"}', key: "jane" });
  await retryAll();
  await work(byField);
  await admin.erase(consumer, { tenant: "", producer: "shop", id: "p-1" }, ann);
  const [entry] = await admin.listQuarantine({ status: "all" });
  assert.deepEqual([entry!.key, entry!.error], [undefined, "erased"]);
});

const inSns = (Message: string) =>
  JSON.stringify({ Type: "Notification", MessageId: "n", TopicArn: "arn", Message });
const fromFifo = (format: Format, Body: string) =>
  readRaw(
    { MessageId: "m", Body, Attributes: { MessageGroupId: "group" } },
    { queueName: "orders.fifo", fifo: true, items: createItemReader(sqsQueueFormat(format)) },
  );
const inGroups = {
  "a FIFO queue": fromFifo,
  "SNS and a FIFO queue": (format: Format, body: string) => fromFifo(format, inSns(body)),
  "an ordered subscription": (format: Format, body: string) =>
    createItemReader(pubsubFormat(format)).read(
      pubsubDelivery({ messageId: "m", body, attributes: {}, orderingKey: "group" }, { channel: "orders" }),
    ),
};

for (const [name, read] of Object.entries(inGroups))
  test(`a delivery of ${name} keeps its group as the key, if a worker without the source reads it again`, async (t) => {
    const { inbox, handler, retryAll, work, applied } = await shop(t);
    const broken = formats.custom(() => assert.fail("a bad release"));
    for (const one of read(broken, JSON.stringify({ id: "a", account: "ann" })))
      await inbox.process(one, handler);
    assert.deepEqual(await retryAll(), [1, 0]);
    await work(formats.json({ idPath: "/id", producer: "shop", keyPath: "/account" }));
    assert.match(applied.join(), /^shop a group /);
  });
