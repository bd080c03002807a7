import assert from "node:assert/strict";
import { test } from "node:test";
import {
  byType,
  defineConsumer,
  formats,
  ignored,
  quarantine,
  sql,
  versions,
  type Consumer,
  type Delivery,
  type Message,
  type MessageHandler,
  type Source,
} from "../../src/index.ts";
import { replayRoute } from "../../src/consumer/replay-route.ts";
import type { ForSource } from "../../src/consumer/route-definition.ts";
import { createMessage } from "../../src/message/create-message.ts";
import { reconcile } from "../../src/operate/reconcile/reconcile.ts";
import { sentInbox, sentQuery } from "../../src/operate/reconcile/sent-query.ts";
import { listFailing } from "../../src/store/stuck/failing.ts";
import { logSource, taken, upTo } from "../inbox/claim/log-support.ts";
import { inTransaction } from "../outbox/support.ts";
import { until } from "../support/wait.ts";
import { books, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

const due = { timeLimitMs: 30_000 };
const event = (id: string, shape = "old", type = "paid") => ({
  producer: "shop",
  id,
  key: id,
  type,
  payload: JSON.stringify({ id, type, shape }),
});
type Event = ReturnType<typeof event>;
const isNewShape = (message: Message): boolean => (message.json() as { shape: string }).shape === "new";
const others = byType({ updated: books("other") }, { others: "ignore" });
const pays = byType({ paid: books("paid") }, { others: "ignore" });
const wrapped: MessageHandler = async (message, context) => (await others(message, context)) as unknown;

/** Reads each request as a list of events. */
const format = formats.custom(({ body }) => JSON.parse(Buffer.from(body!).toString()) as Event[]);
const webhook = { keepFailed: true, verify: false } as const;

/** Delivers events once, and ends when all are settled. */
function sourceOf(events: readonly Event[], format: Source["format"]): Source {
  return {
    name: "events",
    format,
    temporary: true,
    async start(intake) {
      await intake.deliver(
        events.map((one): Delivery => ({ received: createMessage(one), redelivered: false })),
      );
      intake.end();
    },
    settle: () => Promise.resolve(),
    stop: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

async function post(consumer: Consumer, route: string, events: readonly Event[]): Promise<void> {
  const request = new Request("http://127.0.0.1/", { method: "POST", body: JSON.stringify(events) });
  assert.ok((await consumer.route(route).fetch(request)).ok);
}

type Send = (consumer: Consumer, route: string, events: readonly Event[]) => Promise<unknown>;

const ways: Readonly<Record<string, Send>> = {
  process: (consumer, route, events) => Promise.all(events.map((one) => consumer.route(route).process(one))),
  batch: (consumer, route, events) => consumer.route(route).processBatch(events),
  webhook: (consumer, route, events) => Promise.all(events.map((one) => post(consumer, route, [one]))),
  list: post,
  source: async (consumer, route, events) =>
    (await consumer.route(route).run(({ identity }) => sourceOf(events, identity))).finished,
  stored: (consumer, route, events) => Promise.all(events.map((one) => consumer.route(route).accept(one))),
};

for (const transactions of ["own", "shared"] as const)
  test(`by every way, an ignored copy leaves its id to the copy that a handler takes, in ${transactions} transactions`, async (t) => {
    const { options, closing, bookings, admin } = await shop(t);
    const common = { format, webhook, transactions };
    const routes = {
      payments: { ...common, handler: pays, ignore: isNewShape },
      customers: { ...common, handler: others },
      wrapped: { ...common, handler: wrapped, ignore: () => false },
    };
    const consumer = closing(defineConsumer({ ...options, routes }));
    const expected: string[] = [];
    for (const [way, send] of Object.entries(ways))
      for (const [route, shape] of [
        ["payments", "new"],
        ["customers", "old"],
        ["customers", "new"],
        ["wrapped", "old"],
      ] as const)
        for (const order of ["before", "beside", "after"]) {
          const ids = [1, 2, 3].map((n) => `${way} ${route} ${shape} ${order} ${n}`);
          // A stored copy holds its id until a wrapper has run.
          const mustRunFirst = way === "stored" && route === "wrapped";
          if (mustRunFirst && order === "beside") continue;
          const copies = ids.map((id) => event(id, shape));
          const mixed =
            route === "payments" ? event(`${ids[0]} mixed`) : event(`${ids[0]} mixed`, "old", "updated");
          const ignored = () => send(consumer, route, copies.toSpliced(1, 0, mixed));
          const handled = () =>
            send(
              consumer,
              "payments",
              ids.map((id) => event(id)),
            );
          if (order === "before") await ignored();
          if (mustRunFirst) await consumer.runDue(due);
          await Promise.all([order === "beside" && ignored(), handled()]);
          if (order === "after") await ignored();
          expected.push(
            ...ids.map((id) => `paid: ${id}`),
            `${route === "payments" ? "paid" : "other"}: ${mixed.id}`,
          );
        }
    await consumer.runDue(due);
    assert.deepEqual((await bookings()).toSorted(), expected.toSorted());
    assert.equal(await admin.countQuarantine(), 0);
  });

test("an ignored copy counts as applied once, and explain and reconcile know that it came", async (t) => {
  const { options, closing, admin, store, pool } = await shop(t);
  const routes = { payments: { handler: pays }, customers: { handler: others } };
  const consumer = closing(defineConsumer({ ...options, routes }));
  const outcomes: string[] = [];
  for (const [route, id] of [
    ["customers", "only"],
    ["customers", "only"],
    ["customers", "both"],
    ["payments", "both"],
    ["payments", "both"],
    ["payments", "first"],
    ["customers", "first"],
  ] as const)
    outcomes.push((await consumer.route(route).process(event(id))).outcome);
  assert.deepEqual(outcomes, [
    "applied",
    "duplicate",
    "applied",
    "applied",
    "duplicate",
    "applied",
    "duplicate",
  ]);

  const [only] = await admin.explain({ id: "only" });
  assert.deepEqual(
    [only?.state, only?.ledger, only?.ignoredAt instanceof Date],
    ["applied", undefined, true],
  );
  const both = await admin.explain({ id: "both" });
  assert.deepEqual(
    both.map(({ ledger, ignoredAt }) => [ledger !== undefined, ignoredAt !== undefined]),
    [[true, true]],
  );

  const span = { store, consumer: "shop", marginMs: 0, until: new Date(Date.now() + 3_600_000) };
  const text = "select id, 'shop' as producer from unnest('{only,both,first,lost}'::text[]) as id";
  const { applied, ignored, differences } = await reconcile({ ...span, sent: sentQuery(pool, text) });
  assert.deepEqual([applied, ignored, differences.missing, differences.extra], [3, 1, 1, 0]);
  assert.equal((await reconcile({ ...span, sent: sentInbox(store, { consumer: "shop" }) })).sent, 3);
});

test("a message that is ignored when it is retried gives its id back, also to a conflict that waits", async (t) => {
  const { options, closing, admin, bookings } = await shop(t);
  const strict = byType({ updated: books("other") }, { others: "quarantine" });
  const release = (handler: MessageHandler) =>
    closing(defineConsumer({ ...options, routes: { customers: { handler }, payments: { handler: pays } } }));
  const [before, after] = [release(strict), release(others)];
  for (const id of ["a", "b"]) await before.route("customers").process(event(id));
  assert.equal((await before.route("payments").process(event("b", "new"))).outcome, "conflict");
  const entries = await admin.listQuarantine({ status: "open" });
  for (const isConflict of [false, true]) {
    for (const { id, code } of entries)
      if ((code === "payload-conflict") === isConflict)
        await admin.decide("retry", id, { by: "ann", why: "mended" });
    await after.runDue(due);
  }
  assert.equal((await after.route("payments").process(event("a"))).outcome, "applied");
  assert.deepEqual(
    [await bookings(), await admin.countQuarantine({ status: "open" })],
    [["paid: b", "paid: a"], 0],
  );
});

test("a wrapper that works for an ignored type keeps the id, and one that only prepares the transaction does not", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const consumer = closing(
    defineConsumer({
      ...options,
      async around({ tx, messages: [message], outbox }, next) {
        await tx.query("select set_config('app.tenant', $1, true)", ["a"]);
        await tx.query("set local lock_timeout = 1000");
        if (message!.id === "writes")
          await tx.query(sql`insert into public.booking (entry) values ('audit')`);
        if (message!.id === "sends") outbox.send({ destination: "audit", json: {} });
        return next();
      },
      routes: { customers: { handler: others }, payments: { handler: pays } },
      destinations: { audit: () => assert.fail() },
    }),
  );
  for (const id of ["writes", "sends", "prepares"])
    for (const route of ["customers", "customers", "payments"] as const)
      await consumer.route(route).process(event(id));
  assert.deepEqual(await bookings(), ["audit", "paid: prepares"]);
});

test("an ignored copy leaves the id free with many schemas, with versions, and in the caller's transaction", async (t) => {
  const { options, closing, bookings, pool } = await shop(t, ["a"]);
  const routes = { payments: { handler: pays, ignore: isNewShape }, customers: { handler: wrapped } };
  const protect = versions({ entity: ({ id }) => id, version: () => 1 });
  const consumers = {
    schemas: closing(defineConsumer({ ...options, routes, schema: () => "tenant_a" })),
    versions: closing(defineConsumer({ ...options, name: "prices", routes, protect })),
  };
  for (const [id, consumer] of Object.entries(consumers)) {
    await consumer.route("customers").process(event(id));
    for (const shape of ["new", "old", "new", "old"])
      await consumer.route("payments").process(event(id, shape));
  }

  const plain = closing(defineConsumer({ ...options, routes }));
  for (const shape of ["new", "old", "new"])
    await inTransaction(pool, (tx) =>
      plain.route("payments").acceptInTransaction(tx, event("joined", shape)),
    );
  await plain.runDue(due);
  assert.deepEqual(await bookings(), ["paid: schemas", "paid: versions", "paid: joined"]);
});

test("a message goes to quarantine if ignore does not say yes or no", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const answers: Readonly<Record<string, () => unknown>> = {
    no: () => false,
    throws: () => assert.fail("no version"),
    promise: () => Promise.resolve(true),
    yes: () => true,
    nothing: () => undefined,
  };
  const ignore = ({ id }: Message) => answers[id]!() as boolean;
  const routes = { payments: { handler: pays, ignore, transactions: "shared" } } as const;
  const route = closing(defineConsumer({ ...options, routes })).route("payments");
  const processed = await route.processBatch(Object.keys(answers).map((id) => event(id)));
  assert.deepEqual(
    processed.map(({ outcome }) => outcome),
    ["applied", "rejected", "rejected", "applied", "rejected"],
  );
  assert.match(processed[1]!.error!.message, /ignore threw an error.*no version/);
  assert.deepEqual(await bookings(), ["paid: no"]);
  assert.deepEqual((await route.dryRun(event("yes"))).statements, []);
  assert.throws(
    () => defineConsumer({ ...options, routes: { a: { handler: pays, ignore: true as never } } }),
    /ignore must be a function/,
  );
});

test("a replay leaves out what its route ignores, and its own handler may take a type that the route's ignores", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const routes = { events: { format, handler: others, ignore: isNewShape } };
  const consumer = closing(defineConsumer({ ...options, routes }));
  const history = [event("a", "new"), event("a"), event("b"), event("b", "new")];
  for (const [version, handler] of [
    [1, undefined],
    [2, pays],
  ] as const) {
    const source = ({ identity }: ForSource) => ({
      name: "history",
      open: () => sourceOf(history, identity),
    });
    const policy = { kind: "projection", name: "report", of: "shop", version } as const;
    await replayRoute({
      consumer,
      route: "events",
      source,
      handler,
      policy,
      allowSameHandler: true,
      by: "ann",
      why: "a report",
    }).finished;
  }
  assert.deepEqual((await bookings()).toSorted(), ["paid: a", "paid: b"]);
});

