import assert from "node:assert/strict";
import { test } from "node:test";
import { sql, type MessageHandler } from "../../../src/index.ts";
import { batch } from "../../support/route.ts";
import { until } from "../../support/wait.ts";
import { runOf } from "../memory-run.ts";
import { gate, listen, message, recordEffect, testInbox, type TestInbox } from "../support.ts";

const many = (name: string, length: number) =>
  Array.from({ length }, (_, n) => message(`${name}-${n}`, { key: `${name}-${n}`, payload: String(n) }));

const value = async ({ pool }: TestInbox, query: string) =>
  Number(Object.values((await pool.query(query)).rows[0] as object)[0]);
const transactions = (one: TestInbox, name: string) =>
  value(one, `select count(distinct xmin::text) from applied where message_id like '${name}-%'`);

const returnEffect: MessageHandler = ({ id }) => sql`insert into applied (message_id) values (${id})`;

const readThenWrite: MessageHandler = async (given, context) => {
  await context.tx.query("select 1");
  await recordEffect(given, context);
};

test("a handler that awaits tx.query has a transaction for each message, and health says how to share", async (t) => {
  const one = await testInbox(t, { transactions: "auto" });
  const run = runOf(t, one.inbox, recordEffect);
  await run.deliver(many("a", 100));
  assert.equal(await transactions(one, "a"), 100);
  assert.deepEqual((await run.health()).transactions, {
    mode: "own",
    reason:
      'the handler returns a promise. To share transactions, return its statements from a function that is not async, or set transactions: "shared"',
  });
  await run.stop();
});

test("plain statements share transactions until a migration adds a trigger, and not once after it", async (t) => {
  const one = await testInbox(t, { transactions: "auto", lanes: 1, maxTransactionMs: 60_000 });
  const run = runOf(t, one.inbox, returnEffect);
  await run.deliver(many("a", 100));
  assert.ok((await transactions(one, "a")) < 50);
  assert.equal((await run.health()).transactions?.mode, "shared");
  await one.pool.query(`
    create function audit() returns trigger language plpgsql as 'begin return new; end';
    create trigger audit before insert on applied for each row execute function audit()`);
  await run.deliver(many("b", 100));
  assert.equal(await transactions(one, "b"), 100);
  assert.deepEqual((await run.health()).transactions, {
    mode: "own",
    reason: "applied has the trigger audit",
  });
  await run.stop();
});

test("the option transactions overrides the choice both ways", async (t) => {
  const one = await testInbox(t, { lanes: 1, maxTransactionMs: 60_000 });
  await one.inboxWith({ transactions: "shared" }).processBatch(many("a", 60), readThenWrite);
  assert.ok((await transactions(one, "a")) < 10);
  const own = one.inboxWith({ transactions: "own" });
  await own.processBatch(many("b", 60), returnEffect);
  await own.processBatch(
    many("c", 60),
    batch((messages) => sql`insert into applied select unnest(${messages.map(({ id }) => id)}::text[])`),
  );
  assert.deepEqual([await transactions(one, "b"), await transactions(one, "c")], [60, 60]);
  assert.throws(() => one.inboxWith({ transactions: "each" as never }), { code: "invalid-option" });
});

test("a slow key holds up no other key", async (t) => {
  const { inbox } = await testInbox(t, { lanes: 2 });
  const slow = gate();
  const handler: MessageHandler = async (given, context) => {
    if (given.key === "slow-0") await slow.opened;
    await readThenWrite(given, context);
  };
  const first = inbox.processBatch(many("slow", 1), handler);
  const others = await inbox.processBatch(many("a", 50), handler);
  slow.open();
  assert.ok([...others, ...(await first)].every(({ outcome }) => outcome === "applied"));
});

test("a shared transaction gives way to the application, and only the message that needs its row waits", async (t) => {
  const one = await testInbox(t, { transactions: "shared" });
  await one.pool.query("insert into account select generate_series(0, 99)");
  const application = await one.pool.connect();
  await application.query("begin; update account set balance = balance + 10 where id = 50");
  const processed = one.inbox.processBatch(
    many("a", 100),
    (given) => sql`update account set balance = balance + 1 where id = ${given.json()}`,
  );
  await until(async () => (await value(one, "select sum(balance) from account")) === 99);
  await application.query("update account set balance = balance + 10 where id = 49; commit");
  application.release();
  assert.ok((await processed).every(({ outcome }) => outcome === "applied"));
  assert.equal(await value(one, "select sum(balance) from account"), 120);
});

