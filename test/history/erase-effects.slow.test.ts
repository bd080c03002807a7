import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import {
  defineConsumer,
  idempotent,
  quarantine,
  refused,
  sent,
  type MessageHandler,
} from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { project } from "../cli/project.ts";
import { shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { ann, email, leftIn } from "./erase-support.ts";

const bob = "bob@example.com";

/** The handler asks for a receipt under an id of its own. The mail server quotes the address in each response. */
async function receipts(t: TestContext, route: object = {}, mail: object = {}, other: object = {}) {
  const given = await shop(t);
  const handler: MessageHandler = (message, { outbox }) => {
    const { to, rejects, quiet } = message.json() as { to: string; rejects?: true; quiet?: true };
    if (rejects) return quarantine("unclear");
    if (!quiet) outbox.send({ destination: "mail", id: `receipt/${message.id}`, json: { to } });
    return undefined;
  };
  const deliver = (effect: { text(): string | null }) => sent(`250 accepted ${effect.text()}`);
  function open(name: string) {
    const consumer = given.closing(
      defineConsumer({
        ...given.options,
        name,
        maxTransactionMs: 60_000,
        routes: { orders: { history: "7d", handler, ...route }, other: { history: "7d", handler, ...other } },
        destinations: { mail: { deliver, ...mail } },
      }),
    );
    return {
      orders: consumer.route("orders"),
      other: consumer.route("other"),
      relay: () => consumer.runDue({ timeLimitMs: 120_000 }),
    };
  }
  const erase = (words: string, consumer = "shop") =>
    runHere(`erase --consumer ${consumer} --why asked ${words}`.split(" "), {
      env: { DATABASE_URL: given.url },
    });
  return { ...given, ...open("shop"), open, erase, left: (text = email) => leftIn(given.pool, text) };
}

const order = (id: string, to: string, tenant = "north") => ({
  tenant,
  producer: "web",
  id,
  key: id,
  json: { to },
});
const byId = "17 --producer web --tenant north";

for (const words of [
  byId,
  "--key 17 --tenant north --at-most 1",
  "--tenant north --at-most 1",
  `--text ${email} --at-most 1`,
])
  test(`erase ${words} waits for an effect with its own id, erases it, and leaves another tenant's`, async (t) => {
    const { orders, relay, erase, left } = await receipts(t, {}, { history: "7d" });
    await orders.process(order("17", email));
    await orders.process(order("17", bob, "south"));
    const early = await erase(words);
    assert.equal(early.code, 3);
    assert.match(early.stderr, /not sent yet.*mail\/receipt\/17/);
    await relay();
    assert.equal((await erase(words)).code, 0);
    assert.deepEqual([await left(), await left(bob)], [[], ["inbox.attempt", "inbox.inbox_history"]]);
  });

test("an erasure by id waits for a quarantined effect with its own id, and then erases its body and errors", async (t) => {
  const { orders, relay, admin, erase, left } = await receipts(
    t,
    {},
    { deliver: () => refused(new Error(`550 ${email}`)) },
  );
  await orders.process(order("17", email));
  await relay();
  assert.match((await erase(byId)).stderr, /not sent yet/);
  await admin.decide("discard", "1", ann);
  assert.equal((await erase(byId)).code, 0);
  assert.deepEqual(await left(), []);
});

const byKey = "--key 17 --tenant north --at-most 1";
/** The answers for other customers have no key, which is a doubt of its own. */
const besideAnswers = `${byKey} --allow-doubts`;
const others = ["11", "12", "13", "14", "15", "16", "18"].map((id) => order(id, bob));

for (const [cause, route] of [
  ["a shared transaction", { lanes: 1, transactions: "shared" }],
  ["a route without ids", { protect: idempotent() }],
] as const)
  for (const words of [byId, besideAnswers]) {
    test(`${cause} hides whose an effect is, so erase ${words} lists it until it is named`, async (t) => {
      const { orders, other, relay, erase, left } = await receipts(t, route);
      await other.process(order("earlier", "kim@example.com"));
      await orders.processBatch([...others, order("17", email), order("17", "eve@example.com", "south")]);
      await relay();
      for (const _ of ["first", "second"]) {
        const { code, stdout, stderr } = await erase(`${words} --json`);
        assert.equal(code, 3);
        assert.match(stderr, /--effect none: .*mail\/receipt\/17/);
        assert.match(stdout, /"destination":"mail","id":"receipt\/17"/);
        assert.doesNotMatch(stderr, /Nothing of|receipt\/earlier/);
      }
      for (const wrong of ["mail/misspelt", "mail/receipt/earlier"]) {
        const { code, stderr } = await erase(`${words} --effect mail/receipt/17 --effect ${wrong}`);
        assert.deepEqual([code, stderr.includes(`other messages: ${wrong}.`)], [2, true]);
      }
      assert.ok((await left()).includes("inbox.attempt"));
      for (const _ of ["first", "second"])
        assert.equal((await erase(`${words} --effect mail/receipt/17`)).code, 0);
      assert.deepEqual(await left(), []);
      for (const other of [bob, "eve@example.com", "kim@example.com"])
        assert.ok((await left(other)).includes("inbox.attempt"), other);
    });

    test(`after ${cause}, erase ${words} --effect none completes for a message without effects`, async (t) => {
      const { orders, relay, erase, left } = await receipts(t, route);
      await orders.processBatch([...others, { ...order("17", email), json: { to: email, quiet: true } }]);
      await relay();
      assert.equal((await erase(words)).code, 3);
      assert.equal((await erase(`${words} --effect none`)).code, 0);
      assert.deepEqual([await left(), (await left(bob)).includes("inbox.attempt")], [[], true]);
    });
  }

test("a search keeps a message while an effect that was named is not sent", async (t) => {
  const { orders, relay, erase, left } = await receipts(t, { lanes: 1, transactions: "shared" });
  await orders.processBatch([...others, order("17", email)]);
  assert.match(
    (await erase(`${besideAnswers} --effect mail/receipt/17`)).stderr,
    /not sent yet.*mail\/receipt\/17/,
  );
  await relay();
  assert.equal((await erase(besideAnswers)).code, 3);
  assert.deepEqual([(await erase(`${besideAnswers} --effect mail/receipt/17`)).code, await left()], [0, []]);
});

const shared = { lanes: 1, transactions: "shared" };
const receiptsIn = (text: string, heading: string): string[] =>
  new RegExp(`^${heading}.*`, "m")
    .exec(text)?.[0]
    .match(/mail\/receipt\/\w+/g)
    ?.sort() ?? [];

for (const words of [byId, besideAnswers])
  test(`erase ${words} lists every doubtful effect, and every one that an answer dismisses`, async (t) => {
    const { orders, relay, erase, left } = await receipts(t, { protect: idempotent() });
    const many = Array.from({ length: 40 }, (_, at) => order(`b${at}`, bob));
    await orders.processBatch([...many, order("17", email)]);
    await relay();
    const all = ["17", ...many.map(({ id }) => id)].map((id) => `mail/receipt/${id}`).sort();
    assert.deepEqual(receiptsIn((await erase(words)).stderr, "Left: Effects"), all);
    const preview = await erase(`${words} --effect mail/receipt/17 --dry-run`);
    assert.deepEqual(receiptsIn(preview.stderr, "Dismissed"), all.slice(1));
    const { code, stdout, stderr } = await erase(`${words} --effect none --json`);
    assert.deepEqual([code, receiptsIn(stderr, "Dismissed")], [0, all]);
    assert.match(stdout, /"dismissed(Effects)?":.*"destination":"mail","id":"receipt\/17"/);
    if (words === besideAnswers) assert.match(stderr, /the id of its message.*: 17\./);
    assert.deepEqual(await left(), ["inbox.attempt"]);
    assert.deepEqual([(await erase(`${byId} --effect mail/receipt/17`)).code, await left()], [0, []]);
  });

test("a search lists the effects that an answer dismisses before it asks", async (t) => {
  const { orders, relay, url, left } = await receipts(t, shared);
  await orders.processBatch([...others, order("17", email)]);
  await relay();
  const line = "erase --consumer shop --why asked --key 17 --effect none";
  const said = await project(t, url).inbox(2, line, { answers: ["no"] });
  assert.ok(receiptsIn(said, "Dismissed").includes("mail/receipt/17"), said);
  assert.ok((await left()).includes("inbox.inbox_history"));
});

test("a later run accepts an erased effect, also if only a history knows it", async (t) => {
  const { orders, relay, erase, left, pool } = await receipts(t, shared, { history: "7d" });
  await orders.processBatch([...others, order("17", email)]);
  await orders.process({ ...order("19", email), key: "17", json: { to: email, rejects: true } });
  await relay();
  const line = "--key 17 --at-most 2 --effect mail/receipt/17";
  assert.match((await erase(line)).stderr, /add --discard/);
  assert.deepEqual([(await erase(`${line} --discard`)).code, await left()], [0, []]);
  await pool.query("delete from inbox.attempt");
  for (const words of [line, "19 --producer web --tenant north --effect mail/receipt/17"])
    assert.equal((await erase(words)).code, 0, words);
});

test("a message without a kept id is not doubted for the effects of other routes and tenants", async (t) => {
  const { orders, other, relay, erase } = await receipts(t, { protect: idempotent() }, { history: "7d" });
  await other.process(order("1", bob));
  await orders.process(order("2", bob, "south"));
  await orders.process({ ...order("17", email), json: { to: email, quiet: true } });
  await relay();
  assert.deepEqual([(await erase(byKey)).code, (await erase(byId)).code], [0, 0]);
});

const unsearched = /Not searched: responses, errors, effects or the answers of destinations/;
const plain = { history: undefined };
const sends = (more: object = {}): object => ({
  handler: ((message, { outbox }) =>
    void outbox.send({ destination: "mail", json: message.json(), ...more })) satisfies MessageHandler,
});

for (const [kept, route, mail] of [
  ["an effect's history", { ...plain, ...sends() }, { history: "7d", deliver: () => sent() }],
  ["a destination's answer", plain, {}],
  ["an unsent effect", { ...plain, ...sends({ delayMs: 1e8 }) }, {}],
  ["a result", { ...plain, keepResults: true, handler: () => ({ email }) }, {}],
] as const)
  test(`an erasure by key is incomplete if a route without a history has left ${kept}`, async (t) => {
    const { orders, relay, erase, left } = await receipts(t, route, mail);
    await orders.process(order("17", email));
    await relay();
    const { code, stderr } = await erase(byKey);
    assert.deepEqual([code, unsearched.test(stderr), (await left()).length], [3, true, 1]);
  });

test("an erasure by key is incomplete if an effect has outlasted its message's history", async (t) => {
  const { orders, relay, erase, pool } = await receipts(t, sends());
  await orders.process(order("17", email));
  await relay();
  await pool.query("select pg_sleep(0.01), inbox.forget_history('shop', 'orders', now(), 9)");
  const { code, stderr } = await erase(byKey);
  assert.deepEqual([code, unsearched.test(stderr)], [3, true]);
});

test("an erasure by key is complete beside a route without a history, if it can tell whose each row is", async (t) => {
  const { orders, other, open, relay, erase, left } = await receipts(
    t,
    { ...plain, ...sends({ key: "17" }) },
    { history: "7d" },
  );
  await orders.process(order("17", email));
  await open("archive").orders.accept(order("18", bob));
  await other.process({ ...order("18", bob), json: { rejects: true } });
  await other.process({ ...order("19", bob), json: { quiet: true } });
  await relay();
  for (const _ of ["first", "second"]) assert.equal((await erase(byKey)).code, 0);
  assert.deepEqual(await left(), []);
});

test("an erasure by key is complete if only a route with a history has effects", async (t) => {
  const { orders, other, relay, erase, left } = await receipts(t, sends(), { history: "7d" }, plain);
  await orders.processBatch([order("17", email), order("18", bob)]);
  await other.process({ ...order("19", bob), json: { quiet: true } });
  await relay();
  assert.deepEqual([(await erase(byKey)).code, await left()], [0, []]);
});

test("an erasure by key is complete if a history has the message of each effect with its own id", async (t) => {
  const { orders, other, relay, erase, left } = await receipts(t, {}, { history: "7d" }, plain);
  for (const one of [order("17", email), order("18", bob)]) await orders.process(one);
  await relay();
  assert.deepEqual([(await erase(byKey)).code, await left()], [0, []]);
  await other.process({ ...order("19", email), key: "17" });
  assert.match((await erase(byKey)).stderr, unsearched);
});

for (const [kept, mail, code, routes] of [
  ["has a history of its effects", { history: "7d" }, 0],
  ["has not sent another key's effect", { deliver: () => Promise.reject(new Error("busy")) }, 0],
  ["keeps an answer without its effect's key", {}, 3],
  ["has had a route", { history: "7d" }, 3, { orders: sends({ id: "earlier" }) }],
] as const)
  test(`an erasure by key ends with ${code} if a consumer without routes ${kept}`, async (t) => {
    const { options, closing, pool, url } = await shop(t);
    const destinations = { mail: { deliver: () => sent("250 accepted"), ...mail } };
    const consumer = closing(
      defineConsumer({ ...options, name: "shop", routes: routes as never, destinations }),
    );
    if (routes) await consumer.route("orders" as never).process(order("17", email));
    await inTransaction(pool, (tx) =>
      consumer.outbox.send(tx, { destination: "mail", id: "receipt/18", key: "18", json: { bob } }),
    );
    await consumer.runDue({ timeLimitMs: 3_000 });
    assert.ok(((await pool.query("select from inbox.attempt")).rowCount ?? 0) > 0);
    const { inbox, module } = project(t, url);
    const sender = module(
      "shop",
      'defineConsumer({ name: "shop", pool, destinations: { mail: { deliver() {} } } })',
    );
    const said = await inbox(code, `erase --module ${sender} --key 17 --at-most 1 --why asked`);
    assert.equal(unsearched.test(said), code === 3);
  });

test("an erasure refuses a misspelt tenant, but not one of which only ids are left", async (t) => {
  const { other, erase } = await receipts(t, {}, {}, plain);
  await other.process({ ...order("17", email), json: { quiet: true } });
  const { code, stderr } = await erase("--tenant nroth --at-most 1");
  assert.deepEqual([code, /No tenant "nroth" is known/.test(stderr)], [2, true]);
  assert.equal((await erase("--tenant north --at-most 1")).code, 0);
});

test("a key finds the effects that have it, also if their message has no history", async (t) => {
  const handler: MessageHandler = ({ key }, { outbox }) =>
    void outbox.send({ destination: "mail", key, json: { email } });
  const { orders, relay, erase, left } = await receipts(
    t,
    { history: undefined, handler },
    { history: "7d" },
  );
  await orders.process(order("17", email));
  await relay();
  assert.deepEqual(await left(), ["inbox.attempt", "inbox.inbox_history"]);
  assert.deepEqual([(await erase(byKey)).code, await left()], [0, []]);
});

test("an erasure by id exits with 3 while another consumer has the response to an effect, and leaves that", async (t) => {
  const { open, erase, left } = await receipts(t, { history: undefined });
  for (const { orders, relay } of [open("shop"), open("billing")]) {
    await orders.process(order("17", email));
    await relay();
  }
  const first = await erase(`${byId} --effect mail/receipt/17`);
  assert.deepEqual([first.code, await left()], [3, ["inbox.attempt"]]);
  assert.match(first.stderr, /--consumer billing/);
  assert.deepEqual([(await erase(byId, "billing")).code, await left()], [0, []]);
});

test("an erasure by id follows a repair that has changed the id", async (t) => {
  const { orders, relay, admin, erase, left } = await receipts(t);
  await orders.process({ ...order("17", email), json: { to: email, rejects: true } });
  await admin.repair("1", { id: "17b", payload: JSON.stringify({ to: email }) }, ann);
  await relay();
  assert.deepEqual([(await erase(byId)).code, await left()], [0, []]);
});
