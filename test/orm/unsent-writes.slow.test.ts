import assert from "node:assert/strict";
import { test } from "node:test";
import type { EntityManager as MikroManager } from "@mikro-orm/postgresql";
import { eq, sql } from "drizzle-orm";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import { integer, pgTable, text } from "drizzle-orm/pg-core";
import type { Knex } from "knex";
import type { Transaction } from "kysely";
import postgresJs, { type TransactionSql } from "postgres";
import postgresJs4 from "postgres-4";
import type { EntityManager } from "typeorm";
import { postgres, statement, type MessageHandler } from "../../src/index.ts";
import { joined } from "../../src/joined.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { openScene } from "./joined/scene.ts";
import { clients } from "./joined/clients.ts";
import { nested } from "./nested.ts";
import { MikroAccount, type SubjectName } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

const account = pgTable("account", { id: text().primaryKey(), balance: integer().notNull() });
type Kysely = Transaction<{ account: { id: string; balance: number } }>;
interface Prisma {
  readonly account: Record<
    "update" | "updateMany" | "deleteMany" | "create" | "createMany" | "upsert",
    (args: object) => Promise<unknown> & { transfers(): Promise<unknown> }
  >;
  $executeRaw(text: TemplateStringsArray): Promise<number>;
  $queryRaw(text: TemplateStringsArray): Promise<unknown>;
  $transaction(queries: Promise<unknown>[]): Promise<unknown>;
}
type Namespaces<Value> = Readonly<Record<string, Value>>;
interface Prisma8 {
  readonly orm: Namespaces<{
    readonly Account: {
      createAll(rows: object[]): PromiseLike<unknown>;
      where(
        filter: object,
      ): Record<"updateAll" | "deleteAll" | "updateFirst", (data?: object) => PromiseLike<unknown>>;
    };
  }>;
  readonly sql: Namespaces<{ readonly account: { update(data: object): { build(): object } } }>;
  query(plan: object): PromiseLike<unknown>;
  execute(plan: object): Promise<unknown>;
}
type Calls = readonly ((db: never, schema: string) => unknown)[];

const unsent = /built a write at \S+(?:unsent-writes\.slow\.test|clients)\.ts:\d+:\d+.* but did not send it/;
const returning = (db: NodePgDatabase) =>
  db.$with("paid").as(db.update(account).set({ balance: 7 }).returning());

const drizzle = {
  forgotten: [
    (db: NodePgDatabase) => void db.update(account).set({ balance: 7 }),
    (db: NodePgDatabase) => void db.insert(account).values({ id: "new", balance: 7 }),
    (db: NodePgDatabase) => void db.delete(account),
    (db: NodePgDatabase) => void db.execute(sql`update account set balance = 7`),
    (db: NodePgDatabase) => {
      const paid = returning(db);
      void db.with(paid).select().from(paid);
    },
    (db: NodePgDatabase) => {
      const base = db.update(account);
      void base.set({ balance: 7 });
      return base.set({ balance: 7 }).where(eq(account.id, "a"));
    },
  ],
  correct: [
    (db: NodePgDatabase) => {
      const paid = returning(db);
      return db.with(paid).select().from(paid);
    },
    (db: NodePgDatabase) => db.execute(sql`${db.update(account).set({ balance: 7 }).getSQL()}`),
    (db: NodePgDatabase) => void db.delete(account).prepare("unused"),
    (db: NodePgDatabase) => void db.update(account),
    (db: NodePgDatabase) =>
      db.insert(account).values({ id: "a", balance: 0 }).onConflictDoNothing().execute(),
    async (db: NodePgDatabase) => {
      const query = db.update(account).set({ balance: 7 }).$dynamic();
      void query.where(eq(account.id, "a"));
      await query;
    },
    (db: NodePgDatabase) => db.update(account).set({ balance: 7 }),
    (db: NodePgDatabase) => void db.select().from(account),
    (db: NodePgDatabase) => void db.update(account).set({ balance: 7 }).toSQL(),
  ],
};

