// A refusal must reach only a promise that the handler awaits. The test runner fails a test in which any other rejects.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sql, type MessageHandler } from "../../src/index.ts";
import { message } from "../inbox/support.ts";
import { gate } from "../support/wait.ts";
import { subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

for (const name of subjectNames)
  test(`${name}: a query that nobody awaits or catches, in a transaction outside the handler's, does not reject`, async (t) => {
    const { inbox, add, join, transaction, balance } = await testOrm(t, name);
    const send = async (db: unknown): Promise<void> => void (await add(db, "a"));
    const outcomeOf = async (id: string, work: (db: unknown) => Promise<unknown>): Promise<string> =>
      (await inbox.process(message(id), async () => void (await transaction(work)))).outcome;

    await t.test("beside a write that is awaited", async () => {
      assert.equal(await outcomeOf("beside", async (db) => (void send(db), await add(db, "a"))), "rejected");
      assert.equal(await balance(), 0);
    });

    await t.test("as its only write", async () => {
      const outcome = await outcomeOf("only", async (db) => (void send(db), await join(db)));
      const isRefused = name === "Knex" || name === "MikroORM";
      assert.deepEqual([outcome, await balance()], isRefused ? ["rejected", 0] : ["applied", 1]);
    });

    // The others get the refusal at the write and roll back, as after any error. Their own check then fails each later query.
    if (name !== "Knex") return;
    await t.test("that reads and then writes, beside writes that are awaited", async () => {
      const readAndSend = async (db: unknown): Promise<void> => (await join(db), await send(db));
      const outcome = await outcomeOf("late", async (db) => {
        void readAndSend(db);
        for (let round = 0; round < 5; round++) await add(db, "a");
      });
      assert.deepEqual([outcome, await balance()], ["rejected", 0]);
    });
  });

for (const name of subjectNames)
  test(`${name}: a helper that nobody awaits commits its own transaction, also after the handler has failed`, async (t) => {
    const { inbox, add, join, transaction, balance } = await testOrm(t, name);
    for (const expected of ["applied", "rejected"]) {
      const [written, ended] = [gate(), gate()];
      const helper = (): Promise<void> =>
        transaction(async (db) => {
          await add(db, "a");
          if (name === "MikroORM") await (db as { flush(): Promise<void> }).flush();
          await join(db);
          written.open();
          await ended.opened;
          await add(db, "a");
        });
      let helping: Promise<void> | undefined;
      const { outcome, error } = await inbox.process(message(expected), async () => {
        helping = helper();
        await written.opened;
        if (expected === "rejected") throw new Error("not now");
      });
      ended.open();
      await helping;
      assert.equal(outcome, expected);
      if (error) assert.match(error.message, /has written outside its transaction/);
    }
    assert.equal(await balance(), 4);
  });

for (const name of ["Drizzle on pg", "Drizzle on postgres.js", "Knex", "Prisma"] as const)
  test(`${name}: a helper that awaits its write has sent it, even if the handler returns at once`, async (t) => {
    const { inbox, add, outside, balance } = await testOrm(t, name);
    const audit = async (): Promise<void> => void (await add(outside, "a"));
    const audits: Promise<void>[] = [];
    const handlers: MessageHandler[] = [
      () => (audits.push(audit()), sql`select 1`),
      async (_, { tx }) => (await tx.query("select 1"), void audits.push(audit())),
    ];
    for (const [at, handler] of handlers.entries()) {
      const { outcome, error } = await inbox.process(message(`m${at}`), handler);
      assert.deepEqual([outcome, error], ["applied", undefined]);
    }
    await Promise.all(audits);
    assert.equal(await balance(), 2);
  });

test("Knex: such a helper fails no message of a burst, and writes once for each", async (t) => {
  const { inbox, add, outside, balance } = await testOrm(t, "Knex");
  const audits: Promise<unknown>[] = [];
  const handler: MessageHandler = () => (audits.push(add(outside, "a")), sql`select 1`);
  const results = await Promise.all(
    Array.from({ length: 16 }, (_, n) => inbox.process(message(`m${n}`), handler)),
  );
  await Promise.all(audits);
  assert.deepEqual(new Set(results.map(({ outcome }) => outcome)), new Set(["applied"]));
  assert.equal(await balance(), 16);
});
