// Waiting for a key of another process costs only the waiter, ends, and is seen.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { PrismaPg } from "@prisma/adapter-pg";
import { createAdmin, postgres, sql, type MessageHandler } from "../../../src/index.ts";
import { batch, type TestRoute } from "../../support/route.ts";
import { stuckChecks } from "../../../src/doctor/stuck-checks.ts";
import { letTimePass } from "../../doctor/time-passes.ts";
import { prisma8Client } from "../../orm/prisma-8-client.ts";
import { prismaClient } from "../../orm/prisma-client.ts";
import { postgresJsClient } from "../../store/drivers/subject.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { runOf } from "../memory-run.ts";
import { gate, testInbox, type TestInbox, type TestInboxOptions } from "../support.ts";
import { WaitLimit } from "../../../src/inbox/attempt/wait-limit.ts";

const keyed = (id: string, key: string) => ({ producer: "shop", id, key, payload: "{}" });
const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
const nothing = (): undefined => undefined;
const patient = { handlerTimeoutMs: 600_000 };

/** An inbox that shares only the database with the others. */
async function replica(
  t: TestContext,
  { schema, inboxWith }: TestInbox,
  options: TestInboxOptions = {},
  max = 4,
) {
  const pool = await testPool(t, { schema, max });
  return { pool, inbox: inboxWith({ store: postgres(pool, { schema }), ...patient, ...options }) };
}

/** Takes the locks of these keys as release 0.3.0 does, in a transaction that stays open. */
async function freeze(t: TestContext, { pool, schema, inbox }: TestInbox, keys: readonly string[]) {
  const client = await pool.connect();
  await client.query("begin");
  const { rows } = await client.query(
    "select pg_backend_pid() as pid, pg_advisory_xact_lock(hashtextextended(k, 0)) from unnest($1::text[]) k",
    [keys.map((key) => `${schema}\n${inbox.consumer}\n\n${key}`)],
  );
  let released: Promise<void> | undefined;
  const release = () => (released ??= client.query("commit").then(() => client.release()));
  onTestEnd(t, release);
  return { pid: (rows[0] as { pid: number }).pid, client, release };
}

type Send = (id: string, key: string) => Promise<unknown>;
const paths: Record<string, (t: TestContext, inbox: TestRoute, handler: MessageHandler) => Send> = {
  process: (_, inbox, handler) => (id, key) => inbox.process(keyed(id, key), handler),
  processBatch: (_, inbox, handler) => (id, key) => inbox.processBatch([keyed(id, key)], handler),
  run(t, inbox, handler) {
    const run = runOf(t, inbox, handler);
    return (id, key) => run.deliver([keyed(id, key)]);
  },
};

for (const [name, path] of Object.entries(paths))
  test(`${name}: waiters for 20 keys leave a pool of 2 to other keys and to the application, and keep their order`, async (t) => {
    const kit = await testInbox(t);
    const { pool, inbox } = await replica(t, kit, {}, 2);
    const keys = range(20).map((n) => `k${n}`);
    const frozen = await freeze(t, kit, keys);
    const seen: string[] = [];
    const send = path(t, inbox, async ({ id }) => void seen.push(id));
    const waiting = ["a", "b"].flatMap((round) => keys.map((key) => send(`${key} ${round}`, key)));
    await send("free", "other");
    const clients = await Promise.all([pool.connect(), pool.connect()]);
    for (const client of clients) client.release();
    assert.deepEqual(seen, ["free"]);
    await frozen.release();
    await Promise.all(waiting);
    for (const key of keys)
      assert.deepEqual(
        seen.filter((id) => id.startsWith(`${key} `)),
        [`${key} a`, `${key} b`],
      );
  });

test("a message that has stepped aside does not exceed the option lanes when it comes back", async (t) => {
  const kit = await testInbox(t);
  const { inbox } = await replica(t, kit, { lanes: 2, transactions: "own" }, 8);
  const frozen = await freeze(t, kit, ["k0", "k1"]);
  let [running, most] = [0, 0];
  const full = gate();
  const all = inbox.processBatch(
    range(8).map((n) => keyed(`m${n}`, `k${n}`)),
    async () => {
      most = Math.max(most, ++running);
      if (running === 2) full.open();
      await full.opened;
      await sleep(300);
      running--;
    },
  );
  await full.opened;
  await frozen.release();
  assert.deepEqual(new Set((await all).map(({ outcome }) => outcome)), new Set(["applied"]));
  assert.equal(most, 2);
});

