import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { EntitySchema, MikroORM, type EntityManager } from "@mikro-orm/postgresql";
import { PrismaPg } from "@prisma/adapter-pg";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { drizzle as drizzleOnPostgresJs } from "drizzle-orm/postgres-js";
import knex, { type Knex } from "knex";
import { sql as kyselySql, type Kysely } from "kysely";
import pg from "pg";
import type postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import type { Sequelize } from "sequelize";
import type { DataSource } from "typeorm";
import { codeOf, ignore } from "../../src/errors.ts";
import { postgres } from "../../src/index.ts";
import { message, testInbox } from "../inbox/support.ts";
import { postgresJsClient } from "../store/drivers/subject.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { rawRows } from "./prisma-8-client.ts";
import { prismaClient, type TestPrismaClient } from "./prisma-client.ts";
import type { SubjectName } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";
import { TestRoute } from "../support/route.ts";

const raw: Partial<Record<SubjectName, (orm: never, text: string) => PromiseLike<unknown>>> = {
  "Drizzle on pg": (db: NodePgDatabase, text) => db.execute(text),
  Kysely: (db: Kysely<object>, text) => kyselySql.raw(text).execute(db),
  Knex: (db: Knex, text) => db.raw(text),
  Prisma: (db: TestPrismaClient, text) => db.$queryRawUnsafe(text),
  "Prisma 8": rawRows,
  TypeORM: (db: DataSource, text) => db.query(text),
  Sequelize: (db: Sequelize, text) => db.query(text),
};

for (const [name, send] of Object.entries(raw)) {
  test(`${name}: through the ORM itself, a read gets a warning, and whatever may write is refused`, async (t) => {
    const { inbox, orm, pool, logged, balance } = await testOrm(t, name as SubjectName);
    await pool.query(
      "create function pay() returns int language sql as 'update account set balance = 7 returning 1'",
    );
    const outcomeOf = async (text: string) =>
      (await inbox.process(message(text), async () => void (await send(orm as never, text)))).outcome;
    assert.equal(await outcomeOf("select count(*) from account where id in ('a')"), "applied");
    assert.match(logged.join("\n"), /ran a query through the ORM outside/);
    for (const text of ["update account set balance = 7", "select pay()", "create table made (n int)"])
      assert.equal(await outcomeOf(text), "rejected", text);
    assert.equal(await balance(), 0);
  });
}

test("Prisma sends only BEGIN, the claim, the handler's statement and COMMIT, and keeps its adapter's methods", async (t) => {
  const { url, schema, inboxWith } = await testInbox(t);
  const own = new pg.Pool({ connectionString: url, max: 1 });
  const texts: string[] = [];
  own.on("connect", (client) => {
    const query = client.query.bind(client) as (config: { text: string }) => unknown;
    Object.assign(client, { query: (config: { text: string }) => (texts.push(config.text), query(config)) });
  });
  const spare = await new PrismaPg({}).connect();
  const method: unknown = Reflect.get(spare, "startTransaction");
  const orm = await prismaClient(new PrismaPg(own, { schema }));
  onTestEnd(t, () => orm.$disconnect().then(() => Promise.all([own.end(), spare.dispose()]).then(ignore)));
  const { outcome } = await inboxWith({ orm }).process(message("m"), async (_, { db }) => {
    await (db as TestPrismaClient).$queryRawUnsafe("select 1");
  });
  assert.equal(outcome, "applied");
  assert.deepEqual(
    texts.map((text) => (text.includes("claim") ? "claim" : text)),
    ["BEGIN", "claim", "select 1", "COMMIT"],
  );
  assert.equal(Reflect.get(spare, "startTransaction"), method);
});

test("Prisma: an error that an extension hides does not make a message count as applied", async (t) => {
  const { inboxWith, orm, add, balance } = await testOrm(t, "Prisma");
  type Call = { args: unknown; query: (args: unknown) => Promise<unknown> };
  const hiding = (orm as { $extends(extension: object): object }).$extends({
    query: { account: { update: ({ args, query }: Call) => query(args).catch(() => null) } },
  });
  const { error } = await inboxWith({ orm: hiding }).process(message("m"), async (_, { db }) => {
    await add(db, "a");
    await add(db, "full");
  });
  assert.deepEqual([codeOf(error), await balance()], ["swallowed-error", 0]);
});

