import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import test from "node:test";
import { z } from "zod";
import {
  byType,
  idempotent,
  PermanentError,
  versions,
  type MessageHandler,
  type Message,
} from "../../src/index.ts";
import { planReplay, replay } from "../../src/replay.ts";
import { books, quietly } from "../consumer/support.ts";
import { correction, decider, order, rebuild, releases, replayed } from "./using.ts";

const kept = { history: "7d", handler() {} };
const plain = { handler() {} };
const range = (count: number): string[] => Array.from({ length: count }, (_, n) => `m${n}`);
const partsOf = ({ tenant, producer, id, key, type, time, headers, origin, data }: Message) =>
  structuredClone({ tenant, producer, id, key, type, time, headers, origin, data });

test("a replay gives each message as the first time, decrypted, in order and once", async (t) => {
  const { open } = await releases(t);
  const key = randomBytes(32);
  const first: Message[] = [];
  const routes = {
    orders: {
      ...kept,
      validate: z.object({ n: z.coerce.number() }),
      handler: (one: Message) => void first.push(one),
    },
  };
  const consumer = open(routes, { payloadKeys: { current: () => ({ id: "k1", key }), byId: () => key } });
  const more = { tenant: "north", time: new Date(), headers: { trace: "t" }, payload: '{"n":"5"}' };
  const origin = { source: "orders", partition: 1, position: "7" };
  await consumer.route("orders").processBatch(range(40).map((id) => order(id, { ...more, origin })));
  for (const policy of [
    rebuild,
    correction,
    { kind: "projection", name: "p", version: 1, of: "shop" } as const,
  ]) {
    const { messages, wouldRun, warned } = await replayed(consumer, { policy });
    assert.deepEqual([messages.map(partsOf), wouldRun, warned], [first.map(partsOf), 40, ""]);
    assert.deepEqual((await replayed(consumer, { policy })).ids, []);
  }
  await assert.rejects(replayed(open(routes)), /"m0" in the history is encrypted/);
});

test("a range and a type choose messages, and a wrong range is refused", async (t) => {
  const { open, pool } = await releases(t);
  const consumer = open({ orders: kept });
  for (const id of ["1", "2", "3", "4"])
    await consumer.route("orders").process(order(id, { type: id === "3" ? "other" : "paid" }));
  await pool.query(
    "update inbox.inbox_history set handled_at = ('2020-01-0' || message_id || 'T00:00Z')::timestamptz",
  );
  const [from, until] = [new Date("2020-01-02"), new Date("2020-01-04")];
  assert.deepEqual((await replayed(consumer, { source: { history: { from, until, type: "paid" } } })).ids, [
    "2",
  ]);
  assert.deepEqual((await replayed(consumer, { source: { history: { from } } })).ids, ["3", "4"]);
  for (const history of [
    { from: until, until: from },
    { since: from },
    { from: "2020" },
    { type: "" },
    false,
  ])
    await assert.rejects(replayed(consumer, { source: { history } as never }), { code: "invalid-option" });
});

test("a stopped replay continues behind what it has settled, and leaves what the service applies meanwhile to the next", async (t) => {
  const { open, pool } = await releases(t);
  const consumer = open({ orders: kept });
  await consumer.route("orders").processBatch(range(200).map((id) => order(id)));
  await pool.query("update inbox.inbox_history set handled_at = handled_at - interval '1 hour'");
  const ids: string[] = [];
  const options = {
    consumer,
    route: "orders",
    policy: rebuild,
    source: { history: true },
    ...decider,
  } as const;
  const running = replay({
    ...options,
    handler({ id }) {
      if (ids.push(id) === 100) void running.stop();
    },
  });
  assert.equal((await running.finished).ended, "stopped");
  const handler = async ({ id }: Message) => {
    if (ids.push(id) === 150) await consumer.route("orders").process(order("new", { key: "other" }));
  };
  const { counts } = await replay({ ...options, handler }).finished;
  assert.deepEqual(ids, range(200));
  assert.ok(counts.duplicates < 64, `${counts.duplicates} duplicates`);
  assert.deepEqual((await replayed(consumer)).ids, ["new"]);
});