for (const isolation of ["read committed", "repeatable read", "serializable"] as const)
  for (const driver of ["pg", "postgres.js", "Prisma", "Prisma 8"])
    test(`at ${isolation} with ${driver}, a message gets a key that two busy processes want without end`, async (t) => {
      const kit = await testInbox(t);
      const { schema } = kit;
      const [first, second] = [await replica(t, kit, { isolation }), await replica(t, kit, { isolation })];
      const store = postgres(driver === "postgres.js" ? postgresJsClient(t, kit.url, { max: 2 }) : kit.pool, {
        schema,
      });
      let orm: object | undefined;
      if (driver === "Prisma") orm = await prismaClient(new PrismaPg(kit.pool));
      if (driver === "Prisma 8") orm = await prisma8Client(schema, { pg: kit.pool });
      const inbox = kit.inboxWith({ ...patient, store, isolation, orm });
      let [running, overlaps, isOver] = [0, 0, false];
      const slowly: MessageHandler = async () => {
        if (++running > 1) overlaps++;
        await sleep(120);
        running--;
      };
      const outcomes = new Set<string>();
      const busy = [first, second].map(async ({ inbox: other }, at) => {
        for (let n = 0; !isOver; n++)
          outcomes.add((await other.process(keyed(`${at} ${n}`, "k"), slowly)).outcome);
      });
      await until(() => outcomes.size > 0);
      for (const n of range(2)) outcomes.add((await inbox.process(keyed(`own ${n}`, "k"), slowly)).outcome);
      isOver = true;
      await Promise.all(busy);
      assert.deepEqual([[...outcomes], overlaps], [["applied"], 0]);
    });

test("a shared transaction runs the messages whose keys are free, and the others follow in order", async (t) => {
  const kit = await testInbox(t);
  const { inbox } = await replica(t, kit, {
    limits: { slowStart: false },
    maxTransactionMs: 60_000,
    lanes: 2,
  });
  const frozen = await freeze(t, kit, ["k0", "k7"]);
  const batches: string[][] = [];
  const handler = batch((messages) => (batches.push(messages.map(({ id }) => id)), sql`select 1`));
  // It only opens a connection. The time of a real message would limit the size of the next transactions.
  await inbox.dryRun(keyed("m0", "k0 before"), handler).then(() => batches.pop());
  const all = inbox.processBatch(
    range(200).map((n) => keyed(String(n), `k${n % 50}`)),
    handler,
  );
  await until(() => batches.flat().length >= 192);
  assert.deepEqual([batches.flat().length, batches.length], [192, 2]);
  await frozen.release();
  assert.deepEqual(new Set((await all).map(({ outcome }) => outcome)), new Set(["applied"]));
  assert.deepEqual(
    batches.flat().filter((id) => Number(id) % 50 === 7),
    ["7", "57", "107", "157"],
  );
});

test("after a held key, shared transactions take all messages of a few keys, in order", async (t) => {
  const kit = await testInbox(t);
  const options = { limits: { slowStart: false }, maxTransactionMs: 60_000, maxBatch: 20, lanes: 2 };
  const { inbox } = await replica(t, kit, options);
  const batches: number[][] = [];
  const handler = batch((messages) => (batches.push(messages.map(({ id }) => Number(id))), sql`select 1`));
  const send = (from: number) =>
    inbox.processBatch(
      range(400).map((n) => keyed(String(from + n), `k${n % 40}`)),
      handler,
    );
  const keysOf = (ids: number[]) => new Set(ids.map((id) => id % 40)).size;
  await send(0);
  assert.equal(keysOf(batches.splice(0)[0]!), 20);

  const frozen = await freeze(t, kit, ["k0"]);
  const all = send(400);
  await until(() => batches.flat().length === 390);
  await frozen.release();
  await all;
  assert.ok(batches.some((ids) => ids.length === 20 && keysOf(ids) <= 3));
  for (const key of range(40))
    assert.deepEqual(
      batches.flat().filter((id) => id % 40 === key),
      range(10).map((n) => 400 + key + 40 * n),
    );
});

