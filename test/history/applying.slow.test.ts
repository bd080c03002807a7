import assert from "node:assert/strict";
import test from "node:test";
import { byType, idempotent, PermanentError, type Message, type MessageHandler } from "../../src/index.ts";
import { doneCount, leftCount } from "../../src/store/quarantine/decision.ts";
import { addTenant } from "../inbox/many-schemas/support.ts";
import { books } from "../consumer/support.ts";
import { applied, decider, ignoredOf, order, releases } from "./using.ts";

const ignoring = { history: "7d", ignore: () => true, handler() {} };
const taking = { history: "7d", handler: books("new") };

test("ignored messages are applied in order and once, whenever their sender repeats them, and by two commands at a time", async (t) => {
  const { open, bookings, admin } = await releases(t);
  const ids = Array.from({ length: 40 }, (_, n) => `m${n}`);
  await open({ orders: ignoring })
    .route("orders")
    .processBatch(ids.map((id) => order(id)));
  const [one, other] = [open({ orders: taking }), open({ orders: taking })];
  await one.route("orders").process(order("m0"));
  const found = [await ignoredOf(one), await ignoredOf(other)];
  assert.deepEqual([found[0]!.wouldRun, await admin.decisions()], [39, []]);
  await one.route("orders").process(order("m1", { payload: '"another shape"' }));
  await Promise.all(found.map((ignored) => ignored.apply(decider, assert.fail)));
  assert.equal((await one.route("orders").process(order("m2"))).outcome, "duplicate");
  assert.deepEqual(
    await bookings(),
    ids.map((id) => `new: ${id}`),
  );
  assert.deepEqual([(await ignoredOf(one)).wouldRun, await admin.countQuarantine()], [0, 0]);
  const decisions = await admin.decisions();
  assert.deepEqual(
    decisions.map(({ kind, why }) => `${kind} ${why}`),
    ["apply asked", "apply asked"],
  );
  assert.equal(doneCount(decisions[0]!)! + doneCount(decisions[1]!)!, 38);
  assert.deepEqual(decisions.map(leftCount), [0, 0]);
});

test("another shape that is applied while the command runs is no conflict", async (t) => {
  const { open, bookings, admin } = await releases(t);
  const before = open({ orders: ignoring });
  // In one batch, different keys would enter the history in any order.
  for (const one of [order("a"), order("b", { key: "b" })]) await before.route("orders").process(one);
  const service = open({ orders: taking });
  const handler = async () =>
    void (await service.route("orders").process(order("b", { key: "b", payload: "2" })));
  assert.deepEqual(await applied(open({ orders: { ...taking, handler } })), { applied: 1, known: 1 });
  assert.deepEqual([await bookings(), await admin.countQuarantine()], [["new: b"], 0]);
});

test("an id that was applied elsewhere, discarded or erased is left out, and two shapes are applied once", async (t) => {
  const { open, bookings, admin } = await releases(t);
  const refuse = (): never => {
    throw new PermanentError("No.");
  };
  const others = { plain: { handler: books("other") }, refusing: { handler: refuse } };
  const before = open({ orders: ignoring, ...others });
  for (const id of ["elsewhere", "discarded", "erased", "shapes"])
    await before.route("orders").process(order(id));
  await before.route("orders").process(order("shapes", { payload: "2" }));
  await before.route("plain").process(order("elsewhere", { payload: "2" }));
  await before.route("refusing").process(order("discarded", { payload: "2" }));
  await admin.decide("discard", (await admin.listQuarantine({}))[0]!.id, decider);
  await admin.erase("shop", { tenant: "", producer: "shop", id: "erased" }, decider);
  assert.deepEqual(await applied(open({ orders: taking, ...others })), { applied: 1, known: 3, erased: 1 });
  assert.deepEqual(
    [await bookings(), await admin.countQuarantine({ status: "open" })],
    [["other: elsewhere", "new: shapes"], 0],
  );
});

test("what the handler still ignores stays ignored, also behind a wrapper and without ids", async (t) => {
  for (const protect of [undefined, idempotent()]) {
    const { open, bookings } = await releases(t);
    await open({ orders: { ...ignoring, protect } })
      .route("orders")
      .process(order("a"));
    await assert.rejects(ignoredOf(open({ orders: { protect, handler() {} } })), /has no history/);
    const old = byType({ other() {} }, { others: "ignore" });
    const wrapped: MessageHandler = (message, context) => old(message, context);
    for (const handler of [old, wrapped])
      assert.deepEqual(await applied(open({ orders: { ...taking, protect, handler } })), { stillIgnored: 1 });
    for (const counts of [{ applied: 1 }, {}])
      assert.deepEqual(await applied(open({ orders: { ...taking, protect } })), counts);
    assert.deepEqual(await bookings(), ["new: a"]);
  }
});

