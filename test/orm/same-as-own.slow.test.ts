import assert from "node:assert/strict";
import { test } from "node:test";
import { TransactionContext, type EntityManager, type MikroORM } from "@mikro-orm/postgresql";
import { is } from "drizzle-orm";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import { integer, pgTable, PgTransaction, text } from "drizzle-orm/pg-core";
import type { Knex } from "knex";
import { sql as kyselySql, type Kysely } from "kysely";
import type { Sequelize, Transaction } from "sequelize";
import type { DataSource, EntityManager as TypeOrmManager } from "typeorm";
import { codeOf, hasCode, ignore } from "../../src/errors.ts";
import { sql } from "../../src/index.ts";
import { message } from "../inbox/support.ts";
import { rawRows, type Prisma8 } from "./prisma-8-client.ts";
import type { TestPrismaClient } from "./prisma-client.ts";
import { subjectNames, type SubjectName } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

type Tables = Kysely<{ account: { id: string; balance: number } }>;
type Use = (db: never) => unknown;

const account = pgTable("account", { id: text(), balance: integer() });
const read = "select id, balance from account order by id";
const tooMuch = "update account set balance = 900";
const kinds = `select 1::int8 as big, 1.50 as exact, '2026-01-02 03:04:05Z'::timestamptz as at, '2026-01-02'::date as day,
  '{"a":1}'::jsonb as doc, array[1, 2] as list, 'ab'::bytea as bytes`;

async function all(rows: AsyncIterable<unknown>): Promise<unknown[]> {
  const list = [];
  for await (const row of rows) list.push(row);
  return list;
}

const drizzleUses: readonly ((db: NodePgDatabase) => unknown)[] = [
  (db) => is(db, PgTransaction),
  (db) => db.$count(account),
  (db) => db.select().from(account).orderBy(account.id).prepare("accounts").execute(),
  (db) =>
    db.execute(kinds).then((answer) => (Array.isArray(answer) ? Array.from<unknown>(answer) : answer.rows)),
  (db) => db.transaction((inner) => inner.execute(tooMuch)).catch(() => db.$count(account)),
];

const uses: Record<SubjectName, readonly Use[]> = {
  "Drizzle on pg": drizzleUses,
  "Drizzle on postgres.js": drizzleUses,
  "Drizzle on postgres.js 4": drizzleUses,
  Kysely: [
    (db: Tables) => db.selectFrom("account").select(db.fn.sum("balance").as("sum")).execute(),
    (db: Tables) => db.selectNoFrom(db.fn("pi").as("pi")).execute(),
    async (db: Tables) => (await db.introspection.getSchemas()).some(({ name }) => name === "pg_catalog"),
    (db: Tables) => db.withoutPlugins().updateTable("account").set({ balance: 1 }).execute(),
    async (db: Tables) => (await kyselySql.raw(kinds).execute(db)).rows,
  ],
  Knex: [
    (db: Knex) => db.raw<{ rows: unknown }>(kinds).then(({ rows }) => rows),
    (db: Knex) => all(db("account").where("balance", ">", -1).orderBy("id").stream()),
    (db: Knex) => db.schema.hasTable("account"),
    (db: Knex) =>
      db("account")
        .update({ balance: db.ref("balance") })
        .timeout(60_000),
    (db: Knex) => db.transaction((inner) => inner.raw(tooMuch)).catch(() => db("account").count()),
  ],
  Prisma: [
    (db: TestPrismaClient) => db.$queryRawUnsafe(kinds),
    (db: TestPrismaClient) =>
      db.$transaction((inner) => inner.$queryRawUnsafe(tooMuch)).catch(() => db.$queryRawUnsafe(read)),
  ],
  "Prisma 8": [
    (db: Prisma8) => rawRows(db, kinds),
    (db: Prisma8) => db.transaction((inner) => rawRows(inner, tooMuch)).catch(() => rawRows(db, read)),
  ],
  TypeORM: [
    (db: TypeOrmManager) => db.query(kinds),
    async (db: TypeOrmManager) => all(await db.queryRunner!.stream(read)),
    (db: TypeOrmManager) => db.transaction((inner) => inner.query(tooMuch)).catch(() => db.query(read)),
  ],
  Sequelize: [
    (transaction: Transaction & { sequelize: Sequelize }) => {
      const { sequelize } = transaction;
      return sequelize
        .transaction({ transaction }, (inner) => sequelize.query(tooMuch, { transaction: inner }))
        .catch(async () => (await sequelize.query(kinds, { transaction }))[0]);
    },
  ],
  MikroORM: [
    (db: EntityManager) => db.execute(kinds),
    (db: EntityManager) => db.transactional((inner) => inner.execute(read)),
    (db: EntityManager) => db.transactional((inner) => inner.execute(tooMuch)).catch(() => db.execute(read)),
  ],
};

