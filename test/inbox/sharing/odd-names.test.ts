import assert from "node:assert/strict";
import test from "node:test";
import { testInbox } from "../support.ts";

for (const name of ["it's", "inbox.a $1 $& ;b", "größe {a,b}"]) {
  test(`the review of a table named ${name} holds until its next migration`, async (t) => {
    const { store, pool } = await testInbox(t);
    await pool.query(`create table "${name}" (amount int)`);
    const tx = await store.begin(
      { consumer: "books", handlerVersion: "1" },
      {
        isolation: "read committed",
        claimLockTimeoutMs: 1_000,
        workLockTimeoutMs: undefined,
        connectTimeoutMs: 30_000,
      },
    );
    try {
      const review = await tx.review(new Set([`update "${name}" set amount = 1`]));
      assert.ok(review.reason === undefined, review.reason);
      // From the second time on, the query is prepared.
      for (let i = 0; i < 3; i++) assert.equal(await tx.stillPlain(review), true);
      await pool.query(`alter table "${name}" enable row level security`);
      assert.equal(await tx.stillPlain(review), false);
    } finally {
      await tx.rollback();
    }
  });
}