test("a failure holds back its key, a pause holds back all, and a late message goes to quarantine", async (t) => {
  const { open, bookings, admin, pool } = await releases(t);
  const all = [
    order("a"),
    order("b"),
    order("c", { key: "c" }),
    order("old", { key: "old", time: new Date("2001-01-01") }),
  ];
  const before = open({ orders: ignoring });
  for (const one of all) await before.route("orders").process(one);
  await pool.query("update inbox.retention set deleted_to = '2010-01-01', horizon = '2010-01-01'");
  await pool.query("select inbox.raise_mark()");
  await pool.query("select inbox.publish_horizon()");
  await admin.pause("shop", decider);
  assert.deepEqual(await applied(open({ orders: taking })), { paused: true });
  const [stopped] = await admin.decisions();
  assert.deepEqual([leftCount(stopped!), stopped!.finishedAt], [stopped!.subject["confirmed"], undefined]);
  await admin.resume("shop", decider);
  const handler = (message: Message, context: Parameters<MessageHandler>[1]) =>
    message.id === "a" ? assert.fail("Not now.") : taking.handler(message, context);
  assert.deepEqual(await applied(open({ orders: { ...taking, handler } })), {
    applied: 1,
    failed: 1,
    heldBack: 1,
    late: 1,
  });
  assert.deepEqual(await applied(open({ orders: taking })), { applied: 2, known: 1 });
  assert.deepEqual(await bookings(), ["new: c", "new: a", "new: b"]);
  assert.deepEqual(
    (await admin.listQuarantine({})).map(({ code }) => code),
    ["late"],
  );
});

test("with many schemas, each schema applies its own, also what was ignored before it existed", async (t) => {
  const { open, bookings, pool } = await releases(t, ["a"]);
  const many = { schema: ({ tenant }: Pick<Message, "tenant">) => `tenant_${tenant}`, schemas: "tenant_*" };
  const before = open({ orders: ignoring }, many);
  for (const tenant of ["a", "b"]) await before.route("orders").accept(order(tenant, { tenant }));
  await addTenant(pool, "b");
  const consumer = open({ orders: taking }, many);
  for (const tenant of ["a", "b"])
    assert.deepEqual(await applied(consumer, "orders", `tenant_${tenant}`), { applied: 1 });
  assert.deepEqual(await applied(consumer, "orders", "tenant_b"), { known: 1 });
  assert.deepEqual(await bookings(), ["new: a", "new: b"]);
});

test("it tells of messages that were ignored before the history began", async (t) => {
  const { open } = await releases(t);
  const ignoring = { ignore: () => true, handler() {} };
  await open({ orders: ignoring }).route("orders").process(order("early"));
  const consumer = open({ orders: { ...ignoring, history: "7d" } });
  await consumer.route("orders").process(order("kept"));
  assert.match((await ignoredOf(consumer)).gaps.join(), /lacks 1 message, such as "early"/);
});

test("in a large ledger it looks at a sample, and still tells of a small gap and of a large one", async (t) => {
  const { open, pool } = await releases(t);
  const ignoring = { ignore: () => true, handler() {} };
  const fill = (consumer: string) =>
    pool.query(
      `insert into inbox.message (digest, processed_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint)
       select inbox.digest_of($1, '', 'shop', 'n' || n), now(), $1, '', 'shop', 'n' || n, 'b', '1', '' from generate_series(1, 10000) n`,
      [consumer],
    );
  await fill("other");
  await open({ orders: ignoring }).route("orders").process(order("early"));
  const consumer = open({ orders: { ...ignoring, history: "7d" } });
  await consumer.route("orders").process(order("kept"));
  assert.match(
    (await ignoredOf(consumer)).gaps.join(),
    /has run without the option history, so the history may lack what it handled\. It may have gone on after/,
  );
  await fill("shop");
  assert.match((await ignoredOf(consumer)).gaps.join(), /lacks at least \d{3,4} messages/);
});