const subjects: Partial<Record<SubjectName, { forgotten: Calls; correct: Calls }>> = {
  "Drizzle on pg": drizzle,
  "Drizzle on postgres.js": drizzle,
  Kysely: {
    forgotten: [
      (db: Kysely) => void db.updateTable("account").set({ balance: 7 }),
      (db: Kysely) => void db.deleteFrom("account"),
      (db: Kysely, schema) =>
        void db.withSchema(schema).insertInto("account").values({ id: "new", balance: 7 }),
      (db: Kysely) =>
        void db
          .with("gone", (all) => all.deleteFrom("account").returning("id"))
          .selectFrom("gone")
          .selectAll(),
      (db: Kysely) => {
        const base = db.updateTable("account").set({ balance: 7 });
        base.where("id", "=", "a");
        return base.execute();
      },
    ],
    correct: [
      (db: Kysely) => void db.updateTable("account"),
      (db: Kysely) => void db.insertInto("account"),
      (db: Kysely) => db.executeQuery(db.updateTable("account").set({ balance: 7 }).compile()),
      (db: Kysely) => db.executeQuery(db.updateTable("account").set({ balance: 7 })),
      (db: Kysely) => {
        const base = db.updateTable("account").set({ balance: 7 });
        return Promise.all(
          ["a", "full"].map((id) => base.$if(true, (one) => one.where("id", "=", id)).execute()),
        );
      },
      (db: Kysely) =>
        db
          .with("paid", () => db.updateTable("account").set({ balance: 7 }).returning("id"))
          .selectFrom("paid")
          .selectAll()
          .execute(),
      (db: Kysely) => db.updateTable("account").set({ balance: 7 }).execute(),
      (db: Kysely) => void db.selectFrom("account"),
    ],
  },
  Knex: {
    forgotten: [
      (db: Knex.Transaction) => void db("account").increment("balance", 7),
      (db: Knex.Transaction) => void db.raw("update account set balance = 7"),
      (db: Knex.Transaction) => void db.with("gone", db("account").del().returning("id")).from("gone"),
      async (db: Knex.Transaction) => {
        const inner = await db.transaction();
        void inner("account").update({ balance: 7 });
        await inner.commit();
      },
      async (db: Knex.Transaction) => {
        const query = db("account").where({ id: "a" });
        await query.clone().first();
        void query.update({ balance: 7 });
      },
    ],
    correct: [
      (db: Knex.Transaction) =>
        db.with("paid", db("account").update({ balance: 7 }).returning("id")).from("paid"),
      (db: Knex.Transaction) =>
        db.with("paid", db.raw("update account set balance = 7 returning id")).from("paid"),
      (db: Knex.Transaction) => db.raw("? returning id", [db.raw("update account set balance = 7")]),
      (db: Knex.Transaction) => db("account").update({ balance: 7 }).clone().where({ id: "a" }),
      (db: Knex.Transaction) => db("account").insert({ id: "a" }).onConflict("id").ignore(),
      (db: Knex.Transaction) => void db("account").del().toSQL(),
      (db: Knex.Transaction) => void db.raw("balance + 1"),
      (db: Knex.Transaction) => db("account").update({ balance: 7 }),
      (db: Knex.Transaction) => void db("account"),
      (db: Knex.Transaction) => db.batchInsert<{ id: string }>("account", []),
    ],
  },
  Prisma: {
    forgotten: [
      (db: Prisma) => void db.account.update({ where: { id: "a" }, data: { balance: 7 } }),
      (db: Prisma) => void db.account.create({ data: { id: "new" } }),
      (db: Prisma) => void db.account.createMany({ data: [{ id: "new" }] }),
      (db: Prisma) => void db.account.updateMany({ data: { balance: 7 } }),
      (db: Prisma) => void db.account.deleteMany({}),
      (db: Prisma) => void db.$executeRaw`update account set balance = 7`,
      (db: Prisma) => void db.$queryRaw`update account set balance = 7 returning id`,
    ],
    correct: [
      (db: Prisma) => void db.$queryRaw`select 1`,
      (db: Prisma) => db.account.update({ where: { id: "a" }, data: { balance: 7 } }).transfers(),
      (db: Prisma) =>
        assert.rejects(
          db.$transaction([db.account.create({ data: { id: "a" } }), db.account.deleteMany({})]),
        ),
      (db: Prisma) => db.account.update({ where: { id: "a" }, data: { balance: 7 } }),
      (db: Prisma) => db.account.createMany({ data: [] }),
      (db: Prisma) => db.account.updateMany({ data: { balance: undefined } }),
      (db: Prisma) => db.account.deleteMany({ where: { id: { in: [] } } }),
      (db: Prisma) => assert.equal(db.account, db.account),
      (db: Prisma) => db.account.upsert({ where: { id: "a" }, create: { id: "a" }, update: {} }),
    ],
  },
  "Prisma 8": {
    forgotten: [
      (db: Prisma8, schema) => void db.orm[schema]!.Account.where({ id: "a" }).updateAll({ balance: 7 }),
      (db: Prisma8, schema) => void db.orm[schema]!.Account.where({ id: "a" }).deleteAll(),
      (db: Prisma8, schema) => void db.orm[schema]!.Account.createAll([{ id: "new", balance: 7 }]),
      (db: Prisma8, schema) => void db.sql[schema]!.account.update({ balance: 7 }),
      (db: Prisma8, schema) => void db.query(db.sql[schema]!.account.update({ balance: 7 }).build()),
    ],
    correct: [
      (db: Prisma8, schema) => db.orm[schema]!.Account.where({ id: "a" }).updateAll({ balance: 7 }),
      (db: Prisma8, schema) => db.orm[schema]!.Account.where({ id: "a" }).updateFirst({ balance: 7 }),
      (db: Prisma8, schema) => db.execute(db.sql[schema]!.account.update({ balance: 7 }).build()),
      (db: Prisma8, schema) => db.query(db.sql[schema]!.account.update({ balance: 7 }).build()),
    ],
  },
  TypeORM: {
    forgotten: [
      (db: EntityManager) => void db.createQueryBuilder().update("account").set({ balance: 7 }),
      (db: EntityManager) => void db.getRepository("account").createQueryBuilder().delete(),
    ],
    correct: [
      (db: EntityManager) => db.createQueryBuilder().update("account").set({ balance: 7 }).execute(),
      (db: EntityManager) => db.save("account", { id: "new", balance: 1 }),
      (db: EntityManager) => db.upsert("account", { id: "new", balance: 2 }, ["id"]),
      (db: EntityManager) => db.remove("account", { id: "new" }),
      (db: EntityManager) => void db.createQueryBuilder().delete().from("account").getQuery(),
    ],
  },
  MikroORM: {
    forgotten: [(db: MikroManager) => void db.qb(MikroAccount).update({ balance: 7 })],
    correct: [
      async (db: MikroManager) => {
        const query = db.createQueryBuilder(MikroAccount);
        void query.update({ balance: 7 });
        await query.execute();
      },
      (db: MikroManager) => db.nativeUpdate(MikroAccount, { id: "a" }, { balance: 7 }),
      (db: MikroManager) => void db.qb(MikroAccount).select("*"),
    ],
  },
};