test("a log moves past its ignored records, in order", async (t) => {
  const { options, closing, bookings, pool } = await shop(t);
  const ignore = (message: Message) => (message.json() as { offset: number }).offset % 4 > 1;
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: { log: { handler: books("log"), ignore, transactions: "shared" } },
    }),
  );
  const log = logSource();
  const run = await consumer.route("log").run(() => log.source);
  const settled = await log.deliver(await taken(log.take("log")), upTo(8));
  await run.stop();
  assert.ok(settled.every(({ kind }) => kind === "ack"));
  assert.deepEqual(
    await bookings(),
    [0, 1, 4, 5].map((offset) => `log: t1/0/${offset}`),
  );
  assert.deepEqual((await pool.query("select applied::int from inbox.log_owner")).rows, [{ applied: 7 }]);
});

test("with around, a copy of an ignored type is not stored, so another route gets its own copy", async (t) => {
  const { options, closing, bookings, retryAll } = await shop(t);
  let isMended = false;
  const failing: MessageHandler = (...given) =>
    isMended ? books("first")(...given) : quarantine("Not yet.");
  const consumer = closing(
    defineConsumer({
      ...options,
      around: (_, next) => next(),
      routes: { first: { handler: failing }, customers: { handler: others }, payments: { handler: pays } },
    }),
  );
  for (const route of ["customers", "payments"] as const) await consumer.route(route).accept(event("stored"));
  await consumer.route("first").accept({ ...event("parks"), key: "behind" });
  await consumer.runDue(due);
  for (const route of ["customers", "payments"] as const)
    await consumer.route(route).process(event("behind"));
  isMended = true;
  await retryAll();
  await until(
    () => consumer.runDue(due).then(bookings),
    ({ length }) => length >= 3,
  );
  assert.deepEqual(await bookings(), ["paid: stored", "first: parks", "paid: behind"]);
});