for (const name of subjectNames) {
  test(`${name} answers in a handler as in its own transaction`, async (t) => {
    const { inbox, transaction } = await testOrm(t, name);
    for (const [i, use] of uses[name].entries()) {
      const run = async (db: unknown) => ({ answer: await use(db as never) });
      const { result, error } = await inbox.process(message(`m${i}`), (_, { db }) => run(db));
      assert.ifError(error);
      assert.deepEqual(result, await transaction(run), String(use));
    }
  });
}

interface Derived {
  read(): unknown;
  readonly writes: readonly (() => unknown)[];
  close?(): Promise<void>;
}

const preparedEarlier = (db: NodePgDatabase): Derived => {
  const select = db.select().from(account).prepare("reading");
  const update = db.update(account).set({ balance: 7 }).prepare("writing");
  return { read: () => select.execute(), writes: [() => update.execute()] };
};

const derived: Partial<Record<SubjectName, (orm: never, schema: string) => Derived>> = {
  "Drizzle on pg": preparedEarlier,
  "Drizzle on postgres.js": preparedEarlier,
  Kysely(orm: Tables, schema) {
    const db = orm.withSchema(schema);
    const write = (on: Tables) => on.updateTable("account").set({ balance: 7 }).execute();
    return {
      read: () => db.selectFrom("account").selectAll().forUpdate().execute(),
      writes: [() => write(db), () => write(orm.withoutPlugins()), () => db.transaction().execute(write)],
    };
  },
  Knex(orm: Knex) {
    const db = orm.withUserParams({ tenant: "a" });
    const write = (on: Knex) => on("account").update({ balance: 7 });
    return { read: () => db("account"), writes: [() => write(db), () => db.transaction(write)] };
  },
  TypeORM(orm: DataSource) {
    const runner = orm.createQueryRunner();
    const write = "with changed as (update account set balance = 7) select 1";
    return {
      read: () => runner.query(read),
      writes: [() => runner.query(write)],
      close: () => runner.release(),
    };
  },
};

for (const [name, derive] of Object.entries(derived)) {
  test(`${name}: through a derived object, a change is refused and a read is not`, async (t) => {
    const { inbox, orm, schema, balance } = await testOrm(t, name as SubjectName);
    const outside = derive(orm as never, schema);
    for (const [i, write] of outside.writes.entries()) {
      const { error } = await inbox.process(message(`w${i}`), async () => void (await write()));
      assert.match(String(error), /outside its transaction/, String(write));
    }
    assert.equal(await balance(), 0);
    assert.equal(
      (await inbox.process(message("r"), async () => void (await outside.read()))).outcome,
      "applied",
    );
    await outside.writes[0]!();
    assert.equal(await balance(), 7);
    await outside.close?.();
  });
}

test("Kysely streams rows in a handler", async (t) => {
  const { inbox } = await testOrm(t, "Kysely");
  const { result } = await inbox.process(message("m"), (_, { db }) =>
    all((db as Tables).selectFrom("account").select("id").orderBy("id").stream()),
  );
  assert.deepEqual(result, [{ id: "a" }, { id: "full" }]);
});

test("Knex resolves executionPromise after the commit", async (t) => {
  const { inbox, add, balance } = await testOrm(t, "Knex");
  let seen: Promise<unknown> | undefined;
  await inbox.process(message("m"), (_, { db }) => {
    seen = (db as Knex.Transaction).executionPromise.then(balance);
    return add(db, "a");
  });
  assert.equal(await seen, 1);
});