test("a handler that has waited for its key has the lock_timeout of its session", async (t) => {
  const kit = await testInbox(t);
  const pool = await testPool(t, { schema: kit.schema, max: 2 });
  pool.on("connect", (client) => void client.query("set lock_timeout = '77s'"));
  const inbox = kit.inboxWith({ store: postgres(pool, { schema: kit.schema }), ...patient });
  const frozen = await freeze(t, kit, ["k"]);
  const processed = inbox.process(
    keyed("m", "k"),
    async (_, { tx }) => (await tx.query("show lock_timeout")).rows[0],
  );
  const blocked = "select from pg_locks where not granted and $1 = any (pg_blocking_pids(pid))";
  await until(async () => (await kit.pool.query(blocked, [frozen.pid])).rowCount === 1);
  await frozen.release();
  assert.deepEqual((await processed).result, { lock_timeout: "77s" });
});

test("a shared transaction with one held key answers its duplicates once, and applies the rest later", async (t) => {
  const kit = await testInbox(t);
  const { inbox } = await replica(t, kit, { limits: { slowStart: false } });
  const handler = batch(() => sql`select 1`);
  await inbox.processBatch([keyed("a", "k")], handler);
  const frozen = await freeze(t, kit, ["k"]);
  const all = inbox.processBatch(
    ["a", "b", "c"].map((id) => keyed(id, "k")),
    handler,
  );
  await until(async () => (await kit.pool.query("select from attempt where code = 'busy'")).rowCount);
  await frozen.release();
  assert.deepEqual(
    (await all).map(({ outcome }) => outcome),
    ["duplicate", "applied", "applied"],
  );
});

for (const name of [...Object.keys(paths), "work"])
  test(`${name}: a message that waits for a frozen process is stuck after a minute, with that session, until it is applied`, async (t) => {
    const kit = await testInbox(t);
    const { inbox } = await replica(t, kit);
    const admin = createAdmin({ store: kit.store });
    const frozen = await freeze(t, kit, ["k"]);
    const worker = name === "work" ? inbox.work(nothing) : undefined;
    t.after(() => worker?.stop());
    const sent = paths[name]?.(t, inbox, nothing)("late", "k") ?? inbox.accept(keyed("late", "k"));
    await until(async () => (await kit.pool.query("select from attempt")).rowCount);
    assert.deepEqual(await admin.stuck(), []);
    await letTimePass(kit.pool);
    const stuck = (await admin.stuck()).filter(({ waitsFor }) => waitsFor === "attempt");
    const session = new RegExp(`pid ${frozen.pid} holds the key \\(.*idle in transaction`);
    assert.match(stuck[0]?.busy ?? "", session);
    assert.match(stuckChecks["keeps-failing"]({ stuck, consumers: [] })?.why ?? "", session);
    await frozen.release();
    await sent;
    await until(async () => (await admin.stuck()).length === 0);
    await worker?.stop();
  });

test("a stored message that a frozen process has in hand is stuck, with that session and a command that lists it", async (t) => {
  const kit = await testInbox(t);
  const admin = createAdmin({ store: kit.store });
  await kit.inbox.accept(keyed("stored", "k"));
  const frozen = await freeze(t, kit, ["k"]);
  await frozen.client.query("select from waiting for update");
  const worker = (await replica(t, kit)).inbox.work(nothing);
  t.after(() => worker.stop());
  await until(async () => (await kit.pool.query("select from attempt")).rowCount);
  await kit.pool.query("update attempt set at = at - interval '2 minutes'");
  const problem = stuckChecks["keeps-failing"]({ stuck: await admin.stuck(), consumers: [] });
  assert.match(problem?.why ?? "", new RegExp(`holds the claim.*pid ${frozen.pid} holds the key`));
  assert.deepEqual(problem?.commands, ["inbox console", `inbox waiting --consumer ${kit.inbox.consumer}`]);
  await frozen.release();
  await until(async () => (await admin.stuck()).length === 0);
  await worker.stop();
});