for (const [name, { forgotten, correct }] of Object.entries(subjects))
  test(`${name}: a write that is never sent fails its message and names its line, wherever it stands`, async (t) => {
    const { inbox, join, balance, schema } = await testOrm(t, name as SubjectName);
    const places = (call: Calls[number]): readonly MessageHandler[] => [
      (_message, { db }) => call(db as never, schema),
      async (_message, { db }) => {
        await call(db as never, schema);
        await join(db);
        return statement("select 1");
      },
      async (_message, { db }) => {
        await nested(name as SubjectName, db, async (inner) => void (await call(inner as never, schema)));
        await join(db);
      },
    ];
    for (const [at, call] of forgotten.entries())
      for (const [place, handler] of places(call).entries())
        assert.match(
          String((await inbox.process(message(`${at} ${place}`), handler)).error),
          unsent,
          String(call),
        );
    assert.equal(await balance(), 0);
    // The same ids, as in a retry after the fix.
    for (const [at, call] of correct.entries())
      for (const [place, handler] of places(call).entries()) {
        const { outcome, error } = await inbox.process(message(`${at} ${place}`), handler);
        assert.equal(outcome, "applied", `${String(call)}: ${error}`);
      }
    assert.equal(await balance(), 7);
  });

test("processInTransaction rejects if its work leaves a write unsent", async (t) => {
  const { inboxWith, transaction, balance } = await testOrm(t, "Kysely");
  const work = (db: Kysely) => () => void db.updateTable("account").set({ balance: 7 });
  await assert.rejects(
    transaction((db) => inboxWith({}).processInTransaction(db, message("m"), work(db as Kysely))),
    unsent,
  );
  assert.equal(await balance(), 0);
});

