import assert from "node:assert/strict";
import { test } from "node:test";
import type pg from "pg";
import { seededRandom } from "../../../examples/demo/random.ts";
import { migrate, postgres } from "../../../src/index.ts";
import type { MessageHandler } from "../../../src/index.ts";
import { testDatabase } from "../../support/postgres.ts";
import type { Scope } from "../../support/cleanup.ts";
import { check } from "./check.ts";
import { createMessages, type Messages } from "./messages.ts";
import { TestRoute } from "../../support/route.ts";

/** Tables as a run without any fault leaves them. */
async function goodTables(t: Scope): Promise<{ pool: pg.Pool; messages: Messages }> {
  const { pool, schema } = await testDatabase(t);
  await migrate(pool, { schema });
  await pool.query("create table applied (message_id text, payload text, amount int)");
  await pool.query("create table account (id int primary key, balance bigint not null default 0)");
  await pool.query("insert into account (id) values (1)");
  const inbox = new TestRoute({ store: postgres(pool, { schema }), consumer: "accounting" });
  const apply: MessageHandler = async (message, { tx }) => {
    await tx.query("insert into applied values ($1, $2, 1)", [message.id, message.text()]);
    await tx.query("update account set balance = balance + 1");
  };
  const messages = createMessages(seededRandom(11));
  for (let i = 0; i < 100; i++) {
    const [first] = messages.next("plain") as [string];
    const { id } = JSON.parse(first) as { id: string };
    for (const payload of messages.sent.get(id)!.bodies) {
      await inbox.process({ producer: "payments", id, payload }, apply);
    }
  }
  return { pool, messages };
}

test("the check finds nothing in tables that are right, and every fault in tables that are not", async (t) => {
  const { pool, messages } = await goodTables(t);
  const right = await check(pool, messages);
  assert.deepEqual([right.lost, right.doubled, right.wrong], [0, 0, []]);
  assert.equal(right.applied, 100);
  assert.ok((right.quarantined["payload-conflict"] ?? 0) > 0, "some came with another payload");

  await pool.query("insert into applied select * from applied where message_id = 'm1'");
  const doubled = await check(pool, messages);
  assert.equal(doubled.doubled, 1);
  assert.deepEqual(doubled.wrong, ["the balances are not the sum of the effects"]);

  await pool.query("delete from applied where message_id in ('m1', 'm2')");
  const lost = await check(pool, messages);
  assert.equal(lost.lost, 2);
  assert.ok(lost.wrong.includes("m2: ledger and effect differ"));

  await pool.query("delete from waiting where state = 'quarantined'");
  const { lost: withBodies } = await check(pool, messages);
  assert.equal(
    withBodies,
    2 + right.quarantined["payload-conflict"]!,
    "a second body that is gone is lost too",
  );
});
