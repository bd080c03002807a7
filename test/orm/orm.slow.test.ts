import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import type { Knex } from "knex";
import type { Transaction as KyselyTransaction } from "kysely";
import type pg from "pg";
import { ignore } from "../../src/errors.ts";
import { until } from "../support/wait.ts";
import { keepLog } from "../support/log.ts";
import { runOf } from "../inbox/memory-run.ts";
import { type HandlerContext, type Message } from "../../src/index.ts";
import { userTransaction } from "../../src/store/drivers/user-transaction.ts";
import { message, testInbox } from "../inbox/support.ts";
import { rawRows, type Prisma8 } from "./prisma-8-client.ts";
import type { TestPrismaTransaction } from "./prisma-client.ts";
import { subjectNames, type SubjectName } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";
import { TestRoute } from "../support/route.ts";

for (const name of subjectNames) {
  test(`${name} works inside a handler`, async (t) => {
    const opened = await testOrm(t, name);
    const { inbox, add, join, balance, transaction, orm, outside, quarantined, inboxWith, store } = opened;

    await t.test("what it changes commits with the claim, and a duplicate changes nothing", async () => {
      const deliver = () =>
        inbox.process(message("m1"), async (_message, { db }) => {
          await add(db, "a");
          return join(db);
        });
      const first = await deliver();
      assert.deepEqual([first.outcome, first.error, first.result], ["applied", undefined, ["a", "t"]]);
      assert.equal((await deliver()).outcome, "duplicate");
      assert.equal(await balance(), 1);
    });

    await t.test("what a failed handler changed is rolled back, also if it hides the error", async () => {
      const thrown = await inbox.process(message("m2"), async (_message, { db }) => {
        await add(db, "a");
        throw new Error("no");
      });
      const hidden = await inbox.process(message("m2"), async (_message, { db }) => {
        await add(db, "a");
        await add(db, "full").catch(ignore);
      });
      const impatient = inboxWith({ store, orm, handlerTimeoutMs: 300 });
      const endless = await impatient.process(message("m2"), async (_message, { db }) => {
        await add(db, "a");
        await new Promise(ignore);
      });
      assert.deepEqual([thrown.outcome, hidden.outcome], ["failed", "failed"]);
      assert.equal((endless.error as { code?: string } | undefined)?.code, "handler-timeout");
      assert.equal(await balance(), 1);
    });

    await t.test("a handler that calls the inbox with its own key does not wait for itself", async () => {
      const { result } = await inbox.process(message("outer", { key: "k" }), async () => {
        const inner = await inbox.process(message("inner", { key: "k" }), (_message, { db }) => join(db));
        return inner.outcome;
      });
      assert.equal(result, "applied");
    });

    await t.test("a statement after the end of the handler changes nothing", async () => {
      let late: unknown;
      await inbox.process(message("m3"), (_message, { db }) => void (late = db));
      await add(late, "a").catch(ignore);
      await (late as { flush?(): Promise<void> }).flush?.().catch(ignore);
      assert.equal(await balance(), 1);
    });

    await t.test("a statement that it sends while the inbox rolls back changes nothing", async () => {
      const goOn = async (db: unknown): Promise<never> => {
        for (;;) await add(db, "a");
      };
      const { outcome } = await inbox.process(message("m5"), async (_message, { db }) => {
        const busy = goOn(db);
        await add(db, "a");
        await Promise.all([busy, Promise.reject(new Error("no"))]);
      });
      assert.equal(outcome, "failed");
      assert.equal(await balance(), 1);
    });

    await t.test("of many messages, one fails twice, and only its key waits", async () => {
      const order: string[] = [];
      let failures = 0;
      const { deliver, stop } = runOf(t, inbox, async ({ id }, { db, tx, outbox }) => {
        await add(db, id === "m13" && failures++ < 2 ? "full" : "a");
        outbox.send({ destination: "mail", payload: id });
        await tx.query("insert into applied (message_id) values ($1)", [id]);
        order.push(id);
      });
      const messages = Array.from({ length: 10 }, (_, i) => message(`m${i + 10}`, { key: `k${i % 3}` }));
      assert.deepEqual(new Set(await deliver(messages)), new Set(["ack"]));
      await until(async () => (await balance()) === 11);
      await stop();
      const applied = order.slice(order.lastIndexOf("m13"));
      assert.deepEqual(
        applied.filter((id) => ["m13", "m16", "m19"].includes(id)),
        ["m13", "m16", "m19"],
      );
      assert.deepEqual(await quarantined(), []);
    });

    await t.test("conflicts of transactions are recognized in its errors, and tried again", async () => {
      const strict = inboxWith({ store, orm, consumer: "strict", isolation: "repeatable read" });
      const messages = Array.from({ length: 12 }, (_, i) => message(`c${i}`));
      const processed = await strict.processBatch(
        messages,
        async (_message, { db }) => void (await add(db, "a")),
      );
      assert.deepEqual(
        processed.map(({ outcome, error }) => error ?? outcome),
        messages.map(() => "applied"),
      );
      assert.equal(await balance(), 23);
    });

    await t.test("processInTransaction takes its transaction, and nothing else of it", async () => {
      const credit = (db: unknown) =>
        inbox.processInTransaction(db, message("m4"), async () => void (await add(db, "a")));
      const undone = transaction(async (db) => {
        assert.equal((await credit(db)).outcome, "applied");
        throw new Error("undo");
      });
      await assert.rejects(undone, /undo/);
      let ended: unknown;
      assert.equal((await transaction((db) => credit((ended = db)))).outcome, "applied");
      assert.equal((await transaction(credit)).outcome, "duplicate");
      assert.equal(await balance(), 24);
      for (const wrong of [orm, ended]) await assert.rejects(credit(wrong), { code: "not-a-transaction" });
    });

    await t.test("a handler that commits or rolls back fails, even if it hides that", async () => {
      const before = await balance();
      for (const end of ["commit", "rollback"] as const) {
        const { outcome } = await inbox.process(message(end), async (_message, { db }) => {
          await add(db, "a");
          // TypeORM has these methods elsewhere.
          const { queryRunner } = db as { queryRunner?: object };
          const [owner, name] = queryRunner ? [queryRunner, `${end}Transaction`] : [db as object, end];
          const call = (owner as Partial<Record<string, () => Promise<unknown>>>)[name];
          if (call === undefined) throw new Error(`It has no ${end}.`);
          await call.call(owner).catch(ignore);
        });
        assert.notEqual(outcome, "applied", end);
      }
      for (const end of ["COMMIT", "/* back */ rollback"]) {
        const { outcome } = await inbox.process(message(end), async (_message, { db }) => {
          await add(db, "a");
          await userTransaction(db).query(end).catch(ignore);
        });
        assert.equal(outcome, "rejected", end);
      }
      assert.equal(await balance(), before);
    });

    await t.test("a handler that uses the ORM in place of its db fails, and changes nothing", async () => {
      const before = (await balance())!;
      const inTransaction = () => transaction((own) => add(own, "a"));
      const mistakes = name === "MikroORM" ? [inTransaction] : [inTransaction, () => add(outside, "a")];
      for (const [at, mistake] of mistakes.entries()) {
        const { outcome, error } = await inbox.process(message(`outside${at}`), async (_message, { db }) => {
          await add(db, "a");
          await mistake().catch(ignore);
        });
        assert.equal(outcome, "rejected");
        assert.match((error as Error).message, /outside its transaction/);
      }
      assert.equal(await balance(), before);

      let end!: () => void;
      let background: Promise<unknown> | undefined;
      const ended = new Promise<void>((resolve) => (end = resolve));
      await inbox.process(message("background"), async (_message, { db }) => {
        background = ended.then(inTransaction);
        await add(db, "a");
      });
      end();
      await background;
      assert.equal(await balance(), before + 2, "what a handler has started may use it later");
    });

    await t.test("no change is lost between messages that arrive together", async () => {
      const before = (await balance())!;
      // The first messages show the inbox that their handlers may run at the same time.
      for (const kind of ["quick", "reading"]) {
        const messages = Array.from({ length: 40 }, (_, i) => message(`${kind}${i}`));
        await inbox.processBatch(messages, handler);
      }
      assert.equal(await balance(), before + 40);

      async function handler({ id }: Message, { db, tx }: HandlerContext): Promise<void> {
        await (id.startsWith("quick") ? tx.query("select 1") : add(db, "a"));
      }
    });
  });
}