for (const name of Object.keys(clients))
  test(`joined ${name}: a write that is never sent fails its message, also in a transaction`, async (t) => {
    const { orm, write, transaction, handle, takeRows } = await openScene(t, name, joined);
    const forget = (using: typeof write): void =>
      void (name === "Kysely" ? (orm as Kysely).deleteFrom("account") : using("forgotten"));
    assert.match(await handle(() => (forget(write), write("a"))), unsent);
    assert.match(await handle(() => transaction(async (inner) => (forget(inner), await inner("a")))), unsent);
    assert.match(await handle(() => (forget(write), statement("select 1")), {}, ["1", "2"]), unsent);
    assert.deepEqual(await takeRows(), []);
    const rolledBack = () =>
      transaction((inner) => Promise.reject(new Error("before its turn", { cause: forget(inner) })));
    assert.equal(await handle(() => rolledBack().catch(() => write("a"))), "applied");
    assert.deepEqual(await takeRows(), ["a"]);
  });

test("joined Prisma: a write may be awaited through one of its relations", async (t) => {
  const { orm, inboxWith, store, balance } = await testOrm(t, "Prisma");
  const db = joined(orm) as Prisma;
  const { error } = await inboxWith({ store, orm }).process(message("m"), () =>
    db.account.update({ where: { id: "a" }, data: { balance: 7 } }).transfers(),
  );
  assert.deepEqual([error, await balance()], [undefined, 7]);
});

for (const [name, connect] of Object.entries({
  "postgres.js": postgresJs,
  "postgres.js 4": postgresJs4 as never,
}))
  test(`${name}: a write that is never sent fails its message, and an unused fragment does not`, async (t) => {
    const { url, schema, inboxWith } = await testInbox(t);
    const orm = connect(url, { connection: { search_path: schema } });
    onTestEnd(t, () => orm.end());
    const inbox = inboxWith({ store: postgres(orm, { schema }), orm });
    const run = (id: string, call: (db: TransactionSql) => unknown) =>
      inbox.process(message(id), (_message, { db }) => call(db as never));
    const others = {
      alone: (db: TransactionSql) => void db`update account set balance = ${7}`,
      first: (db: TransactionSql) => (void db`update account set balance = ${7}`, db`select 1`),
      "leading fragment": (db: TransactionSql) => void db`${db`update account`} set balance = ${7}`,
      savepoint: (db: TransactionSql) =>
        db.savepoint((inner) => (void inner`delete from account`, inner`select 1`)),
      helper: (db: TransactionSql) => void db`insert into account ${db({ id: 1 })}`,
      with: (db: TransactionSql) =>
        void db`with paid as (update account set balance = 7 returning id) select * from paid`,
      comment: (db: TransactionSql) => void db`/* pay */ update account set balance = 7`,
      block: (db: TransactionSql) => void db`do $$ begin delete from account; end $$`,
      language: (db: TransactionSql) => void db`do language plpgsql $$ begin delete from account; end $$`,
      call: (db: TransactionSql) => void db`call book(${7})`,
      second: (db: TransactionSql) => void db`lock table account; delete from account`.simple(),
      unsafe: (db: TransactionSql) => void db.unsafe("update account set balance = 7"),
    };
    for (const [id, call] of Object.entries(others))
      assert.match(String((await run(id, call)).error), unsent, id);
    const correct = {
      subquery: (db: TransactionSql) =>
        db`with gone as (${db`delete from account returning id`}) select from gone`,
      list: (db: TransactionSql) => db`${[db`delete from account`, db`where id = 1`] as never}`,
      beginning: (db: TransactionSql) => void db`update account`,
      sent: (db: TransactionSql) => db`update account set balance = ${7}`,
      fragment: (db: TransactionSql) => void db`do nothing`,
      clause: (db: TransactionSql) => void db`on conflict (id) do nothing`,
      "unsafe, sent": (db: TransactionSql) => db.unsafe("update account set balance = 7"),
      "unsafe, nested": (db: TransactionSql) => db`${db.unsafe("update account")} set balance = ${7}`,
      "unsafe fragment": (db: TransactionSql) => void db.unsafe("order by id"),
    };
    for (const [id, call] of Object.entries(correct))
      assert.equal((await run(id, call)).outcome, "applied", id);
  });
