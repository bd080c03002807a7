import assert from "node:assert/strict";
import { test } from "node:test";
import type { Sequelize, Transaction } from "sequelize";
import type { DataSource, EntityManager } from "typeorm";
import { codeOf, ignore } from "../../src/errors.ts";
import { sql, type MessageHandler } from "../../src/index.ts";
import { runOf } from "../inbox/memory-run.ts";
import { message } from "../inbox/support.ts";
import { gate, inTime, until } from "../support/wait.ts";
import { nested } from "./nested.ts";
import { subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

const pay = sql`update account set balance = balance + 1 where id = 'a'`;
const blocked = "select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))";

for (const name of subjectNames) {
  test(`${name}: work is committed whole or not at all`, async (t) => {
    const { inbox, inboxWith, store, orm, outside, pool, add, balance, transaction } = await testOrm(t, name);
    /** MikroORM sends a change only when it is flushed. */
    const addNow = async (db: unknown): Promise<void> => {
      await add(db, "a");
      if (name === "MikroORM") await (db as { flush(): Promise<void> }).flush();
    };
    const check = (title: string, body: () => Promise<void>) =>
      t.test(title, async () => {
        await pool.query("update account set balance = 0 where id = 'a'");
        await body();
      });

    await check("a handler that is interrupted in a nested transaction leaves nothing behind", async () => {
      const [inside, goOn] = [gate(), gate()];
      let rest: Promise<unknown> | undefined;
      const handler: MessageHandler = async (_message, { db }) => {
        await addNow(db);
        await (rest = nested(name, db, async (inner) => {
          inside.open();
          await goOn.opened;
          await addNow(inner);
        }));
      };
      const run = runOf(t, inbox, handler, { stopTimeoutMs: 0 });
      void run.deliver([message("nested")]);
      await inside.opened;
      await run.stop();
      // The application gets the connection next. The rest of the handler must neither join nor abort its transaction.
      await transaction(async (own) => {
        goOn.open();
        await assert.rejects(rest!);
        await addNow(own);
      });
      assert.equal(await balance(), 1);
      assert.equal((await inbox.process(message("nested"), handler)).outcome, "applied");
      assert.equal(await balance(), 3);
    });

    await check("a statement that waits its turn does not run behind the rollback", async () => {
      const { outcome } = await inbox.process(message("queued"), async (_message, { tx }) => {
        const first = tx.query("select 1");
        for (let i = 0; i < 5; i++) tx.query(pay).catch(ignore);
        await first;
        throw new Error("no");
      });
      await transaction(addNow);
      assert.deepEqual([outcome, await balance()], ["failed", 1]);
    });

    for (const how of ["awaited", "returned"])
      await check(`a run stops while a statement (${how}) waits for a lock`, async () => {
        const handler: MessageHandler = (_message, { db }) => (how === "awaited" ? addNow(db) : pay);
        const application = await pool.connect();
        try {
          await application.query("begin; select from account for update");
          const run = runOf(t, inbox, handler, { stopTimeoutMs: 0 });
          const settled = run.deliver([message(how)]);
          await until(async () => (await application.query(blocked)).rowCount === 1);
          await inTime("the run to stop", run.stop());
          assert.notEqual((await settled)[0], "ack");
        } finally {
          await application.query("rollback");
          application.release();
        }
        await until(async () => (await inbox.process(message(how), handler)).settle === "ack");
        assert.equal(await balance(), 1);
      });

    await check("processInTransaction runs the statements that its work returns", async () => {
      const join = (id: string, rows: number) =>
        transaction((db) => inbox.processInTransaction(db, message(id), () => [pay, pay.expecting(rows)]));
      await assert.rejects(join("joined", 2), { code: "unexpected-row-count" });
      assert.deepEqual(await join("joined", 1), { outcome: "applied", result: undefined });
      assert.equal(await balance(), 2);
    });

    await check("a list of queries that were not awaited is not applied", async () => {
      const { outcome } = await inbox.process(message("list"), (_message, { db }) => {
        const queries = [add(db, "a"), add(db, "a")];
        for (const query of queries) if (query instanceof Promise) query.catch(ignore);
        return queries;
      });
      assert.notEqual(outcome, "applied");
      assert.equal(await balance(), 0);
    });

    if (outside !== undefined)
      await check("a handler that is not async cannot return a query of the ORM itself", async () => {
        const handler: MessageHandler = () =>
          name === "Knex"
            ? (outside as (table: string) => { update(row: object): unknown })("account").update({
                balance: 1,
              })
            : add(outside, "a");
        assert.equal((await inbox.dryRun(message("arrow"), handler)).answer.kind, "failed");
        assert.equal(codeOf((await inbox.process(message("arrow"), handler)).error), "invalid-handler");
        assert.equal(await balance(), 0);
      });

    await check("the effects of a nested transaction that fails are dropped", async () => {
      const { error } = await inbox.process(message("effects"), async (_message, { db, outbox }) => {
        const send = (payload: string) => outbox.send({ destination: "pay", payload });
        send("before");
        await nested(name, db, async (inner) => {
          send("outer");
          await addNow(inner);
          await nested(name, inner, async () => send("inner"));
          throw new Error("undo");
        }).catch(ignore);
        await nested(name, db, async (inner) => {
          send("kept");
          await addNow(inner);
        });
        send("after");
      });
      assert.ifError(error);
      const { rows } = await pool.query<{ payload: Buffer }>(
        "select payload from waiting where queue like '%pay' order by position",
      );
      assert.deepEqual(
        rows.map(({ payload }) => String(payload)),
        ["before", "kept", "after"],
      );
      assert.equal(await balance(), 1);
    });

    await check("a call that is not awaited fails the message", async () => {
      const several = async (db: unknown): Promise<void> => {
        for (let i = 0; i < 4; i++) await addNow(db);
      };
      const handlers: readonly MessageHandler[] = [
        (_message, { db }) => void addNow(db).catch(ignore),
        async (_message, { db }) => {
          several(db).catch(ignore);
          await addNow(db);
        },
      ];
      for (const [i, handler] of handlers.entries()) {
        const { error } = await inboxWith({ store, orm }).process(message(`floating${i}`), handler);
        assert.equal(codeOf(error), "floating-query", String(handler));
      }
      assert.equal(await balance(), 0);
    });

    if (name === "Sequelize")
      await check(
        "calls that outlast a Promise.all which the handler has caught do not fail it",
        async () => {
          const query = (db: unknown, text: string) =>
            (orm as Sequelize).query(text, { transaction: db as never });
          const { error } = await inbox.process(message("caught"), async (_message, { db }) => {
            const missing = query(db, "select 1").then(() => Promise.reject(new Error("not found")));
            await Promise.all([missing, query(db, "select pg_sleep(0.05)")]).catch(ignore);
          });
          assert.ifError(error);
        },
      );

    if (name === "TypeORM" || name.startsWith("Prisma"))
      await check("a handler that ends inside a nested transaction fails", async () => {
        const { error } = await inbox.process(message("open"), async (_message, { db }) => {
          const inside = gate();
          void nested(name, db, async (inner) => {
            await addNow(inner);
            inside.open();
            await new Promise(ignore);
          });
          await inside.opened;
        });
        assert.match(String(error), /inside a nested transaction/);
        await transaction(addNow);
        assert.equal(await balance(), 1);
      });
  });
}

test("a connection on which TypeORM does not roll back is closed", async (t) => {
  const { inbox, orm, add, balance, transaction } = await testOrm(t, "TypeORM");
  (orm as DataSource).subscribers.push({ beforeTransactionRollback: () => Promise.reject(new Error("no")) });
  let closed!: Promise<unknown>;
  await inbox.process(message("m"), async (_message, { db }) => {
    const client = (await (db as EntityManager).queryRunner!.connect()) as NodeJS.EventEmitter;
    closed = new Promise((resolve) => client.once("end", resolve));
    await add(db, "a");
    throw new Error("not now");
  });
  await inTime("the connection to close", closed);
  await transaction((own) => add(own, "a"));
  assert.equal(await balance(), 1);
});

test("a message stays applied if a hook of the ORM fails after the commit", async (t) => {
  const { inbox, orm, add, balance, logged } = await testOrm(t, "Sequelize");
  let called = false;
  const { outcome } = await inbox.process(message("m"), async (_message, { db, afterCommit }) => {
    await add(db, "a");
    afterCommit(() => (called = true));
    (db as Transaction).afterCommit(async () => void (await (orm as Sequelize).query("select 1 / 0")));
  });
  assert.deepEqual([outcome, called, await balance()], ["applied", true, 1]);
  assert.match(logged.join("\n"), /a hook of its ORM failed/);
});
