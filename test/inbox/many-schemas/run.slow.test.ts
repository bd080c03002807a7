import assert from "node:assert/strict";
import { test } from "node:test";
import { postgres, sql, type MessageHandler, type Run } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { inTime, until } from "../../support/wait.ts";
import { addTenant, lockTenant, memoryBroker, payment, sumOf, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

/** Names no schema: the transaction finds the tenant's own table. */
const pay: MessageHandler = (message) => {
  const { account } = message.json() as { account: string };
  return sql`update account set balance = balance + 1 where id = ${account}`.expecting(1);
};

test("one consumer serves many schemas, and applies each message once in its own", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b", "c"]);
  const { logger } = keepLog();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const messages = Array.from({ length: 300 }, (_, i) => payment("abc"[i % 3]!, `m${i}`, `a${i % 10}`));
  // The second run is another process: it knows nothing of the first.
  for (const _ of [1, 2]) {
    const broker = memoryBroker();
    const inbox = new TestRoute({ store, consumer: "accounting", logger, transactions: "auto" });
    const run = inbox.run(broker.source, pay);
    broker.send([...messages, ...messages]);
    broker.end();
    const { outcomes } = await run.finished;
    assert.equal(outcomes.applied + outcomes.duplicate, 600);
    for (const tenant of "abc") assert.equal(await sumOf(pool, tenant), 100);
  }
  const inbox = new TestRoute({ store, consumer: "accounting", logger });
  const again = await inbox.processBatch(
    [payment("a", "m0"), payment("b", "m0"), payment("b", "m1", "a1")],
    pay,
  );
  assert.deepEqual(
    again.map(({ outcome }) => outcome),
    ["duplicate", "applied", "duplicate"],
  );
  await inbox.accept([payment("a", "stored"), payment("c", "stored"), payment("a", "m0")]);
  const { outcomes } = await inbox.work(pay, { untilDrained: true }).finished;
  assert.equal(outcomes.applied, 2);
});

test("a schema that is away stops only its own messages, and gets them in order when it is back", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const { logger, logged } = keepLog();
  const broker = memoryBroker();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = new TestRoute({ store, consumer: "accounting", logger });
  await pool.query(
    "create table tenant_b.arrival (position bigint generated always as identity, number int)",
  );
  const run = inbox.run(broker.source, (message) =>
    message.tenant === "a"
      ? pay(message, undefined as never)
      : sql`insert into arrival (number) values (${Number(message.id)})`,
  );
  t.after(() => run.stop());
  const b = (from: number, to: number) =>
    Array.from({ length: to - from }, (_, i) => payment("b", String(from + i), `a${i % 2}`));
  broker.send(b(0, 10));
  await until(
    () => broker.left(),
    (left) => left === 0,
  );
  await pool.query("alter schema tenant_b rename to elsewhere");
  // More than the broker hands over at the same time.
  for (let i = 10; i < 1_010; i += 50) {
    broker.send([...b(i, i + 50), payment("a", `m${i}`)]);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await until(
    () => sumOf(pool, "a"),
    (sum) => sum === 20,
  );
  // Nothing of the other schema takes room at the broker.
  await until(
    () => broker.left(),
    (left) => left === 0,
  );
  // One schema of two is not most of them.
  const health = await run.health();
  assert.deepEqual([health.status, health.schemas], ["ok", { tenant_b: "store-away" }]);
  await pool.query("alter schema elsewhere rename to tenant_b");
  broker.send(b(1_010, 1_100));
  await until(
    async () => (await pool.query("select from tenant_b.arrival")).rowCount,
    (count) => count === 1_100,
  );
  const { rows } = await pool.query<{ number: number }>(
    "select number from tenant_b.arrival order by position",
  );
  for (const parity of [0, 1]) {
    const numbers = rows.map(({ number }) => number).filter((number) => number % 2 === parity);
    assert.deepEqual(
      numbers,
      numbers.toSorted((x, y) => x - y),
    );
  }
  assert.ok(
    logged.some((line) => line.startsWith('warn: Messages of schema "tenant_b" are kept in "inbox"')),
  );
  await until(() => logged.includes('warn: Schema "tenant_b" is back.'));
});

test("a schema does not call messages lost that its source reads again after a failover", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const broker = memoryBroker();
  const inbox = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
  const run = inbox.run({ ...broker.source, readAgain: () => [] }, pay);
  t.after(() => run.stop());
  broker.send([payment("a", "m0")]);
  const used = "select history from tenant_a.source where source = ''";
  await until(
    async () => (await pool.query(used)).rowCount,
    (count) => count === 1,
  );
  assert.deepEqual((await pool.query(used)).rows, [{ history: null }]);
});

test("messages for a schema that does not exist yet wait for it, and those without a name go to quarantine", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const { logger } = keepLog();
  const broker = memoryBroker();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = new TestRoute({
    store,
    consumer: "accounting",
    logger,
    retry: { delayMs: 200, maxAttempts: 20, maxDelayMs: 500 },
  });
  const run = inbox.run(broker.source, pay);
  t.after(() => run.stop());
  broker.send([payment("late", "m1"), payment('x"; drop schema tenant_a', "m2"), payment("a", "m3")]);
  await until(
    () => broker.left(),
    (left) => left === 0,
  );
  assert.equal(await sumOf(pool, "a"), 1);
  const { rows } = await pool.query<{ message_id: string; error: string }>(
    "select message_id, error from inbox.quarantine",
  );
  assert.deepEqual(
    rows.map((row) => row.message_id),
    ["m2"],
  );
  assert.match(rows[0]!.error, /schema must be a plain name/);
  await addTenant(pool, "late");
  await until(
    () => sumOf(pool, "late"),
    (sum) => sum === 1,
  );
});

test("a run ends in time although a schema hangs, and loses nothing that it had in hand", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const { logger } = keepLog();
  const broker = memoryBroker();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const begin = (): Run => {
    const inbox = new TestRoute({ store, consumer: "accounting", logger });
    const run = inbox.run(broker.source, pay, { stopTimeoutMs: 200 });
    onTestEnd(t, async () => void (await run.stop()));
    return run;
  };
  const run = begin();
  broker.send([payment("a", "m0"), payment("b", "m0")]);
  await until(
    () => broker.left(),
    (left) => left === 0,
  );
  const unlock = await lockTenant(t, pool, "b");
  broker.send([payment("b", "m1"), payment("b", "m2"), payment("a", "m1")]);
  await until(
    () => sumOf(pool, "a"),
    (sum) => sum === 2,
  );
  await inTime("the run ends", run.stop());
  // They go back to the broker, unless the run had already found the schema away and stored them.
  assert.equal(broker.left() + (await pool.query("select from inbox.waiting")).rows.length, 2);
  await unlock();
  begin();
  await until(
    async () => broker.left() === 0 && (await pool.query("select from inbox.waiting")).rowCount === 0,
  );
  assert.equal(await sumOf(pool, "b"), 3);
});

test("what a run stores first in a schema counts for its health", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const broker = memoryBroker();
  const inbox = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
  await using run = inbox.run(broker.source, pay, { mode: "store-first" });
  // The last three are conflicts.
  for (const account of ["a0", "a1", "a2", "a3"]) {
    broker.send([payment("a", "m", account)]);
    await until(() => broker.left() === 0);
  }
  assert.equal(run.stats().outcomes.conflict, 3);
  assert.equal((await run.health()).status, "ok");
});