test("a read that a handler forgets to await is logged", async (t) => {
  const calls: Partial<Record<SubjectName, (db: never) => unknown>> = {
    "Drizzle on pg": (db: NodePgDatabase) => void db.select(),
    Kysely: (db: KyselyTransaction<{ account: { id: string } }>) => void db.selectFrom("account"),
    Knex: (db: Knex.Transaction) => void db("account").select(),
    "Prisma 8": (db: Prisma8) => void rawRows(db, "select 1"),
    Prisma: (db: TestPrismaTransaction) => void db.$queryRawUnsafe("select 1"),
  };
  for (const [name, forget] of Object.entries(calls)) {
    const { inboxWith, orm, store, add } = await testOrm(t, name as SubjectName);
    const log = keepLog();
    const inbox = inboxWith({ store, orm, logger: log.logger });
    await inbox.process(message("ignored"), () => undefined);
    await inbox.process(message("awaited"), async (_message, { db }) => void (await add(db, "a")));
    assert.deepEqual(log.logged, []);
    await inbox.process(message("forgotten"), (_message, { db }) => forget(db as never));
    assert.match(log.logged.join("\n"), /called its db, but no statement ran/, name);
  }
});

test("with a pool of pg, a handler gets a client for libraries that take one", async (t) => {
  const { pool, store, inboxWith } = await testInbox(t);
  const inbox = new TestRoute<unknown, pg.PoolClient>({
    store,
    consumer: "library",
    orm: pool,
    logger: keepLog().logger,
  });
  const { outcome, result } = await inbox.process(message("m1"), async (_message, { db }) => {
    await db.query("insert into account values ($1, $2)", [1, 5]);
    const text =
      "select a.id, b.id from account a join (select 2 as id) b on a.id < b.id where a.balance = $1";
    const called = new Promise<unknown[]>((resolve, reject) => {
      db.query({ text, values: [5], rowMode: "array" }, (error, { rows }) =>
        error ? reject(error) : resolve(rows),
      );
    });
    return [(await db.query({ text, values: [5], rowMode: "array" })).rows, await called];
  });
  assert.deepEqual([outcome, result], ["applied", [[[1, 2]], [[1, 2]]]]);
  const failed = await inbox.process(message("m2"), async (_message, { db }) => {
    await db.query("update account set balance = 6");
    throw new Error("no");
  });
  assert.equal(failed.outcome, "failed");
  assert.deepEqual((await pool.query("select balance::int from account")).rows, [{ balance: 5 }]);
  assert.throws(() => inboxWith({ orm: { query: ignore } }), {
    code: "invalid-option",
    message: /orm takes/,
  });
});
