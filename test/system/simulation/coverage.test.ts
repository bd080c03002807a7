import assert from "node:assert/strict";
import { test } from "node:test";
import { weightedFor } from "./chance.ts";
import { promises } from "./check/promises.ts";
import { candidatesFrom, coverageOf, coveringRounds, gapsIn } from "./coverage.ts";
import type { Played } from "./failure.ts";
import type { Plan } from "./history.ts";
import { Journal } from "./world/journal.ts";

const candidates = candidatesFrom(1, "src");

/** Pretends to play the plans, with all steps possible, and all promises tested but these. */
function cover(count: number, untested: readonly string[] = []): Played[] {
  const played: Played[] = [];
  const journalOf = ({ steps }: Plan): Journal => {
    const journal = new Journal();
    for (const { kind } of steps) journal.stepsDone.add(kind);
    for (const promise of promises) if (!untested.includes(promise)) journal.tested.add(promise);
    return journal;
  };
  for (const round of coveringRounds(candidates, { count, spare: 2 }, played))
    played.push(...round.map((plan) => ({ plan, journal: journalOf(plan) })));
  return played;
}

test("the 36 seeds of CI have every setup, every kind of step and every required combination", () => {
  const played = cover(36);
  assert.equal(played.length, 36);
  assert.deepEqual(gapsIn(coverageOf(candidates, played)), []);
});

test("a promise that no history puts to the test is a gap, also after the spare seeds", () => {
  const played = cover(36, ["decisions hold"]);
  assert.equal(played.length, 38);
  assert.deepEqual(gapsIn(coverageOf(candidates, played)), ["promise: decisions hold"]);
});

test("a spare history repeats the step that an untested promise needs", () => {
  const { plan } = cover(36, ["an explanation is true"]).at(-1)!;
  assert.equal(plan.setup.protect, "ids");
  assert.equal(plan.steps.filter(({ kind }) => kind === "explain").length, 4);
});

test("a step that was planned and not possible is a gap", () => {
  const played = cover(36);
  for (const { journal } of played) journal.stepsDone.delete("cleanup");
  assert.deepEqual(gapsIn(coverageOf(candidates, played)), ["step: cleanup"]);
});

test("a new value of a choice replaces others, and changes nothing else", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const before = weightedFor(seed, "step", { kill: 3, cut: 1 });
    assert.ok([before, "new"].includes(weightedFor(seed, "step", { kill: 3, new: 2, cut: 1 })));
  }
});
