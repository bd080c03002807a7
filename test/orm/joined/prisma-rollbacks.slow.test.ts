import assert from "node:assert/strict";
import test from "node:test";
import type pg from "pg";
import { codeOf, ignore } from "../../../src/errors.ts";
import { joined } from "../../../src/joined.ts";
import type { Scope } from "../../support/cleanup.ts";
import { gate, inTime, until } from "../../support/wait.ts";
import type { Prisma } from "./clients.ts";
import { fail, openScene } from "./scene.ts";

interface Db {
  readonly account: Record<"update" | "findFirst" | "findUniqueOrThrow", (args: object) => Promise<unknown>>;
  $executeRawUnsafe(text: string): Promise<unknown>;
  $transaction(work: (tx: Db) => Promise<unknown>): Promise<unknown>;
}

const credit = (db: Db, id: string) =>
  db.account.update({ where: { id }, data: { balance: { increment: 1 } } });
const creditAll = (db: Db) => ["missing", "a", "b", "c"].map((id) => credit(db, id));
const readMissing = (db: Db) => db.account.findUniqueOrThrow({ where: { id: "missing" } });

/** Runs one handler. Resolves with its outcome, and the ids of the accounts and transfers that it has changed. */
async function play(t: Scope, name: string, isJoined: boolean, handler: (db: Db) => Promise<unknown>) {
  const scene = await openScene(t, name, isJoined ? joined : (client) => client);
  const pool = scene.pool as pg.Pool;
  await pool.query(`
    create table account (id text primary key, balance int default 0);
    create table transfer (id text primary key, account_id text);
    insert into account values ('a'), ('b'), ('c'), ('z')`);
  const outcome = await scene.handle((_, { db }) => handler((isJoined ? scene.orm : db) as Db).then(ignore));
  const { rows } = await pool.query<{ id: string }>(
    "select id from account where balance > 0 union all select id from transfer order by id",
  );
  return [outcome === "applied" ? outcome : "failed", ...rows.map(({ id }) => id)];
}

for (const name of ["Prisma 7", "Prisma 6"])
  for (const isJoined of [false, true]) {
    const client = isJoined ? `${name}, joined` : name;

    for (const other of ["a", "missing"])
      test(`${client}: a failed handler leaves no related row, beside an update of "${other}"`, async (t) => {
        const result = await play(t, name, isJoined, (db) =>
          Promise.all([
            readMissing(db),
            credit(db, other),
            db.account.update({ where: { id: "b" }, data: { transfers: { create: { id: "transfer" } } } }),
          ]),
        );
        assert.deepEqual(result, ["failed"]);
      });

    test(`${client}: a rollback in SQL undoes the calls before it, and none after it`, async (t) => {
      const result = await play(t, name, isJoined, async (db) => {
        await db.$executeRawUnsafe("savepoint own");
        await Promise.all([...creditAll(db), readMissing(db)]).catch(ignore);
        await Promise.all([db.$executeRawUnsafe("rollback to own"), credit(db, "z")]);
      });
      assert.deepEqual(result, ["applied", "z"]);
    });

    if (name === "Prisma 6" && !isJoined) continue;

    test(`${client}: a failed $transaction undoes its open calls`, async (t) => {
      const result = await play(t, name, isJoined, async (db) => {
        await db.$transaction((tx) => Promise.all([...creditAll(tx), readMissing(tx)])).catch(ignore);
        await credit(db, "z");
      });
      assert.deepEqual(result, ["applied", "z"]);
    });

    test(`${client}: a branch that reads and then writes leaves nothing after its $transaction fails`, async (t) => {
      const result = await play(t, name, isJoined, async (db) => {
        let branches: Promise<unknown>[] = [];
        await db
          .$transaction((tx) => {
            branches = [credit(tx, "missing").then(), tx.account.findFirst({}).then(() => credit(tx, "a"))];
            return Promise.all(branches);
          })
          .catch(ignore);
        await Promise.allSettled(branches);
        await credit(db, "z");
      });
      assert.deepEqual(result, ["applied", "z"]);
    });
  }

for (const isJoined of [false, true])
  test(`a branch of a failed $transaction may still read, but its write is refused, joined: ${isJoined}`, async (t) => {
    let answers: unknown;
    const result = await play(t, "Prisma 7", isJoined, async (db) => {
      let branch: Promise<unknown> | undefined;
      const rolledBack: Promise<unknown> = db
        .$transaction((tx) => {
          branch = rolledBack.then(async () => [
            await tx.account.findFirst({ where: { id: "a" }, select: { id: true } }),
            await credit(tx, "a").catch(codeOf),
          ]);
          return fail();
        })
        .catch(ignore);
      await rolledBack;
      answers = await branch;
    });
    assert.deepEqual([result, answers], [["applied"], [{ id: "a" }, "transaction-sealed"]]);
  });

test("a write that an extension holds back does not outlive its $transaction", async (t) => {
  const rolledBack = gate();
  const hold = ({ args, query }: { args: object; query: (args: object) => unknown }) =>
    rolledBack.opened.then(() => query(args));
  const result = await play(t, "Prisma 7", true, async (db) => {
    const extended = (db as unknown as Prisma).$extends({
      query: { account: { update: hold } },
    }) as unknown as Db;
    let held: Promise<unknown> | undefined;
    await extended
      .$transaction((tx) => Promise.all([(held = credit(tx, "a").then()), readMissing(tx)]))
      .catch(ignore);
    rolledBack.open();
    await assert.rejects(held!, { code: "transaction-sealed" });
    await credit(db, "z");
  });
  assert.deepEqual(result, ["applied", "z"]);
});

for (const name of ["Prisma 7", "Prisma 6"]) {
  test(`${name}: consumers roll back although one has an extension of the other's client`, async (t) => {
    const { handle, orm, takeRows } = await openScene(t, name, (client) => client);
    for (const client of [orm, (orm as Prisma).$extends({})]) {
      const outcome = handle((_, { db }) => (db as Prisma).order.create({ data: { id: "a" } }).then(fail), {
        orm: () => client,
      });
      assert.match(await inTime("it rolled back", outcome), /midway/);
    }
    assert.deepEqual(await takeRows(), []);
  });

  for (const isJoined of [false, true])
    for (const end of [
      "throws",
      "times out",
      ...(name === "Prisma 7" || isJoined ? ["fails a $transaction"] : []),
    ])
      test(`${name}, joined: ${isJoined}: a handler that ${end} during a long batch does not wait for the rest`, async (t) => {
        const scene = await openScene(t, name, isJoined ? joined : (client) => client);
        const pool = scene.pool as pg.Pool;
        await pool.query("create sequence calls");
        const hasBegun = async () => (await pool.query("select from calls where is_called")).rowCount === 1;
        const slowWrite = "insert into orders select nextval('calls') from pg_sleep(0.1)";
        async function batch(db: Db) {
          const calls = Array.from({ length: 200 }, () => db.$executeRawUnsafe(slowWrite));
          await Promise.all(end === "times out" ? calls : [...calls, until(hasBegun).then(fail)]);
        }
        const outcome = await scene.handle(
          (_, context) => {
            const db = (isJoined ? scene.orm : context.db) as Db;
            return end === "fails a $transaction" ? db.$transaction(batch) : batch(db);
          },
          end === "times out" ? { handlerTimeoutMs: 500 } : {},
        );
        const { rows } = await pool.query("select last_value < 200 as stopped from calls");
        assert.match(outcome, end === "times out" ? /handler-timeout/ : /midway/);
        assert.deepEqual([rows, await scene.takeRows()], [[{ stopped: true }], []]);
      });
}
