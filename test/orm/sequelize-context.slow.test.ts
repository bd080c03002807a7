import assert from "node:assert/strict";
import test from "node:test";
import { Sequelize, type Transaction } from "sequelize";
import { detached } from "../../src/joined.ts";
import { message } from "../inbox/support.ts";
import { gate } from "../support/wait.ts";
import { clsNamespace } from "./programs/clients.ts";
import { testOrm } from "./test-orm.ts";

test("after a rollback, Sequelize refuses only the calls that would have joined the handler", async (t) => {
  const { inbox, orm } = await testOrm(t, "Sequelize");
  const db = orm as Sequelize;
  const write = (options: object = {}) =>
    db.query("update account set balance = balance + 1 where id = 'a'", options);

  /** Resolves with how the calls end that a handler makes after its end. */
  async function lateCalls(id: string, fails: boolean): Promise<string[]> {
    const over = gate();
    let calls: Promise<unknown>[] = [];
    await inbox.process(message(id), async () => {
      calls = [
        over.opened.then(() => write()),
        over.opened.then(() => write({ transaction: null })),
        over.opened.then(() => db.transaction((transaction) => write({ transaction }))),
        detached(() => ({ call: over.opened.then(() => write()) })).call,
      ];
      if (fails) throw new Error("no");
    });
    over.open();
    return (await Promise.allSettled(calls)).map(({ status }) => status);
  }

  const allWork = Array<string>(4).fill("fulfilled");
  assert.deepEqual(await lateCalls("without a context", true), allWork);
  Sequelize.useCLS(await clsNamespace());
  assert.deepEqual(await lateCalls("committed", false), allWork);
  assert.deepEqual(await lateCalls("rolled back", true), allWork.with(0, "rejected"));
});

test("a running or committed handler may leave Sequelize's context", async (t) => {
  const { inbox, orm, balance } = await testOrm(t, "Sequelize");
  const namespace = await clsNamespace();
  Sequelize.useCLS(namespace);
  let later: Promise<unknown> | undefined;
  const { outcome } = await inbox.process(message("m"), async (_, { db }) => {
    later = new Promise((committed) => (db as Transaction).afterCommit(committed)).then(() =>
      (orm as Sequelize).query("update account set balance = 1 where id = 'a'"),
    );
    namespace.run(() => {
      namespace.set("transaction", null);
      assert.equal(namespace.get("transaction"), null);
    });
  });
  await later;
  assert.deepEqual([outcome, await balance()], ["applied", 1]);
});
