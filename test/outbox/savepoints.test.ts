import assert from "node:assert/strict";
import { test } from "node:test";
import { ignore } from "../../src/errors.ts";
import { sql, type HandlerContext } from "../../src/index.ts";
import { message, testInbox } from "../inbox/support.ts";

test("effects are stored as if they were inserted when the handler asked for them", async (t) => {
  const { inbox, pool } = await testInbox(t);
  type Send = (payload: string | Uint8Array, id?: string) => void;
  const check = (
    title: string,
    expected: readonly string[],
    handler: (send: Send, context: HandlerContext) => unknown,
  ) =>
    t.test(title, async () => {
      const { error } = await inbox.process(message(title), (_message, context) =>
        handler((payload, id) => context.outbox.send({ destination: "pay", payload, id }), context),
      );
      assert.ifError(error);
      const { rows } = await pool.query<{ payload: Buffer }>(
        "with gone as (delete from waiting returning *) select payload from gone order by position",
      );
      assert.deepEqual(
        rows.map(({ payload }) => String(payload)),
        expected,
      );
    });

  await check("a rollback drops those since its savepoint", ["a", "d"], async (send, { tx }) => {
    send("a");
    await tx.query("savepoint Outer_One");
    send("b");
    await tx.query('savepoint "inner; one"');
    send("c");
    await tx.query('/* undo */ rollback to "outer_one"');
    send("d");
  });

  await check("a name means the latest savepoint that is not released", ["a"], async (send, { tx }) => {
    await tx.query("savepoint s");
    send("a");
    await tx.query("savepoint s");
    send("b");
    await tx.query("savepoint s; release s");
    await tx.query("select 1 / 0").catch(ignore);
    await tx.query("release savepoint s").catch(ignore);
    await tx.query("rollback to savepoint s");
  });

  await check("one that reports a failed statement stays", ["rejected"], async (send, { tx }) => {
    await tx.query("savepoint s");
    send("payout");
    await tx.query("select 1 / 0").catch(() => send("rejected"));
    await tx.query("rollback to savepoint s");
    await tx.query("savepoint s");
    send("second payout");
    await tx.query("rollback to savepoint s");
  });

  await check("a savepoint need not be awaited before its rollback", [], async (send, { tx }) => {
    const made = tx.query("savepoint s");
    send("a");
    await Promise.all([made, tx.query("rollback to s")]);
  });

  await check("the id of a dropped effect is free again", ["x", "new"], async (send, { tx }) => {
    await tx.query("savepoint s");
    send("x", "same");
    send("old", "other");
    const undone = tx.query("rollback to savepoint s");
    send("x", "same");
    await undone;
    send("new", "other");
  });

  await check("a returned rollback drops them too", [], async (send, { tx }) => {
    await tx.query("savepoint s");
    send("a");
    return sql`rollback to savepoint s`;
  });

  await check("a buffer can be used again", ["A", "B"], (send) => {
    const buffer = Buffer.alloc(1);
    send(buffer.fill("A"));
    send(buffer.fill("B"), "named");
    buffer.fill("C");
  });
});
