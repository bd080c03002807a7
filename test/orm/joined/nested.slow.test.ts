import assert from "node:assert/strict";
import test from "node:test";
import type pg from "pg";
import type { Sql } from "postgres-4";
import { codeOf, ignore } from "../../../src/errors.ts";
import { afterCommit, joined } from "../../../src/joined.ts";
import { fail, openScene } from "./scene.ts";

interface Nesting {
  transaction(work: (tx: Nesting) => Promise<unknown>): Promise<unknown>;
}

for (const name of ["Drizzle on pg", "Drizzle on postgres.js", "Knex"])
  test(`${name}: afterCommit is skipped if a transaction of the second level rolls back`, async (t) => {
    const { handle, orm } = await openScene(t, name, joined);
    const jobs: string[] = [];
    const job = (id: string) => afterCommit(() => jobs.push(id));
    const outcome = await handle(() =>
      (orm as Nesting).transaction(async (tx) => {
        await tx.transaction(() => job("undone").then(fail)).catch(ignore);
        await tx.transaction(() => job("kept"));
      }),
    );
    assert.deepEqual([outcome, jobs], ["applied", ["kept"]]);
  });

test("a branch that goes on after its $transaction has failed writes nothing", async (t) => {
  const { handle, transaction, has, takeRows } = await openScene(t, "Prisma 7", joined);
  const outcome = await handle(async () => {
    let branch: Promise<void> | undefined;
    await transaction((write) => {
      branch = (async () => {
        for (const id of "abcdefgh") await write(id);
      })();
      return Promise.all([branch, has("z").then(fail)]);
    }).catch(ignore);
    await assert.rejects(branch!, /rolled back/);
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", []]);
});

for (const name of ["Prisma 7", "Prisma 6"])
  test(`${name}: a nested write whose error is caught leaves nothing behind`, async (t) => {
    const { handle, orm, pool } = await openScene(t, name, joined);
    const plain = pool as pg.Pool;
    await plain.query(
      "create table account (id text primary key, balance int default 0); create table transfer (id text primary key, account_id text)",
    );
    const { account } = orm as { account: Record<"create" | "update", (args: object) => Promise<unknown>> };
    const missing = { id: "missing" };
    const outcome = await handle(async () => {
      await Promise.all(
        ["a", "b"].map((id) => account.create({ data: { id, transfers: { create: { id } } } })),
      );
      await assert.rejects(account.create({ data: { id: "c", transfers: { connect: missing } } }), {
        code: "P2018",
      });
      const data = { balance: 100, transfers: { update: { where: missing, data: missing } } };
      await assert.rejects(account.update({ where: { id: "a" }, data }), { code: "P2025" });
    });
    const { rows } = await plain.query("select id, balance from account order by id");
    assert.deepEqual([outcome, rows], ["applied", ["a", "b"].map((id) => ({ id, balance: 0 }))]);
  });

for (const name of ["Prisma 7", "Prisma 6"])
  test(`${name}: writes beside a call whose error is caught are not dropped`, async (t) => {
    const { handle, orm, takeRows } = await openScene(t, name, joined);
    async function write(client: unknown) {
      const { order } = client as { order: Record<"create" | "update", (args: object) => Promise<unknown>> };
      const miss = () => order.update({ where: { id: "missing" }, data: { id: "x" } }).catch(codeOf);
      const create = (id: string) => order.create({ data: { id } }).then((row) => row);
      const results = await Promise.all([miss(), create("a"), miss(), create("b")]);
      assert.deepEqual(results, ["P2025", { id: "a" }, "P2025", { id: "b" }]);
    }
    assert.deepEqual([await handle(() => write(orm)), await takeRows()], ["applied", ["a", "b"]]);
    assert.deepEqual([await handle((_, { db }) => write(db)), await takeRows()], ["applied", ["a", "b"]]);
  });

for (const name of ["Prisma 7", "Prisma 6"])
  test(`${name}: calls behind an SQL error do not hide it`, async (t) => {
    const { handle, orm, takeRows } = await openScene(t, name, joined);
    const { order } = orm as { order: { create(args: object): Promise<unknown> } };
    let codes: unknown[] = [];
    await handle(async () => {
      await order.create({ data: { id: "a" } });
      const results = await Promise.allSettled(["a", "b"].map((id) => order.create({ data: { id } })));
      codes = results.flatMap((result) => (result.status === "rejected" ? [codeOf(result.reason)] : []));
    });
    assert.deepEqual([codes, await takeRows()], [["P2002"], []]);
  });

test("a batch of postgres.js commits and rolls back with its handler", async (t) => {
  const { handle, orm, takeRows } = await openScene(t, "postgres.js 4", joined);
  const write = (sql: Sql, ...ids: string[]) =>
    sql.batch(ids.map((id) => sql`insert into orders values (${id}) returning id`));
  async function everyWay(db: unknown) {
    assert.deepEqual((await write(orm as Sql, "a", "b")).flat(), [{ id: "a" }, { id: "b" }]);
    await write(db as Sql, "c");
    await (orm as Sql).begin((sql) => write(sql as never, "d"));
    await assert.rejects(
      (orm as Sql).begin((sql) => write(sql as never, "e", "a", "f")),
      { code: "23505", index: 1 },
    );
  }
  assert.match(await handle((_, { db }) => everyWay(db).then(fail)), /midway/);
  assert.deepEqual(await takeRows(), []);
  assert.deepEqual([await handle((_, { db }) => everyWay(db)), await takeRows()], ["applied", [..."abcd"]]);
});

test("a handler goes on after a failed batch of postgres.js in a savepoint", async (t) => {
  const { handle, takeRows } = await openScene(t, "postgres.js 4", joined);
  const outcome = await handle(async (_, { db }) => {
    const sql = db as Sql & { savepoint(work: (sql: Sql) => Promise<unknown>): Promise<unknown> };
    await sql`insert into orders values ('a')`;
    await assert.rejects(
      sql.savepoint((inner) => inner.batch(["b", "a"].map((id) => inner`insert into orders values (${id})`))),
      { code: "23505" },
    );
    await sql`insert into orders values ('c')`;
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", ["a", "c"]]);
});

test("a joined pool's connection takes the error listener that Drizzle 1 adds", async (t) => {
  const { handle, orm, takeRows } = await openScene(t, "Drizzle on pg", joined);
  const outcome = await handle(async () => {
    const client = await (orm as { session: { client: pg.Pool } }).session.client.connect();
    client.on("error", ignore);
    await client.query("insert into orders values ('a')");
    client.off("error", ignore);
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", ["a"]]);
});

test("Drizzle on postgres.js joins although the inbox has a client of its own", async (t) => {
  const { handle, openApplication, transaction, takeRows } = await openScene(
    t,
    "Drizzle on postgres.js",
    joined,
  );
  const { pool } = await openApplication();
  assert.match(
    await handle(() => transaction(async (write) => write("undone")).then(fail), { pool }),
    /midway/,
  );
  assert.equal(await handle(() => transaction(async (write) => write("kept")), { pool }), "applied");
  assert.deepEqual(await takeRows(), ["kept"]);
});