test("a rebuild gets what was ignored if its handler takes it, and one shape of each id", async (t) => {
  const { open, admin } = await releases(t);
  const shape = (id: string, payload: string) =>
    order(id, { payload, type: id === "ping" ? "ping" : "paid" });
  const ignoring = (payload: string) => (message: Message) =>
    message.text() === payload || message.type === "ping";
  const consumer = open({ orders: { ...kept, ignore: ignoring("1") } });
  for (const one of [
    shape("a", "1"),
    shape("a", "2"),
    shape("b", "2"),
    shape("b", "1"),
    shape("ping", "3"),
    shape("ping", "4"),
  ])
    await consumer.route("orders").process(one);
  const shapes = async (orders: object, more: object) =>
    (await replayed(open({ orders: { ...kept, ...orders } }), more)).messages.map(
      (one) => one.id + one.text(),
    );
  const as = (name: string) => ({ policy: { ...rebuild, consumer: name } });
  assert.deepEqual(await shapes({}, { policy: correction }), ["a2", "b2"]);
  assert.deepEqual(await shapes({}, as("all")), ["a2", "b2", "ping3"]);
  const handler = byType({ paid() {} }, { others: "ignore" });
  assert.equal((await replayed(consumer, { ...as("paid"), handler })).counts.deliveries, 2);
  assert.deepEqual((await shapes({ ignore: ignoring("2") }, as("other"))).sort(), ["a1", "b1"]);
  assert.equal(await admin.countQuarantine(), 0);
});

test("a repaired message is replayed as repaired, a discarded one not at all, and an erased one is named", async (t) => {
  const { open, admin, booked, bookings } = await releases(t);
  const refuses = (message: Message, context: Parameters<MessageHandler>[1]) => {
    if (message.text() === "0") throw new PermanentError("No.");
    return books("shop")(message, context);
  };
  const consumer = open({ orders: { ...kept, handler: refuses } });
  const wrong = (id: string) => order(id, { key: id, payload: "0" });
  await consumer.route("orders").processBatch([order("erased"), ...["typo", "renamed", "fraud"].map(wrong)]);
  for (const { id, messageId } of await admin.listQuarantine({}))
    if (messageId === "fraud") await admin.decide("discard", id, decider);
    else await admin.repair(id, { payload: "1", ...(messageId === "renamed" && { id: "right" }) }, decider);
  await consumer.start(quietly);
  await booked(3);
  await admin.erase("shop", { tenant: "", producer: "shop", id: "erased" }, decider);
  for (const policy of [rebuild, correction]) {
    const { messages, warned } = await replayed(consumer, { policy, source: { history: { type: "paid" } } });
    assert.deepEqual(messages.map((one) => one.id + one.text()).sort(), ["right1", "typo1"]);
    assert.match(warned, /^[^\n]* has 1 erased message, which the replay leaves out: "erased"\.$/);
  }
  const view = open({ orders: { handler: books("view") } }, { name: "view" });
  assert.equal((await view.route("orders").process(wrong("typo"))).outcome, "duplicate");
  assert.equal((await bookings()).length, 3);
});

test("routes without ids are corrected and rebuilt once, and refused after a release without the history", async (t) => {
  const protections = [idempotent(), versions({ entity: () => "e", version: ({ id }) => id })];
  for (const protect of protections) {
    const { open } = await releases(t);
    const consumer = open({ orders: { ...kept, protect } });
    for (const id of ["1", "2"]) await consumer.route("orders").process(order(id));
    for (const policy of [correction, rebuild])
      for (const ids of [["1", "2"], []]) assert.deepEqual((await replayed(consumer, { policy })).ids, ids);
    await open({ orders: { ...plain, protect } })
      .route("orders")
      .process(order("3"));
    await assert.rejects(replayed(consumer), /has run without the option history, and no ids are kept/);
  }
});

