import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { codeOf, ignore } from "../../src/errors.ts";
import { createAdmin, defineConsumer, postgres } from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { ormFrom } from "../../src/orm/orm.ts";
import { recordPause } from "../../src/store/queue/pauses.ts";
import { storeWith } from "../../src/store/transaction/orm-transaction.ts";
import { message } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { pgbouncerPath, startPgbouncer } from "../support/pgbouncer.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { prisma8Client, rawRows, type Prisma8 } from "./prisma-8-client.ts";
import { testOrm } from "./test-orm.ts";
import { resultOf } from "../support/failed-call.ts";

for (const binding of ["pg", "url"])
  test(`Prisma 8 with the option ${binding} works behind PgBouncer, and other clients keep their settings`, async (t) => {
    if (!requireOrSkip(t, pgbouncerPath() !== undefined, "pgbouncer is not installed")) return;
    const { url: direct, schema, inboxWith, balance } = await testOrm(t, "Prisma 8");
    const url = await startPgbouncer(t, direct);
    const german = (): pg.Pool => {
      const pool = new pg.Pool({ connectionString: url, max: 4 });
      pool.on("connect", (client) => void client.query("set DateStyle = German"));
      onTestEnd(t, () => pool.end());
      return pool;
    };
    const [pool, other] = [german(), german()];
    /** What another client sees on both of PgBouncer's server connections. */
    const settings = async (): Promise<unknown> => {
      const clients = [await other.connect(), await other.connect()];
      for (const client of clients) await client.query("begin");
      const seen: unknown[] = [];
      for (const client of clients) {
        seen.push(
          (await client.query("select name, setting from pg_settings where name !~ '^plpgsql' order by name"))
            .rows,
        );
        await client.query("commit");
        client.release();
      }
      return seen;
    };
    const before = await settings();
    const orm = await prisma8Client(schema, binding === "pg" ? { pg: pool } : { url });
    onTestEnd(t, () => orm.close());
    const store = postgres(pool, { schema });
    const inbox = inboxWith({ store, orm, retry: { maxAttempts: 1 } });
    const time = new Date("2026-01-02T03:04:05Z");
    const messages = Array.from({ length: 30 }, (_, i) => message(`m${i}`, { time }));
    for (const expected of ["applied", "duplicate"]) {
      const [, ...processed] = await inbox.processBatch(messages, async ({ id }, { db }) => {
        await orm.add(db, "a");
        const days = await rawRows(db as Prisma8, "select date '2026-01-02' as day");
        assert.deepEqual(days, [{ day: "2026-01-02" }]);
        if (id === "m0") throw new Error("no");
      });
      assert.deepEqual(new Set(processed.map(({ outcome, error }) => error ?? outcome)), new Set([expected]));
    }
    assert.equal(await balance(), 29);
    assert.deepEqual(await settings(), before);
    const entries = await createAdmin({ store }).listQuarantine();
    assert.match(JSON.stringify(entries), /"m0"/);
    const directPool = new pg.Pool({ connectionString: direct });
    onTestEnd(t, () => directPool.end());
    assert.deepEqual(
      entries,
      await createAdmin({ store: postgres(directPool, { schema }) }).listQuarantine(),
    );
  });

test("Prisma 8 keeps its middleware in a handler, but not its time limit, and tx has the types of pg", async (t) => {
  const { pool, schema, inboxWith } = await testOrm(t, "Prisma 8");
  const ended: string[] = [];
  const middleware = [
    { name: "notes", activityEnded: ({ kind }: { kind: string }) => void ended.push(kind) },
  ];
  const orm = await prisma8Client(schema, { pg: pool, middleware, transactionOptions: { timeout: 1 } });
  const { result, error } = await inboxWith({ orm }).process(message("m"), async (_, { db, tx }) => {
    await rawRows(db as Prisma8, "select pg_sleep(0.01)");
    return (await tx.query("select 1 as n, false as b")).rows;
  });
  assert.ifError(error);
  assert.deepEqual(result, [{ n: 1, b: false }]);
  assert.deepEqual(ended, ["statement", "transaction"]);
});

