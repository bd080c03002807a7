import assert from "node:assert/strict";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { test } from "node:test";
import { migrate, postgres, retryIn } from "../../../src/index.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { pendingView } from "../../support/pending-view.ts";
import { testPool } from "../../support/postgres.ts";
import { ownServer } from "../../support/server.ts";
import { listSource, pendingStates, until } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const retry = {
  delayMs: 5,
  maxAttempts: 2,
  maxElapsedMs: 20,
} as const;

const away = [
  Object.assign(new Error("connect ECONNREFUSED 127.0.0.1:9"), { code: "ECONNREFUSED" }),
  new TypeError("fetch failed", {
    cause: Object.assign(new Error("timeout"), { code: "UND_ERR_CONNECT_TIMEOUT" }),
  }),
  Object.assign(new Error("the database system is starting up"), { code: "57P03", severity: "FATAL" }),
];

for (const mode of ["inline", "store-first"] as const) {
  test(`${mode}: a downstream that is away for longer than the whole budget sends nothing to quarantine`, async (t) => {
    const { inbox, pool, effects, quarantined } = await testInbox(t, { retry, lanes: 2 });
    let up = false;
    let calls = 0;
    const ids = Array.from({ length: 20 }, (_, i) => `m${i}`);
    const run = inbox.run(
      listSource(ids.map((id, i) => message(id, { key: `k${i % 6}` }))),
      async (received, context) => {
        calls++;
        if (!up && Number(received.key!.slice(1)) < 3) throw away[calls % 3]!;
        await recordEffect(received, context);
      },
      { mode },
    );
    // Those that do not need it go on; the budget is two attempts and 20 ms.
    await until(pool, "(select count(*) from applied) = 9 and (select max(deferrals) from pending) >= 6");
    await until(pool, "(select count(*) from pending) >= 11");
    const states = await pendingStates(pool);
    assert.equal(Object.keys(states).length, 11);
    up = true;
    await run.finished;
    assert.deepEqual(await effects(), Object.fromEntries(ids.map((id) => [id, 1])));
    assert.deepEqual(await quarantined(), []);
    const { rows } = await pool.query("select * from attempt");
    assert.deepEqual(rows, [], "no attempt counts");
  });
}

test(
  "a database that is away for longer than the whole budget sends nothing to quarantine",
  { timeout: 90_000 },
  async (t) => {
    const server = await ownServer(t);
    const pool = await testPool(t, { url: server.url, schema: "inbox" });
    pool.on("error", () => undefined);
    await migrate(pool);
    await pool.query(pendingView);
    await pool.query(
      "create table inbox.applied (message_id text not null, at timestamptz default clock_timestamp())",
    );
    const inbox = new TestRoute({ store: postgres(pool), consumer: "accounting", retry, lanes: 2 });
    const messages = Array.from({ length: 40 }, (_, i) => message(`m${i}`, { key: `k${i % 5}` }));
    // m30 has only its last attempt left. This inbox has no time limit, because 20 ms can pass while a failure is recorded.
    const { attempts } = await new TestRoute({ store: postgres(pool), consumer: "accounting" }).process(
      messages[30]!,
      () => Promise.reject(new Error("once")),
    );
    assert.equal(attempts, 1);
    await inbox.accept(messages);
    let handled = 0;
    let deferOnce = true;
    let reached: () => void = () => undefined;
    const half = new Promise<void>((resolve) => (reached = resolve));
    const worker = inbox.work(
      async (received, context) => {
        if (++handled === 12) reached();
        await recordEffect(received, context);
        if (received.id === "m30" && deferOnce) {
          deferOnce = false;
          return retryIn(5);
        }
        await new Promise((resolve) => setTimeout(resolve, 5));
        return undefined;
      },
      { workerLeaseMs: 2_000 },
    );
    await half;
    await server.kill();
    while (worker.health().status !== "store-away") await new Promise((resolve) => setTimeout(resolve, 10));
    // Many times the budget.
    await new Promise((resolve) => setTimeout(resolve, 300));
    await server.restart();
    await until(pool, "not exists (select from pending)");
    await worker.stop();
    const { rows } = await pool.query<{ n: number; ids: number }>(
      "select count(*)::int as n, count(distinct message_id)::int as ids from applied",
    );
    assert.deepEqual(rows, [{ n: 40, ids: 40 }]);
    assert.deepEqual((await pool.query("select * from quarantine")).rows, []);
  },
);

