import assert from "node:assert/strict";
import { test } from "node:test";
import { TakePlanner } from "../../src/queue/take-planner.ts";

const low = { most: 18, isLow: true, idle: 9 };

test("a slot gives two seconds of work, and the whole hand if the work is quick or unknown", () => {
  const ofSlot = (itemMs: number) => new TakePlanner().plan({ ...low, itemMs })!.maxOfSlot;
  assert.deepEqual([0, 1, 200, 5_000].map(ofSlot), [18, 18, 10, 2]);
});

test("a full hand takes a slot's work for each idle lane, and nothing without one", () => {
  const plan = (idle: number) => new TakePlanner().plan({ ...low, isLow: false, idle, itemMs: 1_000 });
  assert.deepEqual([plan(0), plan(3)?.maxMessages], [undefined, 6]);
});

test("an idle lane gets little of the work that is quick or unknown", () => {
  const ofSlot = (itemMs: number) =>
    new TakePlanner().plan({ most: 32, isLow: false, idle: 1, itemMs })!.maxOfSlot;
  assert.deepEqual([0, 1, 200].map(ofSlot), [2, 8, 10]);
});

test("slow takes make a slot's turn longer", () => {
  const planner = new TakePlanner();
  const plan = () => planner.plan({ ...low, itemMs: 1_000 })!;
  for (let n = 0; n < 50; n++) planner.took(plan(), { count: 1, ms: 1_010 });
  assert.equal(plan().maxOfSlot, 10);
});

test("only in a backlog, every other take begins with the oldest", () => {
  const planner = new TakePlanner();
  const oldestFirst = [3, 3, 10, 10, 10, 10].map((count) => {
    const plan = planner.plan({ ...low, itemMs: 200 })!;
    planner.took(plan, { count, ms: 1 });
    return plan.oldestFirst;
  });
  assert.deepEqual(oldestFirst, [false, false, false, true, false, true]);
});

test("one take gives each idle lane its turn", () => {
  const plan = new TakePlanner().plan({ most: 18, isLow: false, idle: 7, itemMs: 100 });
  assert.deepEqual([plan?.maxMessages, plan?.maxOfSlot], [140, 20]);
});

test("keys with little work in hand are replaced sooner", () => {
  const planner = new TakePlanner();
  planner.took(planner.plan({ ...low, itemMs: 100 })!, { count: 1, ms: 200 });
  assert.deepEqual([planner.gap(200), planner.gap(5_000), planner.gap(0)], [0.25, 0.025, 0.025]);
});
