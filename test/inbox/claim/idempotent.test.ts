import assert from "node:assert/strict";
import test from "node:test";
import { idempotent, type MessageHandler } from "../../../src/index.ts";
import { runOf } from "../memory-run.ts";
import { message, recordEffect, testInbox } from "../support.ts";

async function open(t: test.TestContext, maxAttempts = 3) {
  const opened = await testInbox(t, { protect: idempotent(), retry: { delayMs: 50, maxAttempts } });
  const count = async (table: string): Promise<number> =>
    Number((await opened.pool.query<{ n: string }>(`select count(*) as n from ${table}`)).rows[0]?.n);
  return { ...opened, count };
}

test("runs the handler for each delivery, and leaves no row for a message that is applied", async (t) => {
  const { inbox, effects, count } = await open(t);
  const run = runOf(t, inbox, recordEffect);
  const list = Array.from({ length: 50 }, (_, i) => message(`m${i}`, { key: `k${i % 5}` }));
  await run.deliver(list);
  await run.deliver(list);
  assert.equal((await inbox.process(message("m0"), recordEffect)).outcome, "applied");
  assert.deepEqual([(await effects())["m0"], (await effects())["m49"]], [3, 2]);
  assert.deepEqual([await count("message"), await count("waiting")], [0, 0]);
});

test("a failed message holds up its key, and its copies do not add to it", async (t) => {
  // It fails until the test lets it through, however long that takes.
  const { inbox, effects, count, pool } = await open(t, 1_000);
  let fails = true;
  const handler: MessageHandler = (given, context) => {
    if (given.id === "first" && fails) throw new Error("not yet");
    return recordEffect(given, context);
  };
  const run = runOf(t, inbox, handler);
  const [first, second] = [message("first", { key: "k" }), message("second", { key: "k" })];
  await run.deliver([first]);
  await run.deliver([first, second, message("other", { key: "l" })]);
  await run.deliver([first, second]);
  assert.equal(await count("waiting"), 2, "one body each");
  assert.deepEqual(await effects(), { other: 1 });
  fails = false;
  await run.end();
  await run.finished();
  assert.deepEqual(await effects(), { first: 1, second: 1, other: 1 });
  const { rows } = await pool.query(
    "select message_id from applied where message_id <> 'other' order by at, ctid",
  );
  assert.deepEqual(
    rows.map((row) => (row as { message_id: string }).message_id),
    ["first", "second"],
  );
});

test("messages that waited once are applied again when they come again, also if they fail again", async (t) => {
  const { inbox, effects, count } = await open(t);
  for (const round of [1, 2]) {
    let fails = true;
    const run = runOf(t, inbox, (given, context) => {
      if (given.id !== "child" || !fails) return recordEffect(given, context);
      fails = false;
      throw new Error("The parent is missing.");
    });
    await run.deliver([message("child", { key: "k" })]);
    await run.deliver([message("behind", { key: "k" })]);
    await run.end();
    await run.finished();
    assert.deepEqual(await effects(), { child: round, behind: round });
    assert.equal(await count("waiting"), 0);
  }
});

test("a message in quarantine is not stored again by a copy, and another one with its id is not lost", async (t) => {
  const { inbox, quarantined } = await open(t);
  const run = runOf(t, inbox, () => {
    throw Object.assign(new TypeError("never"));
  });
  await run.deliver([message("m1")]);
  while ((await quarantined()).length === 0) await new Promise((resolve) => setTimeout(resolve, 20));
  await run.deliver([message("m1")]);
  assert.equal((await quarantined()).length, 1);
  await run.deliver([message("m1", { payload: "another" })]);
  assert.deepEqual(
    (await quarantined()).map(({ code }) => code),
    ["attempts-exhausted", "payload-conflict"],
  );
});