test("a server that restarts again and again under handlers at work counts nothing", async (t) => {
  const server = await ownServer(t);
  const pool = await testPool(t, { url: server.url, schema: "inbox" });
  await migrate(pool);
  await pool.query("create table inbox.applied (message_id text not null)");
  const inbox = new TestRoute({ store: postgres(pool), consumer: "accounting", retry, lanes: 4 });
  const ids = Array.from({ length: 8 }, (_, i) => `m${i}`);
  let working: () => void = () => undefined;
  let restarts = 0;
  const run = inbox.run(
    listSource(ids.map((id) => message(id, { key: id }))),
    async ({ id }, { tx, signal }) => {
      await tx.query("insert into inbox.applied (message_id) values ($1)", [id]);
      working();
      // The same messages are at work at every restart.
      if (restarts < 4) await once(signal, "abort");
    },
  );
  for (; restarts < 4; restarts++) {
    await new Promise<void>((resolve) => (working = resolve));
    await server.restart();
  }
  await run.finished;
  assert.deepEqual((await pool.query("select * from inbox.attempt")).rows, []);
  assert.deepEqual((await pool.query("select * from inbox.quarantine")).rows, []);
  const { rows } = await pool.query("select message_id from inbox.applied order by 1");
  assert.deepEqual(
    rows.map((row: { message_id: string }) => row.message_id),
    ids,
  );
});

for (const order of ["park-key", "block"] as const) {
  test(`${order}: a message that names a host which never answers goes to quarantine in the end`, async (t) => {
    const { inbox, effects, quarantined } = await testInbox(t, {
      order,
      lanes: 1,
      retry: { delayMs: 5 },
      limits: { maxUncountedFailures: 4 },
    });
    const bodies = [{ id: "m1", host: "no.such.host.invalid" }, { id: "a1" }, { id: "a2" }];
    const source = listSource(
      bodies.map((body) => message(body.id, { key: body.id, payload: JSON.stringify(body) })),
    );
    let lookups = 0;
    const run = inbox.run(source, async (received, context) => {
      const { host } = received.json() as { host?: string };
      if (host !== undefined) {
        lookups++;
        await lookup(host);
      }
      await recordEffect(received, context);
    });
    await run.finished;
    assert.deepEqual(await effects(), { a1: 1, a2: 1 });
    assert.deepEqual(
      (await quarantined()).map((entry) => [entry.message_id, entry.code]),
      [["m1", "attempts-exhausted"]],
    );
    // Once more where it first ran among others.
    assert.ok(lookups === 4 || lookups === 5, `it ran ${lookups} times`);
  });
}

test("connections to a server that only reads since a failover are closed, and no attempt counts", async (t) => {
  const { url, schema, inboxWith, effects, pool } = await testInbox(t);
  const connections = 6;
  const own = await testPool(t, { url, schema, max: connections });
  await using _worker = inboxWith({ store: postgres(own, { schema }), lanes: 2 }).work(recordEffect);
  await inboxWith({}).accept(message("before"));
  await until(pool, "exists (select from applied)");
  const old = await Promise.all(Array.from({ length: connections }, () => own.connect()));
  for (const client of old) await client.query("set default_transaction_read_only = on");
  for (const client of old) client.release();
  const ids = Array.from({ length: 20 }, (_, i) => `m${i}`);
  await inboxWith({}).accept(ids.map((id) => message(id)));
  await until(pool, "not exists (select from pending)");
  assert.deepEqual(await effects(), Object.fromEntries(["before", ...ids].map((id) => [id, 1])));
  assert.deepEqual((await pool.query("select * from attempt")).rows, []);

  // A source's messages too: their claims are refused.
  const again = await Promise.all(Array.from({ length: connections }, () => own.connect()));
  for (const client of again) await client.query("set default_transaction_read_only = on");
  for (const client of again) client.release();
  const inbox = inboxWith({ store: postgres(own, { schema }) });
  const outcomes: string[] = [];
  while (outcomes.at(-1) !== "applied")
    outcomes.push((await inbox.process(message("inline"), recordEffect)).outcome);
  assert.ok(outcomes.length <= connections + 1, outcomes.join(" "));
  assert.deepEqual((await pool.query("select * from attempt")).rows, []);
});

