import assert from "node:assert/strict";
import { test } from "node:test";
import { nextStep, type NextStep, type TakeState } from "../../src/queue/next-step.ts";

const now = 10_000;
const longAgo = now - 5_000;
const plan = { maxMessages: 32, maxOfSlot: 4, oldestFirst: false };

/** It has room and an empty hand, and expects work. */
const ready: TakeState = {
  plan,
  hasNoneWaiting: false,
  closedMs: 0,
  openSince: Infinity,
  hasFinishedSlots: false,
  workAt: -Infinity,
  hasCommitted: false,
  hasFreed: false,
  tookAt: now - 100,
  toppedUpAt: now - 100,
  topUpMs: 0,
  lastTake: "short",
};
const full = { plan: undefined, openSince: longAgo };

const textOf = (step: NextStep): string =>
  "take" in step ? `take ${step.take.plan.maxMessages} ${step.take.slots}` : `sleep ${step.sleepUntil - now}`;

const table: readonly (readonly [string, Partial<TakeState>, string])[] = [
  ["with room and work, it takes", {}, "take 32 free"],
  ["without work, it sleeps until an event", { workAt: Infinity }, "sleep Infinity"],
  ["it sleeps until work is expected", { workAt: now + 40 }, "sleep 40"],
  ["a pause forbids a take", { closedMs: 700 }, "sleep 700"],
  ["a pause without work costs no wake-up", { closedMs: 700, workAt: Infinity }, "sleep Infinity"],
  ["it takes committed rows without a search", { workAt: Infinity, hasCommitted: true }, "take 32 named"],
  ["a search that is due finds them too", { hasCommitted: true }, "take 32 free"],
  ["they wait for the end of a pause", { workAt: Infinity, hasCommitted: true, closedMs: 70 }, "sleep 70"],
  ["and for room", { ...full, workAt: Infinity, hasCommitted: true }, "sleep 1000"],
  [
    "after a calm line, it only gives the slot back",
    { workAt: Infinity, hasFreed: true, hasFinishedSlots: true },
    "take 0 free",
  ],
  ["after a short take, it also searches its own slots", { openSince: longAgo }, "take 32 free-first"],
  [
    "while free slots fill the hand, it leaves its own alone",
    { openSince: longAgo, lastTake: "full" },
    "take 32 free",
  ],
  [
    "but they get their turn",
    { openSince: longAgo, lastTake: "full", toppedUpAt: longAgo },
    "take 32 in-turn",
  ],
  ["a new lease gets no top-up", { openSince: now - 10 }, "take 32 free"],
  ["but one short lease after another does", { openSince: now - 10, toppedUpAt: longAgo }, "take 32 in-turn"],
  ["slow top-ups rest", { openSince: longAgo, topUpMs: 20 }, "take 32 free"],
  ["for ten times as long as they take", { openSince: longAgo, topUpMs: 10 }, "take 32 free-first"],
  ["without room, it only looks for a pause", { ...full, toppedUpAt: longAgo }, "sleep 1000"],
  [
    "if nothing waits for a lane, it soon lets other keys line up",
    { ...full, hasNoneWaiting: true },
    "sleep 400",
  ],
  [
    "it takes those only from its own slots",
    { ...full, hasNoneWaiting: true, toppedUpAt: longAgo },
    "take 2 own",
  ],
  [
    "but not twice in a row",
    { ...full, hasNoneWaiting: true, toppedUpAt: longAgo, lastTake: "spare" },
    "sleep 1000",
  ],
  ["a finished slot waits a moment for the next take", { ...full, hasFinishedSlots: true }, "sleep 150"],
  ["then it goes back by itself", { ...full, hasFinishedSlots: true, tookAt: longAgo }, "take 0 free"],
];

for (const [name, state, step] of table)
  test(name, () => assert.equal(textOf(nextStep({ ...ready, ...state }, now)), step));

test("in no state does it sleep although it has room, work and no pause, or ask to be woken in the past", () => {
  const choices: { readonly [Name in keyof TakeState]: readonly TakeState[Name][] } = {
    plan: [plan, undefined],
    hasNoneWaiting: [false, true],
    closedMs: [-Infinity, 0, 5],
    openSince: [longAgo, now, Infinity],
    hasFinishedSlots: [false, true],
    workAt: [-Infinity, now, now + 1, Infinity],
    hasCommitted: [false, true],
    hasFreed: [false, true],
    tookAt: [-Infinity, now],
    toppedUpAt: [-Infinity, now],
    topUpMs: [0, 100],
    lastTake: ["short", "full", "spare"],
  };
  const states = Object.entries(choices).reduce<object[]>(
    (all, [name, values]) =>
      all.flatMap((state) => values.map((value: unknown) => ({ ...state, [name]: value }))),
    [{}],
  ) as TakeState[];
  for (const state of states) {
    const step = nextStep(state, now);
    const mayTake = (state.workAt <= now || state.hasCommitted) && state.closedMs <= 0;
    if ("take" in step)
      assert.ok(mayTake || (state.hasFreed && step.take.plan.maxMessages === 0), JSON.stringify(state));
    else assert.ok(step.sleepUntil > now && !(mayTake && state.plan), JSON.stringify(state));
  }
});