test("a wrapper that calls byType and answers by itself leaves the id free, unless a second byType takes the message", async (t) => {
  const { options, closing, bookings } = await shop(t);
  let calls = 0;
  const quiet = byType({ paid: () => void calls++ }, { others: "ignore" });
  const answering =
    (...handlers: readonly MessageHandler[]): MessageHandler =>
    async (...given) => {
      for (const handler of handlers) await handler(...given);
      return new Response("Received.");
    };
  const routes = {
    customers: { webhook: { keepFailed: true, verify: false }, format, handler: answering(others) },
    both: { handler: answering(quiet, others) },
    payments: { handler: pays },
  } as const;
  const consumer = closing(defineConsumer({ ...options, routes }));
  for (const copy of ["first", "second"]) {
    const request = new Request("http://localhost/", { method: "POST", body: JSON.stringify([event("a")]) });
    assert.equal(await (await consumer.route("customers").fetch(request)).text(), "Received.", copy);
    await consumer.route("both").process(event("b"));
  }
  await consumer.route("payments").process(event("a"));
  assert.deepEqual([await bookings(), calls], [["paid: a"], 1]);
});

test("reconcile misses an id that one route has ignored, if another has failed on it", async (t) => {
  const { options, closing, store, pool } = await shop(t);
  const routes = { customers: { handler: others }, payments: { handler: () => assert.fail("It is down.") } };
  const consumer = closing(defineConsumer({ ...options, routes }));
  for (const route of ["customers", "payments"] as const)
    await consumer.route(route).process(event("a")).catch(resultOf);
  const sent = sentQuery(pool, "select 'a' as id, 'shop' as producer");
  const until = new Date(Date.now() + 60_000);
  const { applied, differences } = await reconcile({ store, consumer: "shop", until, sent });
  assert.deepEqual([applied, differences.missing], [0, 1]);
});

