import assert from "node:assert/strict";
import test from "node:test";
import { ignore } from "../../../src/errors.ts";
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