test("a fresh consumer is not refused beside a route without a history, and a replica without the option makes a gap", async (t) => {
  const { open, pool } = await releases(t);
  const consumer = open({ orders: kept, others: plain });
  await consumer.route("others").process(order("other 1"));
  await consumer.route("orders").process(order("a"));
  await consumer.route("others").process(order("other 2"));
  await pool.query("update inbox.retention set deleted_to = now(), horizon = now()");
  assert.deepEqual((await replayed(consumer)).ids, ["a"]);
  await pool.query("update inbox.retention set deleted_to = '-infinity', horizon = '-infinity'");

  const replica = open({ orders: plain, others: plain });
  await replica.route("orders").process(order("b"));
  const next = open({ orders: kept, others: plain });
  await next.route("orders").process(order("c"));
  await assert.rejects(replayed(next), {
    code: "replay-refused",
    message: /lacks 3 messages.*without a history: others\..*--allow-doubts/,
  });
  const { rows } = await pool.query<{ from: Date }>(
    "select clock_timestamp() + interval '1 ms' as from, pg_sleep(0.002)",
  );
  const source = { history: { from: rows[0]!.from } };
  await next.route("others").process(order("other 3", { producer: "bank" }));
  assert.equal((await replayed(next, { source })).warned, "");
  await replica.route("orders").process(order("d"));
  await assert.rejects(replayed(next, { source }), /lacks 1 message, such as "d"/);
  await assert.rejects(replayed(next, { source, policy: correction }), /lacks 1 message/);
  assert.match(
    (await replayed(next, { source, policy: correction, allowDoubts: true })).warned,
    /lacks 1 message/,
  );
  assert.deepEqual((await replayed(next, { allowDoubts: true })).ids, ["c"]);
});

test("a rebuild is refused if the history began too late, has lost its start, or has another name", async (t) => {
  const { open, pool } = await releases(t);
  const before = open({ orders: { ...plain, ignore: () => true } });
  await before.route("orders").process(order("ignored"));
  await assert.rejects(replayed(before), /has never had the option history/);
  const consumer = open({ orders: kept });
  await consumer.route("orders").process(order("a"));
  await assert.rejects(replayed(consumer), /lacks 1 message, such as "ignored"/);
  assert.equal((await replayed(consumer, { policy: correction })).warned, "");
  await pool.query("delete from inbox.message where message_id = 'ignored'");
  await pool.query("update inbox.retention set deleted_to = now(), horizon = now()");
  await assert.rejects(replayed(consumer), /no ids are kept that show what it applied before/);
  await pool.query("update inbox.retention set deleted_to = '-infinity'");

  const renamed = open({ sales: kept });
  await renamed.route("sales").process(order("b"));
  await assert.rejects(replayed(renamed, { route: "sales" }), /under the name "orders".*formerNames/);
  const declared = open({ sales: { ...kept, formerNames: ["orders"] } });
  assert.deepEqual((await replayed(declared, { route: "sales" })).ids, ["a", "b"]);
  await pool.query("select inbox.forget_history('shop', 'orders', now(), 10)");
  await assert.rejects(replayed(declared, { route: "sales" }), /does not reach back far enough/);
});

test("the next version reads the history of the one before, and keeps its own", async (t) => {
  const { open, bookings } = await releases(t);
  const version = (n: number, types: readonly string[]) => {
    const handlers = Object.fromEntries(types.map((type) => [type, books(`v${n}`)]));
    return open({ orders: { ...kept, handler: byType(handlers, { others: "ignore" }) } }, { name: `p@${n}` });
  };
  await version(1, ["paid"])
    .route("orders")
    .processBatch([order("a"), order("b", { type: "refunded" })]);
  for (const [n, types] of [
    [2, ["paid"]],
    [3, ["paid", "refunded"]],
  ] as const) {
    const policy = { kind: "projection", name: "p", version: n } as const;
    await replay({
      consumer: version(n, types),
      route: "orders",
      policy,
      source: { history: true },
      ...decider,
    }).finished;
  }
  assert.deepEqual(await bookings(), ["v1: a", "v2: a", "v3: a", "v3: b"]);
  const policy = { kind: "projection", name: "p", version: 4 } as const;
  const consumer = open({ sales: kept }, { name: "p@4" });
  await assert.rejects(
    planReplay({ consumer, route: "sales", policy, source: { history: true } }),
    /has only the routes orders/,
  );
});

test("with many schemas, each replay reads its own tenant", async (t) => {
  const { open } = await releases(t, ["a", "b"]);
  const consumer = open(
    { orders: kept, others: plain },
    { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" },
  );
  for (const tenant of ["a", "b"])
    for (const route of ["others", "orders"])
      await consumer.route(route).process(order(`${route} ${tenant}`, { tenant }));
  for (const tenant of ["a", "b"])
    assert.deepEqual((await replayed(consumer, { schema: `tenant_${tenant}` })).ids, [`orders ${tenant}`]);
});