test("MikroORM's global em joins the transaction through around", async (t) => {
  const { inboxWith, orm, add, balance } = await testOrm(t, "MikroORM");
  const { em } = orm as MikroORM;
  const inbox = inboxWith({
    orm,
    around: ({ db }, next) => TransactionContext.create(db as EntityManager, next),
  });
  await inbox.process(message("m"), async () => {
    await add(em, "a");
    await em.flush();
    throw new Error("not now");
  });
  assert.equal((await inbox.process(message("m"), () => add(em, "a"))).outcome, "applied");
  assert.equal(await balance(), 1);
});

for (const name of ["Prisma", "Prisma 8"] as const)
  test(`with ${name}, a request with an idempotency key is applied once`, async (t) => {
    const { inboxWith, orm, add, balance } = await testOrm(t, name);
    const webhook = { verify: false, principal: () => ({ producer: "alice" }) } as const;
    const receive = inboxWith({ orm, format: "idempotency-key", webhook })
      .open((_, { db }) => add(db, "a").then(ignore))
      .receiver();
    const request = {
      method: "POST",
      body: "{}",
      headers: { "idempotency-key": '"k1"' },
    };
    for (let copy = 0; copy < 2; copy++)
      assert.equal((await receive(new Request("http://localhost/", request))).status, 204);
    assert.equal(await balance(), 1);
  });

test("Prisma works on its own pool, with its settings and types, also after a reconnect", async (t) => {
  const { inbox, orm, add, balance } = await testOrm(t, "Prisma", (url) => {
    const named = new URL(url);
    named.searchParams.set("application_name", "of-prisma");
    return named.href;
  });
  const { result } = await inbox.process(message("name"), (_, { tx }) =>
    tx.query("select current_setting('application_name') as name, 1::int8 as big"),
  );
  assert.deepEqual(result?.rows, [{ name: "of-prisma", big: 1n }]);
  await (orm as TestPrismaClient).$disconnect();
  await inbox.process(message("reconnected"), (_, { db }) => add(db, "a"));
  assert.equal(await balance(), 1);
});

for (const name of ["Prisma", "Prisma 8", "TypeORM", "Sequelize", "MikroORM"] as const) {
  test(`${name}: a COMMIT that the server refuses never counts as applied`, async (t) => {
    const { inbox, pool, add, balance } = await testOrm(t, name);
    await pool.query("create table once (n int unique deferrable initially deferred)");
    for (const [code, last] of [
      ["22012", sql`select 1 / 0`],
      ["23505", sql`insert into once values (1), (1)`],
    ] as const) {
      const { outcome, error } = await inbox.process(message(code), (_, { db }) =>
        add(db, "a").then(() => last),
      );
      assert.deepEqual([outcome, hasCode(error, code)], ["failed", true]);
    }
    assert.equal(await balance(), 0);
  });
}

test("with Prisma, tx counts and reads rows as pg does", async (t) => {
  const { inbox, pool } = await testOrm(t, "Prisma");
  const texts = [
    "with one as (select 'a' as id) update account set balance = 1 from one where account.id = one.id",
    "/* pay */ update account set balance = 2 -- not returning",
    "update account set balance = length('returning')",
    "with x as (update account set balance = 3 returning id) insert into applied select id from x",
    "with x as (update account set balance = 3 returning id) select id from x order by id",
    "with x as (select 1) select id from account where id in ('a') for update",
    "update account set balance = 4 where id = 'a' returning balance",
    "select pg_advisory_xact_lock(hashtext(current_schema()))",
  ];
  for (const text of texts) {
    const { rows, rowCount } = await pool.query(text);
    const { result, error } = await inbox.process(message(text), (_, { tx }) => tx.query(text));
    assert.ifError(error);
    assert.deepEqual([result?.rows, result?.rowCount], [rows, rowCount], text);
  }
  const unreadable = await inbox.process(message("point"), (_, { tx }) =>
    tx.query(sql`select point(1, 2)`).then(ignore),
  );
  assert.deepEqual([unreadable.attempts, codeOf(unreadable.error)], [1, "P2010"]);
});