test("the settings of an ORM's own connections apply to its handlers", async (t) => {
  const { url, inboxWith } = await testInbox(t);
  const text = "select current_setting('search_path') as path";
  const viaKnex = knex({ client: "pg", connection: url, searchPath: ["elsewhere"] });
  const own = new pg.Pool({ connectionString: url, options: "-c search_path=yonder" });
  onTestEnd(t, () => Promise.all([viaKnex.destroy(), own.end()]).then(ignore));
  for (const [orm, path] of [
    [viaKnex, "elsewhere"],
    [drizzle(own), "yonder"],
    [own, "yonder"],
  ] as const) {
    const { result } = await inboxWith({ orm }).process(message(`m${orm.constructor.name}`), (_, { tx }) =>
      tx.query(text),
    );
    assert.deepEqual(result?.rows, [{ path }]);
  }
});

test("Drizzle on a second client of postgres.js keeps that client's settings, or the inbox warns", async (t) => {
  const { url, schema, inboxWith } = await testInbox(t);
  const store = postgres(postgresJsClient(t, url), { schema });
  const own = drizzleOnPostgresJs(postgresJsClient(t, url, { connection: { search_path: "yonder" } }));
  const text = "select current_setting('search_path') as path, timestamp '2026-01-02' as at";
  const { result } = await inboxWith({ store, orm: own }).process(message("m"), async (_, { db }) => [
    ...(await (db as typeof own).execute(text)),
  ]);
  assert.deepEqual(result, [{ path: "yonder", at: "2026-01-02 00:00:00" }]);

  const { logger, logged } = keepLog();
  inboxWith({ store, logger, orm: drizzleOnPostgresJs(postgresJsClient(t, url, { fetch_types: false })) });
  assert.match(String(logged), /without the settings of Drizzle's own/);
});

test("an ORM whose pool leads to another database works on the store's", async (t) => {
  const { url, pool, inboxWith } = await testInbox(t);
  const other = Object.assign(new URL(url), { pathname: "/template1" });
  const own = new pg.Pool({ connectionString: other.href, statement_timeout: 60_000 });
  onTestEnd(t, () => own.end());
  const text = "select current_database()";
  const { result } = await inboxWith({ orm: drizzle(own) }).process(message("m"), (_, { tx }) =>
    tx.query(text),
  );
  assert.deepEqual(result?.rows, (await pool.query(text)).rows);
});

for (const transactions of ["own", "shared"] as const) {
  test(`MikroORM, transactions "${transactions}": what the global manager creates is written with the message`, async (t) => {
    const { url, schema, pool, inboxWith } = await testInbox(t);
    await pool.query("create table receipt (id text primary key)");
    const Receipt = new EntitySchema<{ id: string }>({
      name: "receipt",
      properties: { id: { type: "text", primary: true } },
    });
    const seen: unknown[] = [];
    const history = {
      beforeTransactionCommit: ({ em }: { em: Pick<EntityManager, "getUnitOfWork"> }) =>
        void seen.push(...em.getUnitOfWork(false).getIdentityMap()),
    };
    const orm = await MikroORM.init({ clientUrl: url, schema, entities: [Receipt], subscribers: [history] });
    onTestEnd(t, () => orm.close());
    const messages = ["a", "b", "c", "bad"].map((id) => message(id));
    await inboxWith({ orm, transactions }).processBatch(messages, async ({ id }) => {
      orm.em.create(Receipt, { id });
      if (id === "bad") throw new Error("no");
    });
    const { rows } = await pool.query("select string_agg(id, '' order by id) as ids from receipt");
    assert.deepEqual(rows, [{ ids: "abc" }]);
    if (transactions === "own") assert.equal(seen.length, 3);
  });
}

test("Sequelize's CLS finds the transaction", async (t) => {
  const { inbox, orm, balance } = await testOrm(t, "Sequelize");
  const storage = new AsyncLocalStorage<Map<string, unknown>>();
  const Class = (orm as Sequelize).constructor;
  Reflect.set(Class, "_cls", {
    run: (work: (context: object) => unknown) => storage.run(new Map(), () => work({})),
    get: (name: string) => storage.getStore()?.get(name),
    set: (name: string, value: unknown) => storage.getStore()?.set(name, value),
  });
  onTestEnd(t, () => void Reflect.deleteProperty(Class, "_cls"));
  const pay = async (fails: boolean): Promise<void> => {
    await (orm as Sequelize).query("update account set balance = balance + 1 where id = 'a'");
    if (fails) throw new Error("no");
  };
  assert.equal((await inbox.process(message("a"), () => pay(true))).outcome, "failed");
  assert.equal((await inbox.process(message("b"), () => pay(false))).outcome, "applied");
  assert.equal(await balance(), 1);
});

for (const version of [3, 4]) {
  test(`postgres.js ${version}: db is the sql of the transaction`, async (t) => {
    const { url, schema, pool } = await testInbox(t);
    const options = { connection: { search_path: schema }, onnotice: ignore };
    const sql = (
      version === 3 ? postgresJsClient(t, url, options) : postgresJs4(url, options)
    ) as postgresJs.Sql;
    onTestEnd(t, () => sql.end({ timeout: 1 }));
    const { logger, logged } = keepLog();
    const inbox = new TestRoute<unknown, postgresJs.TransactionSql>({
      store: postgres(sql, { schema }),
      consumer: "shop",
      orm: sql,
      logger,
    });
    assert.throws(
      () =>
        new TestRoute({
          store: postgres(sql, { schema }),
          consumer: "shop",
          orm: postgresJsClient(t, url, {}),
        }),
      {
        code: "invalid-option",
        message: /same client/,
      },
    );
    const work = async (db: postgresJs.TransactionSql, id: number) => {
      const made = await db`insert into ${db("account")} ${db({ id, balance: 5 })} returning balance`;
      await db.savepoint((inner) => inner`update account set balance = 1 / 0`).catch(ignore);
      const parts: unknown[] = [];
      for await (const rows of db`select generate_series(1, 3) as n`.cursor(2)) parts.push([...rows]);
      const values = await db`select balance from account ${db`where id = ${id}`}`.values();
      const several = await db`select 1 as a; select 2 as b`.simple();
      return JSON.stringify([made, made.count, parts, values, several]);
    };
    const { result, error } = await inbox.process(message("a"), (_, { db }) => work(db, 1));
    assert.ifError(error);
    assert.equal(result, await sql.begin((db) => work(db, 2)));

    const failure = async (id: string, fault: (db: postgresJs.TransactionSql) => PromiseLike<unknown>) =>
      codeOf(
        (
          await inbox.process(message(id), async (_, { db }) => {
            await db`update account set balance = 9`;
            await fault(db);
          })
        ).error,
      );
    assert.equal(await failure("commit", (db) => db`${db.unsafe("commit")}`), "invalid-handler");
    const missing = (db: postgresJs.TransactionSql) => db`select ${undefined as never}::int`;
    assert.equal(
      await failure("beside", (db) => Promise.all([db`select 1`, missing(db)])),
      "UNDEFINED_VALUE",
    );
    assert.equal(await failure("alone", missing), "UNDEFINED_VALUE");
    assert.deepEqual((await pool.query("select max(balance)::int from account")).rows, [{ max: 5 }]);

    for (const id of ["x", "y"]) {
      const viaTx = await inbox.process(message(id), (_, { tx }) =>
        tx.query("select $1::int as n", [undefined]),
      );
      assert.deepEqual(viaTx.result?.rows, [{ n: null }]);
    }
    assert.equal(logged.filter((line) => line.includes("has the value undefined")).length, 1);
  });
}
