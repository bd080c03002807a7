import assert from "node:assert/strict";
import { test } from "node:test";
import { createEnding } from "../../src/inbox/run/ending.ts";
import { createLog } from "../../src/observe/log.ts";
import { keepLog } from "../support/log.ts";
import { testInbox } from "./support.ts";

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
