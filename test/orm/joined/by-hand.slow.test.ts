// Code that goes on after it has rolled back a transaction itself. The generated programs have no such forms.
import assert from "node:assert/strict";
import test from "node:test";
import type { Knex } from "knex";
import { sql, type Kysely } from "kysely";
import { ignore } from "../../../src/errors.ts";
import { afterCommit, detached, joined } from "../../../src/joined.ts";
import { gate } from "../../support/wait.ts";
import { clients } from "./clients.ts";
import { fail, openScene } from "./scene.ts";

const uncommitted = /^swallowed-error: A nested transaction could not commit at /;

for (const isJoined of [false, true]) {
  test(`a callback of Knex may roll back, and then write a note, joined: ${isJoined}`, async (t) => {
    const { handle, orm, takeRows } = await openScene(t, "Knex", isJoined ? joined : (client) => client);
    const called: string[] = [];
    const outcome = await handle(async (_, context) => {
      const db = (isJoined ? orm : context.db) as Knex;
      await new Promise<void>((noted) => {
        void db.transaction(async (trx) => {
          await trx("orders").insert({ id: "undone" });
          await afterCommit(() => called.push("undone"));
          await trx.rollback();
          await db("orders").insert({ id: "note" });
          await afterCommit(() => called.push("note"));
          noted();
        });
      });
    });
    assert.deepEqual([outcome, await takeRows(), called], ["applied", ["note"], ["note"]]);
  });

  test(`a late branch cannot write after Knex's catch(trx.rollback), joined: ${isJoined}`, async (t) => {
    const { handle, orm, takeRows } = await openScene(t, "Knex", isJoined ? joined : (client) => client);
    const outcome = await handle(async (_, context) => {
      const db = (isJoined ? orm : context.db) as Knex;
      const over = gate();
      let late: Promise<unknown> | undefined;
      await db
        .transaction((trx) => {
          late = over.opened.then(() => afterCommit(fail)).then(() => db("orders").insert({ id: "late" }));
          return trx("orders").insert({ id: "undone" }).then(fail).then(trx.commit, trx.rollback);
        })
        .catch(ignore);
      await db("orders").insert({ id: "note" });
      over.open();
      await assert.rejects(late!, /has been rolled back/);
    });
    assert.deepEqual([outcome, await takeRows()], ["applied", ["note"]]);
  });

  test(`a rollback without a callback warns that it has dropped a function, joined: ${isJoined}`, async (t) => {
    const { handle, orm, logged } = await openScene(t, "Knex", isJoined ? joined : (client) => client);
    const outcome = await handle(async (_, { db }) => {
      const trx = await ((isJoined ? orm : db) as Knex).transaction();
      await afterCommit(fail);
      await trx.rollback();
    });
    assert.equal(outcome, "applied");
    assert.match(logged.join("\n"), /^warn: A transaction without a callback rolled back[^\n]*$/);
  });
}

test("a connection of Kysely goes on after its transactions have failed", async (t) => {
  const { handle, orm, write, takeRows } = await openScene(t, "Kysely", joined);
  type Db = Kysely<{ orders: { id: string } }>;
  const insert = (db: Db, id: string) => db.insertInto("orders").values({ id }).execute();
  const outcome = await handle(() =>
    (orm as Db).connection().execute(async (connection) => {
      await insert(connection, "a");
      await connection.transaction().execute((trx) => insert(trx, "b"));
      await connection
        .transaction()
        .execute((trx) => insert(trx, "x").then(fail))
        .catch(ignore);
      const trx = await connection.startTransaction().execute();
      await insert(trx, "y");
      await trx.rollback().execute();
      for (const text of ["begin", "insert into orders values ('z')", "rollback"])
        await sql.raw(text).execute(connection);
      await insert(connection, "c");
      await write("d");
    }),
  );
  assert.deepEqual([outcome, await takeRows()], ["applied", [..."abcd"]]);
});

