// A nested transaction of `db`, beside another task of the same handler.
import assert from "node:assert/strict";
import test from "node:test";
import { ignore } from "../../src/errors.ts";
import type { HandlerContext } from "../../src/index.ts";
import { gate, message } from "../inbox/support.ts";
import { nested } from "./nested.ts";
import { subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

const write = "update account set balance = balance + 1 where id = 'a'";
const refuse = () => Promise.reject(new Error("The vendor has refused."));

// Kysely's `db` has no nested transactions.
for (const name of subjectNames.filter((one) => one !== "Kysely"))
  test(`${name}: a rollback never undoes a neighbour's write or effect in silence`, async (t) => {
    const { inbox, balance } = await testOrm(t, name);
    const beside = (id: string, neighbour: (context: HandlerContext) => unknown) =>
      inbox.process(message(id), async (_, context) => {
        const begun = gate();
        const done = begun.opened.then(() => neighbour(context));
        await nested(name, context.db, async () => {
          await context.tx.query(write);
          begun.open();
          await done.then(refuse);
        }).catch(ignore);
      });
    assert.match(String((await beside("1", ({ tx }) => tx.query(write))).error), /undid a write/);
    const sending = await beside("2", ({ outbox }) => outbox.send({ destination: "mail", json: {} }));
    assert.match(String(sending.error), /undid a write/);
    assert.equal((await beside("3", ({ tx }) => tx.query("select 1"))).outcome, "applied");
    assert.equal(await balance(), 0);
  });

test("the array form of Prisma's $transaction becomes a savepoint", async (t) => {
  const { inbox, add, balance } = await testOrm(t, "Prisma");
  const { outcome } = await inbox.process(message("1"), async (_, { db }) => {
    const all = (...ids: string[]) => nested("Prisma", db, ids.map((id) => add(db, id)) as never);
    await all("a", "a");
    await assert.rejects(all("a", "full"));
  });
  assert.deepEqual([outcome, await balance()], ["applied", 2]);
});
