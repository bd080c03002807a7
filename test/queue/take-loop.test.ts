import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Take } from "../../src/queue/next-step.ts";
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

/** Runs a loop with room, whose named takes find so many rows, and whose searches find none. */
function startLoop(t: TestContext, found: number) {
  const takes: Take[] = [];
  const state = { surprises: 0, hasFinishedSlots: false };
  const plan = { maxMessages: 8, maxOfSlot: 4, oldestFirst: false };
  const loop = new TakeLoop({
    refresh: () => Promise.resolve(),
    room: () => ({ plan, hasNoneWaiting: false, closedMs: 0, openSince: Infinity, ...state }),
    take(take) {
      takes.push(take);
      return Promise.resolve({ count: take.slots === "named" ? found : 0, more: false });
    },
    lookAgainAt: () => Infinity,
    onSurprise: () => state.surprises++,
  });
  const running = loop.run();
  onTestEnd(t, () => (loop.stop(), running));
  const texts = async () => {
    await until(() => loop.isIdle);
    return takes.map(({ slots, plan, only }) => `${plan.maxMessages} ${slots} ${only?.digest ?? "all"}`);
  };
  return { loop, takes, state, texts };
}

const row = (digest: string, key?: string) => ({ digest, key });

for (const [name, rows, slot] of [
  ["one row", [row("a")], "a"],
  ["rows of one key", [row("a", "k"), row("b", "k")], "a"],
  ["rows without a key", [row("a"), row("b")], "all"],
  ["rows of two keys", [row("a", "k"), row("b", "l")], "all"],
] as const)
  test(`committed, one take is enough for ${name}`, async (t) => {
    const { loop, takes, state, texts } = startLoop(t, rows.length);
    for (const one of rows) loop.committed(one);
    assert.deepEqual(await texts(), [`8 named ${slot}`]);
    assert.deepEqual([takes[0]!.isCalm!(), state.surprises], [true, 0]);
  });

for (const found of [0, 2])
  test(`if a take finds ${found} rows for one commit, a search follows, and others are told`, async (t) => {
    const { loop, takes, state, texts } = startLoop(t, found);
    loop.committed(row("a"));
    assert.deepEqual(await texts(), ["8 named a", "8 free all"]);
    assert.deepEqual([takes[0]!.isCalm!(), state.surprises], [false, 1]);
  });

for (const [name, event] of Object.entries<(loop: TakeLoop) => void>({
  "a poll has seen due rows": (loop) => loop.hint(),
  "work is expected": (loop) => loop.expect(),
  "a search has taken over a commit": (loop) => (loop.freed(false), loop.committed(row("b"))),
}))
  test(`a take is no longer calm once ${name}`, async (t) => {
    const { loop, takes, texts } = startLoop(t, 1);
    loop.committed(row("a"));
    await texts();
    event(loop);
    assert.deepEqual(await texts(), ["8 named a", "8 free all"]);
    assert.equal(takes[0]!.isCalm!(), false);
  });

test("a slot that cannot be given back after a calm line is not tried again and again", async (t) => {
  const { loop, state, texts } = startLoop(t, 1);
  state.hasFinishedSlots = true;
  loop.freed(true);
  await until(async () => (await texts()).length > 0);
  assert.deepEqual(await texts(), ["0 free all"]);
});