test("retryIn waits as long as it says, with fractions of a millisecond and over months", async (t) => {
  const { inbox, pool } = await testInbox(t);
  const waits: Readonly<Record<string, number>> = { fraction: 60_000.5, long: 30 * 86_400_000, next: 0.25 };
  const runs: string[] = [];
  const run = inbox.run(listSource(Object.keys(waits).map((id) => message(id, { key: id }))), ({ id }) => {
    runs.push(id);
    return id === "next" && runs.length > 10 ? undefined : retryIn(waits[id]!);
  });
  await until(pool, "exists (select from message where processed_at is not null)");
  await run.stop();
  // Once among others, and once alone.
  for (const id of ["fraction", "long"])
    assert.ok(runs.filter((one) => one === id).length <= 2, runs.join(" "));
  const { rows } = await pool.query<{ id: string; minutes: number }>(
    "select message_id as id, round(extract(epoch from due_at - stored_at) / 60)::int as minutes from pending order by 1",
  );
  assert.deepEqual(rows, [
    { id: "fraction", minutes: 1 },
    { id: "long", minutes: 30 * 24 * 60 },
  ]);
});

test("with order: block, a lane waits longer than a timer of Node can", async (t) => {
  const { inbox, pool } = await testInbox(t, { order: "block" });
  let runs = 0;
  let began: () => void = () => undefined;
  const begun = new Promise<void>((resolve) => (began = resolve));
  const run = inbox.run(listSource([message("m1", { key: "a" })]), () => {
    runs++;
    began();
    return retryIn(30 * 86_400_000);
  });
  await begun;
  const other = inbox.run(listSource([message("m2", { key: "b" })]), recordEffect);
  await until(pool, "exists (select from applied)");
  await Promise.all([run.stop(), other.stop()]);
  assert.equal(runs, 1);
});

test("two workers, a redelivery and accept at once: one effect", async (t) => {
  const { inboxWith, effects } = await testInbox(t, {}, { max: 24 });
  for (let round = 0; round < 20; round++) {
    const id = `m${round}`;
    const workers = [inboxWith({}), inboxWith({})].map((inbox) => inbox.work(recordEffect));
    const answers = await Promise.all([
      inboxWith({}).accept(message(id)),
      inboxWith({}).accept(message(id)),
      inboxWith({}).process(message(id), recordEffect),
      inboxWith({}).process(message(id), recordEffect),
    ]);
    const ended = answers.filter(({ outcome }) => ["applied", "stored", "duplicate"].includes(outcome));
    assert.ok(answers.every(({ outcome }) => ["applied", "stored", "duplicate", "busy"].includes(outcome)));
    assert.ok(ended.length > 0);
    await inboxWith({}).work(recordEffect, { untilDrained: true }).finished;
    await Promise.all(workers.map((worker) => worker.stop()));
  }
  assert.deepEqual(await effects(), Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`m${i}`, 1])));
});

test("a connection lost between the claim and the look for parked keys settles nothing twice", async (t) => {
  const { inbox, inboxWith, store, pool, effects } = await testInbox(t, {
    retry: { delayMs: 60_000 },
    lanes: 1,
  });
  await inbox.process(message("known", { key: "a" }), recordEffect);
  let cuts = 0;
  const cutting = inboxWith({
    transactions: "shared",
    lanes: 1,
    store: {
      ...store,
      async begin(name, options) {
        const tx = await store.begin(name, options);
        return {
          ...tx,
          async parked(messages) {
            if (cuts++ > 0) return tx.parked(messages);
            await tx.query({ text: "select pg_terminate_backend(pg_backend_pid())", values: [] });
            throw new Error("The connection outlived its backend.");
          },
        };
      },
    },
  });
  // Puts key "b" aside, so that the next ones are asked about.
  const bad = listSource([message("bad", { key: "b" })]);
  await inbox
    .run(bad, () => {
      throw new Error("no");
    })
    .stop();
  const source = listSource([
    message("known", { key: "a" }),
    message("behind", { key: "b" }),
    message("new", { key: "a" }),
  ]);
  const run = cutting.run(source, recordEffect);
  await until(pool, "(select count(*) from pending) = 2 and (select count(*) from applied) = 2");
  const { outcomes } = await run.stop();
  assert.equal(cuts, 2);
  assert.deepEqual(await effects(), { known: 1, new: 1 });
  assert.deepEqual([outcomes.applied, outcomes.duplicate, outcomes.stored, outcomes.failed], [1, 1, 1, 0]);
  const { rows } = await pool.query("select message_id from attempt");
  assert.deepEqual(rows, [{ message_id: "bad" }]);
});