test("an ignored copy that meets its twin's transaction is not reported as waiting for its sender", async (t) => {
  const { options, closing, pool, store } = await shop(t);
  const consumer = closing(defineConsumer({ ...options, routes: { payments: { handler: pays } } }));
  const route = consumer.route("payments");
  const viewed = event("a", "old", "viewed");
  await route.process(viewed);
  const twin = await pool.connect();
  try {
    await twin.query("begin; delete from inbox.message");
    assert.equal((await route.process(viewed).catch(resultOf)).outcome, "busy");
    assert.equal((await route.accept(viewed).catch(resultOf)).outcome, "busy");
  } finally {
    await twin.query("rollback");
    twin.release();
  }
  assert.equal((await route.process(viewed)).outcome, "duplicate");
  assert.deepEqual(await listFailing(store), []);
});

test("a busy copy is not reported if its handler has just ignored its twin, but a later resend is", async (t) => {
  const { options, closing, pool, store } = await shop(t);
  const routes = { payments: { handler: () => ignored("no such team") } };
  const route = closing(defineConsumer({ ...options, routes })).route("payments");
  await route.process(event("a"));
  const twin = await pool.connect();
  try {
    await twin.query("begin");
    await route.processInTransaction(twin, event("a"), () => undefined);
    assert.equal((await route.process(event("a")).catch(resultOf)).outcome, "busy");
  } finally {
    await twin.query("rollback");
    twin.release();
  }
  assert.deepEqual(await listFailing(store), []);
  await pool.query("update inbox.message set processed_at = processed_at - interval '1 hour'");
  assert.equal((await listFailing(store)).length, 1);
});