test("a plan of Prisma 8 that a handler only returns does not count as applied", async (t) => {
  const { pool, schema } = await testOrm(t, "Prisma 8");
  const orm = await prisma8Client(schema, { pg: pool });
  const handler = (): object => orm.raw.sql(["delete from account"]).affectedCount().build();
  const consumer = defineConsumer({
    name: "shop",
    pool,
    schema,
    orm: () => orm,
    routes: { orders: { handler } },
  });
  onTestEnd(t, () => consumer.close());
  const { outcome, error } = await consumer.route("orders").process(message("m")).catch(resultOf);
  assert.notEqual(outcome, "applied");
  assert.match(String(error), /does not run/);
});

test("Prisma 8's lanes count against the store's pool only if Prisma uses that pool", async (t) => {
  const { pool, schema, store, orm } = await testOrm(t, "Prisma 8");
  const poolOf = (client: object): unknown => storeWith(store, ormFrom(client, "pg"), ignore).lanePool?.pool;
  assert.equal(poolOf(orm), orm);
  assert.equal(poolOf(await prisma8Client(schema, { pg: pool })), pool);
});

test("Prisma 8: a write of several statements works through db, and is refused through the client", async (t) => {
  const { url, pool, schema, inboxWith, join } = await testOrm(t, "Prisma 8");
  // The tests' pool pipelines, which rules out cursors.
  const orm = await prisma8Client(schema, { url, cursor: { batchSize: 1 } });
  onTestEnd(t, () => orm.close());
  const inbox = inboxWith({ orm });
  const create = (db: unknown, id: string): Promise<unknown> =>
    orm.modelsOf(db).Account.create({
      id,
      balance: 0,
      transfers: (related: { create(rows: object[]): unknown }) => related.create([{ id }]),
    });
  assert.ifError((await inbox.process(message("inside"), (_, { db }) => create(db, "inside"))).error);
  const outside = await inbox.process(message("outside"), () => create(orm, "outside"));
  assert.equal(codeOf(outside.error), "invalid-handler");
  assert.deepEqual((await inbox.process(message("read"), () => join(orm))).result, ["a", "t"]);
  assert.deepEqual((await pool.query("select id from transfer order by id")).rows, [
    { id: "inside" },
    { id: "t" },
  ]);
});

test("a transaction of a Prisma 8 client that no inbox knows takes effects and messages, and sees a pause", async (t) => {
  const { pool, schema, store, inboxWith } = await testOrm(t, "Prisma 8");
  const prisma = await prisma8Client(schema, { pg: pool });
  const outbox = testOutbox({ store, producer: "shop" });
  const deliver = (): Promise<unknown> =>
    prisma.transaction(async (tx) => [
      (await outbox.send(tx, { destination: "mail", id: "1", payload: "hello" })).fresh,
      await inboxWith({ keepResults: true }).processInTransaction(tx, message("m"), () => 7),
    ]);
  assert.deepEqual(await deliver(), [true, { outcome: "applied", result: 7 }]);
  assert.deepEqual(await deliver(), [false, { outcome: "duplicate", result: 7 }]);
  await recordPause(store, { kind: "pause", consumer: "other" }, { by: "test", why: "test" });
  const paused = inboxWith({ consumer: "other" });
  await assert.rejects(
    prisma.transaction((tx) => paused.processInTransaction(tx, message("m"), ignore)),
    /paused/,
  );
});

test("a second client of Prisma 8 on the same pool cannot write behind its transaction", async (t) => {
  const { url, schema, inboxWith, balance } = await testOrm(t, "Prisma 8");
  const pool = new pg.Pool({ connectionString: url, max: 1 });
  onTestEnd(t, () => pool.end());
  for (const id of ["first", "second"]) {
    const orm = await prisma8Client(schema, { pg: pool });
    const { outcome } = await inboxWith({ orm }).process(message(id), async (_, { db }) => {
      await (db as Prisma8).transaction((inner) => orm.add(inner, "a"));
      await Promise.all([orm.add(db, "a"), orm.add(db, "a"), Promise.reject(new Error("no"))]);
    });
    assert.deepEqual([id, outcome, await balance()], [id, "failed", 0]);
  }
});

interface Runtime {
  driver?: object;
  connection: () => Promise<{ transaction: () => Promise<Begun> }>;
}
type Begun = { readonly driverTx: { execute(request: { sql: string }): Promise<unknown> } };
const runtimeOf = (orm: object): Runtime => (orm as { runtime(): Runtime }).runtime();