test("a message whose caller got busy waits for its sender until it is applied", async (t) => {
  const kit = await testInbox(t, { handlerTimeoutMs: 200, retry: { maxAttempts: 1 } });
  const admin = createAdmin({ store: kit.store });
  const frozen = await freeze(t, kit, ["k"]);
  for (const _ of range(3))
    assert.equal((await kit.inbox.process(keyed("late", "k"), nothing)).outcome, "busy");
  await letTimePass(kit.pool);
  assert.deepEqual(
    (await admin.stuck()).map(({ waitsFor, count }) => [waitsFor, count]),
    [["sender", 1]],
  );
  await frozen.release();
  assert.equal((await kit.inboxWith(patient).process(keyed("late", "k"), nothing)).outcome, "applied");
  assert.deepEqual(await admin.stuck(), []);
});

test("a message that gets busy again and again keeps only its first and its last record", async (t) => {
  const kit = await testInbox(t, { handlerTimeoutMs: 100 });
  await freeze(t, kit, ["k"]);
  const times = async () =>
    (await kit.pool.query<{ at: string }>("select at::text from attempt order by attempt.at")).rows;
  await kit.inbox.process(keyed("late", "k"), nothing);
  const [first] = await times();
  for (const _ of range(3)) await kit.inboxWith({}).process(keyed("late", "k"), nothing);
  const all = await times();
  assert.deepEqual([all.length, all[0]], [2, first]);
});

/** A replica whose claims wait for their keys, as while keys keep passing between processes. `known` is applied, and the key `k` is held. */
async function contended(t: TestContext, options: TestInboxOptions = {}) {
  const kit = await testInbox(t);
  const { pool, inbox } = await replica(t, kit, options);
  pool.on("connect", (client) => void client.query("set lock_timeout = '7s'"));
  const isQueued = () =>
    until(async () => {
      const { rowCount } = await kit.pool.query(
        "select from pg_stat_activity where wait_event = 'advisory' and query like $1",
        [`%${kit.schema}".wait_for_key%`],
      );
      return rowCount;
    });
  const first = await freeze(t, kit, ["k"]);
  const known = inbox.process(keyed("known", "k"), nothing);
  await isQueued();
  await first.release();
  await known;
  t.mock.getter(WaitLimit.prototype, "isContended", () => true);
  t.mock.getter(WaitLimit.prototype, "ms", () => 250);
  return { kit, inbox, isQueued, frozen: await freeze(t, kit, ["k"]) };
}

for (const isolation of ["read committed", "repeatable read"] as const)
  test(`at ${isolation}, a message with a contended key sees the holder's commit, and a duplicate does not wait`, async (t) => {
    const { inbox, isQueued, frozen } = await contended(t, { isolation });
    assert.equal((await inbox.process(keyed("known", "k"), nothing)).outcome, "duplicate");
    await frozen.client.query("insert into applied (message_id) values ('holder')");
    const seen: unknown[] = [];
    const waiting = inbox.process(keyed("new", "k"), async (_, { tx }) => {
      seen.push(
        ...(await tx.query("select message_id, current_setting('lock_timeout') as timeout from applied"))
          .rows,
      );
    });
    await isQueued();
    await frozen.release();
    assert.equal((await waiting).outcome, "applied");
    assert.deepEqual(seen, [{ message_id: "holder", timeout: "7s" }]);
  });

test("a statement_timeout that ends the wait of a claim is not a failure of the message", async (t) => {
  const { kit, inbox, frozen } = await contended(t);
  await kit.pool.query(`
    create sequence waits;
    create or replace function ${kit.schema}.wait_for_key(lock_name text, wait_ms int) returns boolean language plpgsql
    as $$ begin perform nextval('waits'); raise query_canceled; end $$`);
  const waiting = inbox.process(keyed("new", "k"), nothing);
  await until(async () => (await kit.pool.query("select from waits where is_called")).rowCount);
  await frozen.release();
  assert.equal((await waiting).outcome, "applied");
});

test("the database ends even the longest wait for a key, so that short waits get their turn", async (t) => {
  const kit = await testInbox(t);
  await freeze(t, kit, ["k"]);
  const { rows } = await kit.pool.query(`select ${kit.schema}.wait_for_key($1, 86400000) as locked`, [
    `${kit.schema}\n${kit.inbox.consumer}\n\nk`,
  ]);
  assert.deepEqual(rows, [{ locked: false }]);
});