test("a savepoint in SQL works through a joined Kysely", async (t) => {
  const { handle, orm, write, takeRows } = await openScene(t, "Kysely", joined);
  const outcome = await handle(async () => {
    await sql`savepoint own`.execute(orm as Kysely<unknown>);
    await write("x");
    await sql`rollback to own`.execute(orm as Kysely<unknown>);
    await write("a");
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", ["a"]]);
});

test("a message fails if another branch's error keeps Knex's commit() from committing", async (t) => {
  const { handle, orm, takeRows } = await openScene(t, "Knex", joined);
  const outcome = await handle(async (_, { db }) => {
    const trx = await (orm as Knex).transaction();
    await trx("orders").insert({ id: "a" });
    const aborted = gate();
    const committed = aborted.opened.then(() => trx.commit());
    await (db as Knex)
      .transaction((beside) => beside.raw("select 1 / 0").finally(aborted.open))
      .catch(ignore);
    await committed;
  });
  assert.match(outcome, uncommitted);
  assert.deepEqual(await takeRows(), []);
});

test("a message fails if an error in the transaction around it keeps Knex's commit() from committing", async (t) => {
  const { handle, orm, takeRows } = await openScene(t, "Knex", joined);
  const outcome = await handle(async (_, { db }) => {
    const outer = await (db as Knex).transaction();
    const trx = await (orm as Knex).transaction();
    await trx("orders").insert({ id: "a" });
    await outer.raw("select 1 / 0").catch(ignore);
    await trx.commit();
    await outer.rollback();
  });
  assert.match(outcome, uncommitted);
  assert.deepEqual(await takeRows(), []);
});

test("a message fails if its own error keeps Knex's commit() from committing", async (t) => {
  const { handle, orm, write, takeRows } = await openScene(t, "Knex", joined);
  const outcome = await handle(async () => {
    const trx = await (orm as Knex).transaction();
    await trx("orders").insert({ id: "undone" });
    await trx.raw("savepoint own");
    await trx.raw("select 1 / 0").catch(ignore);
    await trx.commit();
    await write("a");
  });
  assert.match(outcome, /could not commit at \S*by-hand\.slow\.test\.ts:\d+/);
  assert.deepEqual(await takeRows(), []);
});

for (const name of Object.keys(clients))
  test(`${name}: a nested transaction that has caught an SQL error does not report success`, async (t) => {
    const { handle, transaction, write, takeRows } = await openScene(t, name, joined);
    const outcome = await handle(async () => {
      const twice = transaction(async (inside) => {
        await inside("debit");
        await inside("debit").then(ignore, ignore);
      });
      await assert.rejects(twice);
      await write("note");
    });
    assert.deepEqual([outcome, await takeRows()], ["applied", ["note"]]);
  });

for (const name of Object.keys(clients))
  test(`${name}: a nested transaction's rollback drops the callbacks of the handler's own afterCommit`, async (t) => {
    const { handle, transaction } = await openScene(t, name, joined);
    const called: string[] = [];
    const outcome = await handle(async (_, context) => {
      const ask = (id: string) => Promise.resolve(context.afterCommit(() => called.push(id)));
      await ask("before");
      await transaction(() => ask("undone").then(fail)).catch(ignore);
      await transaction(() => ask("kept"));
    });
    assert.deepEqual([outcome, called], ["applied", ["before", "kept"]]);
  });

test("the commit of a Kysely transaction without a callback rejects after an SQL error", async (t) => {
  const { handle, orm, takeRows } = await openScene(t, "Kysely", joined);
  const outcome = await handle(async () => {
    const trx = await (orm as Kysely<unknown>).startTransaction().execute();
    await sql`insert into orders values ('debit')`.execute(trx);
    await sql`select 1 / 0`.execute(trx).catch(ignore);
    await assert.rejects(trx.commit().execute(), { code: "25P02" });
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", []]);
});

const rollingBack = {
  "a callback": (db: Knex, work: (outer: Knex) => Promise<void>) => db.transaction(work).catch(ignore),
  "rollback()": async (db: Knex, work: (outer: Knex) => Promise<void>) => {
    const outer = await db.transaction();
    await work(outer).catch(() => outer.rollback());
  },
  "rollback() in a callback": (db: Knex, work: (outer: Knex) => Promise<void>) =>
    db.transaction((outer) => void work(outer).catch((error) => outer.rollback(error))).catch(ignore),
};

for (const isJoined of [false, true])
  for (const [form, rollBack] of Object.entries(rollingBack))
    test(`Knex's commit() may fail inside a transaction that rolls back through ${form}, joined: ${isJoined}`, async (t) => {
      const { handle, orm, takeRows } = await openScene(t, "Knex", isJoined ? joined : (client) => client);
      const outcome = await handle(async (_, context) => {
        const db = (isJoined ? orm : context.db) as Knex;
        await rollBack(db, async (outer) => {
          const inner = await outer.transaction();
          await inner("orders").insert({ id: "undone" });
          try {
            await outer.raw("select 1 / 0");
          } finally {
            await inner.commit();
          }
        });
        await db("orders").insert({ id: "note" });
      });
      assert.deepEqual([outcome, await takeRows()], ["applied", ["note"]]);
    });

test("Knex's commit() may fail if its transaction has only read", async (t) => {
  const { handle, orm, write, takeRows } = await openScene(t, "Knex", joined);
  const outcome = await handle(async (_, { tx }) => {
    const trx = await (orm as Knex).transaction();
    await trx("orders").select();
    await tx.query("select 1 / 0").catch(ignore);
    await trx.commit();
    await write("note");
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", ["note"]]);
});

test("a handler may write again if it checks Knex's commit() through executionPromise", async (t) => {
  const { handle, orm, write, takeRows } = await openScene(t, "Knex", joined);
  const outcome = await handle(async () => {
    const trx = await (orm as Knex).transaction();
    await trx("orders").insert({ id: "first" });
    await (orm as Knex).raw("select 1 / 0").catch(ignore);
    await trx.commit();
    await assert.rejects(trx.executionPromise, { code: "25P02" });
    await write("second");
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", ["second"]]);
});

type Work = (trx: Knex) => Promise<void>;

/** Ways to run work and commit by hand that resolve even if the commit fails. */
const unchecked = {
  "a callback hands it out, as in Objection's startTransaction": async (db: Knex, work: Work) => {
    const trx = await new Promise<Knex.Transaction>((resolve, reject) => {
      db.transaction((given) => resolve(given)).catch(reject);
    });
    await work(trx).then(trx.commit);
  },
  "its callback reports success itself": (db: Knex, work: Work) =>
    new Promise((resolve, reject) => {
      db.transaction((trx) => work(trx).then(trx.commit).then(resolve)).catch(reject);
    }),
  "a hook waits for its success": async (db: Knex, work: Work) => {
    const trx = await db.transaction();
    trx.executionPromise.then(fail, ignore);
    await work(trx).then(trx.commit);
  },
  "the commit is detached": async (db: Knex, work: Work) => {
    const trx = await db.transaction();
    await work(trx);
    await detached(() => trx.commit());
  },
};

for (const [form, commit] of Object.entries(unchecked))
  test(`a message fails if a transaction of Knex cannot commit, and ${form}`, async (t) => {
    const { handle, orm, takeRows } = await openScene(t, "Knex", joined);
    const outcome = await handle(async () => {
      const [written, aborted] = [gate(), gate()];
      const committed = commit(orm as Knex, async (trx) => {
        await trx("orders").insert({ id: "a" });
        written.open();
        await aborted.opened;
      });
      await written.opened;
      await (orm as Knex).raw("select 1 / 0").catch(aborted.open);
      await committed;
    });
    assert.match(outcome, uncommitted);
    assert.deepEqual(await takeRows(), []);
  });

test("a frozen transaction of Knex commits", async (t) => {
  const { handle, orm, takeRows } = await openScene(t, "Knex", joined);
  const outcome = await handle(async () => {
    const trx = await (orm as Knex).transaction();
    Object.freeze(trx);
    await trx("orders").insert({ id: "a" });
    await trx.commit();
  });
  assert.deepEqual([outcome, await takeRows()], ["applied", ["a"]]);
});
