import assert from "node:assert/strict";
import { test } from "node:test";
import { sql } from "drizzle-orm";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import { integer, pgTable, text } from "drizzle-orm/pg-core";
import type { Knex } from "knex";
import type { Transaction } from "kysely";
import postgresJs, { type TransactionSql } from "postgres";
import { postgres, statement } from "../../src/index.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import type { SubjectName } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

const account = pgTable("account", { id: text().primaryKey(), balance: integer().notNull() });
type Kysely = Transaction<{ account: { id: string; balance: number } }>;
interface Prisma {
  readonly account: Record<
    "update" | "updateMany" | "deleteMany" | "create" | "createMany" | "upsert",
    (args: object) => Promise<unknown>
  >;
  $executeRaw(text: TemplateStringsArray): Promise<number>;
}
type Calls = readonly ((db: never) => unknown)[];

const drizzle = {
  forgotten: [
    (db: NodePgDatabase) => void db.update(account).set({ balance: 7 }),
    (db: NodePgDatabase) => void db.insert(account).values({ id: "new", balance: 7 }),
    (db: NodePgDatabase) => void db.delete(account),
    (db: NodePgDatabase) => void db.execute(sql`update account set balance = 7`),
  ],
  correct: [
    (db: NodePgDatabase) => db.update(account).set({ balance: 7 }),
    (db: NodePgDatabase) => void db.select().from(account),
    (db: NodePgDatabase) => {
      const built = db.update(account).set({ balance: 7 }).toSQL();
      return statement(built.sql, built.params);
    },
  ],
};

const subjects: Partial<Record<SubjectName, { forgotten: Calls; correct: Calls }>> = {
  "Drizzle on pg": drizzle,
  "Drizzle on postgres.js": drizzle,
  Kysely: {
    forgotten: [
      (db: Kysely) => void db.updateTable("account").set({ balance: 7 }),
      (db: Kysely) => void db.deleteFrom("account"),
    ],
    correct: [
      (db: Kysely) => db.updateTable("account").set({ balance: 7 }).execute(),
      (db: Kysely) => void db.selectFrom("account"),
    ],
  },
  Knex: {
    forgotten: [
      (db: Knex.Transaction) => void db("account").increment("balance", 7),
      (db: Knex.Transaction) => void db.raw("update account set balance = 7"),
    ],
    correct: [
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
    ],
    correct: [
      (db: Prisma) => db.account.update({ where: { id: "a" }, data: { balance: 7 } }),
      (db: Prisma) => db.account.createMany({ data: [] }),
      (db: Prisma) => db.account.updateMany({ data: { balance: undefined } }),
      (db: Prisma) => db.account.deleteMany({ where: { id: { in: [] } } }),
      (db: Prisma) => assert.equal(db.account, db.account),
      (db: Prisma) => db.account.upsert({ where: { id: "a" }, create: { id: "a" }, update: {} }),
    ],
  },
};

for (const [name, { forgotten, correct }] of Object.entries(subjects))
  test(`${name}: a write that is never sent fails its message, also after a read`, async (t) => {
    const { inbox, join, balance } = await testOrm(t, name as SubjectName);
    const afterRead = (id: string, call: Calls[number]) =>
      inbox.process(message(id), async (_message, { db }) => {
        await join(db);
        return call(db as never);
      });
    for (const [at, call] of forgotten.entries()) {
      const alone = await inbox.process(message(`alone ${at}`), (_message, { db }) => call(db as never));
      for (const { error } of [alone, await afterRead(`forgotten ${at}`, call)])
        assert.match(String(error), /built a write with its db, but did not send it/, String(call));
    }
    assert.equal(await balance(), 0);
    for (const [at, call] of correct.entries())
      assert.equal((await afterRead(`correct ${at}`, call)).outcome, "applied", String(call));
    assert.equal(await balance(), 7);
  });

test("postgres.js: a write that is never sent fails its message, and an unused fragment does not", async (t) => {
  const { url, schema, inboxWith } = await testInbox(t);
  const orm = postgresJs(url, { connection: { search_path: schema } });
  onTestEnd(t, () => orm.end());
  const inbox = inboxWith({ store: postgres(orm, { schema }), orm });
  const run = (id: string, call: (db: TransactionSql) => unknown) =>
    inbox.process(message(id), (_message, { db }) => call(db as never));
  const forgotten = await run("forgotten", (db) => void db`update account set balance = ${7}`);
  assert.match(String(forgotten.error), /did not send it/);
  const others = {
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
    assert.match(String((await run(id, call)).error), /did not send it/);
  const correct = {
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