/** Hides members from everyone but the object's own methods. */
const without = (begun: Begun, ...names: unknown[]): Begun =>
  new Proxy(begun, {
    get(target, name): unknown {
      const value: unknown = names.includes(name) ? undefined : Reflect.get(target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });

test("a Prisma whose use outside transactions cannot be seen is refused, each time", async (t) => {
  const { pool, schema, inboxWith } = await testOrm(t, "Prisma 8");
  const orm = await prisma8Client(schema, { pg: pool });
  delete runtimeOf(orm).driver;
  for (const consumer of ["one", "two"])
    assert.throws(() => inboxWith({ consumer, orm }), /version of Prisma/);
});

for (const cursor of [undefined, { batchSize: 1 }])
  test(`Prisma 8 ${cursor ? "with" : "without"} a cursor refuses each kind of write through the client, and allows a read`, async (t) => {
    const { url, pool, schema, inboxWith } = await testOrm(t, "Prisma 8");
    const orm = await prisma8Client(schema, { url, cursor });
    onTestEnd(t, () => orm.close());
    const inbox = inboxWith({ orm });
    const { Account } = orm.modelsOf(orm);
    const accounts = async (): Promise<unknown[]> =>
      (await pool.query<object>("select * from account order by id")).rows;
    const before = await accounts();
    const writes: Record<string, () => PromiseLike<unknown>> = {
      create: () => Account.create({ id: "new", balance: 1 }),
      updateFirst: () => Account.where({ id: "a" }).updateFirst({ balance: 1 }),
      deleteFirst: () => Account.where({ id: "full" }).deleteFirst(),
      updateAndCount: () => orm.add(orm, "a"),
    };
    for (const [id, write] of Object.entries(writes)) {
      const { error } = await inbox.process(message(id), async () => void (await write()));
      assert.deepEqual([id, codeOf(error), await accounts()], [id, "invalid-handler", before]);
    }
    const read = await inbox.process(message("read"), async () => (await Account.all()).length);
    assert.equal(read.result, 2);
    let created: PromiseLike<unknown> | undefined;
    const unawaited = await inbox.process(
      message("audit"),
      () => void (created = writes["create"]!().then()),
    );
    assert.deepEqual([unawaited.outcome, await created], ["applied", { id: "new", balance: 1 }]);
  });

test("a handler cannot write through a method that a later Prisma adds to its driver", async (t) => {
  const { url, schema, inboxWith, balance } = await testOrm(t, "Prisma 8");
  const pool = new pg.Pool({ connectionString: url });
  onTestEnd(t, () => pool.end());
  const orm = await prisma8Client(schema, { pg: pool });
  const driver = Object.assign(runtimeOf(orm).driver!, {
    queryOne: ({ sql }: { sql: string }) => pool.query(sql),
    pipeline: (requests: { sql: string }[]) => pool.query(requests[0]!.sql),
  });
  const inbox = inboxWith({ orm });
  const request = { sql: `update ${schema}.account set balance = 1 where id = 'a'` };
  for (const [n, write] of [() => driver.queryOne(request), () => driver.pipeline([request])].entries()) {
    const { error } = await inbox.process(message(`m${n}`), write);
    assert.deepEqual([codeOf(error), await balance()], ["invalid-handler", 0]);
  }
  await driver.pipeline([request]);
  assert.equal(await balance(), 1);
});

test("a Prisma with another kind of transaction is refused, and the message stays new", async (t) => {
  const { url, schema, inbox, inboxWith } = await testOrm(t, "Prisma 8");
  const changes: ((begun: Begun) => Begun | Promise<Begun>)[] = [
    (begun) => without(begun, "driverTx"),
    (begun) => without(begun, "stack"),
    (begun) => without(begun, "stack", "entry"),
    // As if BEGIN were only sent with the first statement.
    (begun) => begun.driverTx.execute({ sql: "rollback" }).then(() => begun),
  ];
  for (const change of changes) {
    const orm = await prisma8Client(schema, { url });
    onTestEnd(t, () => orm.close());
    const runtime = runtimeOf(orm);
    const connect = runtime.connection.bind(runtime);
    runtime.connection = async () => {
      const connection = await connect();
      return { ...connection, transaction: () => connection.transaction().then(change) };
    };
    await assert.rejects(async () => {
      assert.ifError((await inboxWith({ orm }).process(message("m"), ignore)).error);
    }, /version of Prisma/);
  }
  assert.equal((await inbox.process(message("m"), ignore)).outcome, "applied");
});
