import assert from "node:assert/strict";
import { test } from "node:test";
import { sql, type MessageHandler } from "../../../src/index.ts";
import { createEnding } from "../../../src/inbox/run/ending.ts";
import { createLog } from "../../../src/observe/log.ts";
import { keepLog } from "../../support/log.ts";
import { inTime, until } from "../../support/wait.ts";
import { runOf } from "../memory-run.ts";
import { message, testInbox } from "../support.ts";

test("an end with an error that nothing awaits is logged", async () => {
  const { logger, logged } = keepLog();
  createEnding("The run of x", Promise.reject(new Error("no such queue")), createLog(logger));
  while (logged.length < 3) await new Promise(setImmediate);
  assert.deepEqual(logged, [
    "info: The run of x starts.",
    "info: The run of x has ended.",
    'error: The run of x has failed, and nothing awaits its "finished": no such queue',
  ]);
});

test("an end that something awaits rejects there and is not logged", async () => {
  const { logger, logged } = keepLog();
  const ending = createEnding("x", Promise.reject(new Error("gone")), createLog(logger));
  await assert.rejects(ending.ask(), /gone/);
  await new Promise(setImmediate);
  assert.deepEqual(logged, ["info: x starts.", "info: x has ended."]);
});

test("a worker that is stopped while it starts ends, also if it should run until the queue is empty", async (t) => {
  const { inbox } = await testInbox(t);
  const { inHand } = await inbox.work(() => undefined, { untilDrained: true }).stop();
  assert.equal(inHand, 0);
});

const pay = sql`update account set balance = balance + 1`;
const payers: Record<string, MessageHandler> = {
  awaited: async (_, { tx }) => void (await tx.query(pay)),
  returned: () => pay,
};

for (const [name, handler] of Object.entries(payers))
  test(`a run stops while a statement (${name}) waits for a lock, and its message is applied once`, async (t) => {
    const { inbox, pool, logged } = await testInbox(t);
    await pool.query("insert into account values (1)");
    const application = await pool.connect();
    try {
      await application.query("begin; select from account for update");
      const run = runOf(t, inbox, handler, { stopTimeoutMs: 0 });
      const settled = run.deliver([message("a")]);
      const blocked =
        "select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))";
      await until(async () => (await application.query(blocked)).rowCount === 1);
      await inTime("the run to stop", run.stop());
      assert.notEqual((await settled)[0], "ack");
      assert.doesNotMatch(logged.join("\n"), /does not answer|is failing/);
    } finally {
      await application.query("rollback");
      application.release();
    }
    await until(async () => (await inbox.process(message("a"), handler)).settle === "ack");
    assert.deepEqual((await pool.query("select balance from account")).rows, [{ balance: "1" }]);
  });
