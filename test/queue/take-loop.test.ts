import assert from "node:assert/strict";
import { test } from "node:test";
import { foundNothing, TakeLoop } from "../../src/queue/take-loop.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";

test("a loop that has put off a top-up is idle meanwhile, so that a poll can announce work in free slots", async (t) => {
  t.mock.method(performance, "now", () => 1_000);
  const takes: string[] = [];
  let openSince = Infinity;
  const plan = { maxMessages: 8, maxOfSlot: 2, oldestFirst: false };
  const loop = new TakeLoop({
    refresh: () => Promise.resolve(),
    room: () => ({ plan, hasNoneWaiting: false, closedMs: 0, openSince, hasFinishedSlots: false }),
    take({ slots }) {
      openSince = 1_000;
      return Promise.resolve(takes.push(slots) === 1 ? { count: 1, more: false } : foundNothing);
    },
    lookAgainAt: () => Infinity,
  });
  loop.expect();
  const running = loop.run();
  onTestEnd(t, () => (loop.stop(), running));
  await until(() => takes.length === 2);
  assert.equal(loop.isIdle, true);
  loop.hint();
  await until(() => takes.length === 3);
  assert.deepEqual(takes, ["free", "free", "free"]);
});