test("a COMMIT that fails does not harm the message that follows on its connection", async (t) => {
  const { inbox, pool, effects } = await testInbox(t, { lanes: 2 });
  await pool.query("create table child (id int references account deferrable initially deferred)");
  let calls = 0;
  const messages = many("a", 60);
  const outcomes = await inbox.processBatch(messages, async (given, context) => {
    calls++;
    await readThenWrite(given, context);
    if ((given.json() as number) % 3 === 0) await context.tx.query("insert into child values (1)");
  });
  assert.deepEqual(
    outcomes.map(({ outcome }) => outcome),
    messages.map((_, n) => (n % 3 === 0 ? "failed" : "applied")),
  );
  assert.deepEqual(
    await effects(),
    Object.fromEntries(messages.filter((_, n) => n % 3 > 0).map(({ id }) => [id, 1])),
  );
  assert.equal(calls, 60);
});

test("lanes leave a connection free beside those of the application and of another run", async (t) => {
  const { inbox, inboxWith, pool } = await testInbox(t, {}, { max: 12 });
  const kept = await pool.connect();
  let running = 0;
  const go = gate();
  const handler: MessageHandler = async (given, context) => {
    running++;
    await go.opened;
    await pool.query("select 1");
    await recordEffect(given, context);
  };
  const runs = [runOf(t, inbox, handler), runOf(t, inboxWith({ consumer: "other" }), handler)];
  await Promise.all(runs.map((run) => run.deliver([])));
  const delivered = runs.map((run) => run.deliver(many("a", 30)));
  await until(() => running >= 8);
  await pool.query("select 1");
  assert.ok(running <= 10);
  go.open();
  assert.deepEqual(new Set((await Promise.all(delivered)).flat()), new Set(["ack"]));
  kept.release();
  await Promise.all(runs.map((run) => run.stop()));
});

test("three runs divide a pool that is too small for them, and take more lanes when it has room again", async (t) => {
  const { inboxWith, pool } = await testInbox(t, {}, { max: 10 });
  const [early, late] = [gate(), gate()];
  const running = [0, 0, 0];
  const runs = running.map((_, at) =>
    runOf(t, inboxWith({ consumer: `consumer-${at}` }), async () => {
      running[at]!++;
      await (at < 2 ? early : late).opened;
    }),
  );
  await Promise.all(runs.map((run) => run.deliver([])));
  const delivered = runs.slice(0, 2).map((run) => run.deliver(many("a", 10)));
  await until(() => running[0]! + running[1]! === 8);
  delivered.push(runs[2]!.deliver(many("a", 10)));
  await until(() => running[2]! > 0);
  await pool.query("select 1");
  assert.deepEqual(running, [4, 4, 1]);
  early.open();
  await until(() => running[2]! >= 4);
  late.open();
  assert.deepEqual(new Set((await Promise.all(delivered)).flat()), new Set(["ack"]));
  await Promise.all(runs.map((run) => run.stop()));
});

test("many duplicates are claimed together, and new messages among them still run alone", async (t) => {
  const one = await testInbox(t, { consumer: "copies", lanes: 1 });
  await one.inbox.processBatch(many("a", 100), readThenWrite);
  const claims = listen(t, "claimed", "copies");
  await one.inbox.processBatch([...many("a", 100), ...many("b", 10)], readThenWrite);
  assert.ok(claims.length < 30);
  assert.deepEqual([await transactions(one, "a"), await transactions(one, "b")], [100, 10]);
});

test("a handler's role does not keep the inbox from its tables, and still holds for deferred triggers", async (t) => {
  const { inbox, pool, schema } = await testInbox(t, { keepResults: true });
  await pool.query(`
    grant usage on schema ${schema} to pg_monitor; grant insert on applied, account to pg_monitor;
    create function who() returns trigger language plpgsql as 'begin insert into applied values (current_user); return null; end';
    create constraint trigger who after insert on account initially deferred for each row execute function who()`);
  const handler: MessageHandler = async (given, { tx, outbox }) => {
    await tx.query("set local role pg_monitor");
    await tx.query("insert into account values ($1)", [given.json()]);
    outbox.send({ destination: "mail", json: {} });
    if (given.json() === 0) return "done";
    return inbox
      .open(handler)
      .engine.answers.keep(given, { request: "", status: 200, headers: {}, body: new Uint8Array() });
  };
  const [direct, stored] = many("a", 2);
  assert.equal((await inbox.process(direct!, handler)).outcome, "applied");
  await inbox.accept(stored!);
  await inbox.work(handler, { untilDrained: true }).finished;
  assert.deepEqual((await pool.query("select message_id as role from applied")).rows, [
    { role: "pg_monitor" },
    { role: "pg_monitor" },
  ]);
});
