import assert from "node:assert/strict";
import { test } from "node:test";
import { judgeProgress, type Round } from "./progress.ts";

/** Rounds with so many calls each, while four new letters come in each round. */
function roundsOf(calls: readonly number[]): readonly Round[] {
  let backlog = 200;
  return calls.map((running) => {
    const round = { running, keys: 30, backlog };
    backlog += 4 - running;
    return round;
  });
}

const brokenBy = (rounds: readonly Round[]) => judgeProgress(rounds, 9).map(({ promise }) => promise);

test("a service that fills its lanes passes, even if the machine stalls for a round", () => {
  assert.deepEqual(brokenBy(roundsOf([9, 9, 0, 9, 8, 9, 9, 9])), []);
});

test("idle lanes fail, even if the backlog shrinks", () => {
  assert.deepEqual(brokenBy(roundsOf([9, 5, 5, 5, 5, 5, 5, 5])), ["a backlog uses the lanes"]);
});

test("a service that is slower than its traffic breaks both promises", () => {
  assert.deepEqual(brokenBy(roundsOf([3, 2, 3, 2])), ["a backlog uses the lanes", "a backlog shrinks"]);
});

test("busy lanes that finish nothing fail", () => {
  const rounds = roundsOf([9, 9, 9, 9]).map((round) => ({ ...round, backlog: 200 }));
  assert.deepEqual(brokenBy(rounds), ["a backlog shrinks"]);
});

test("a case cannot pass without rounds, or with fewer keys than lanes", () => {
  const fewKeys = roundsOf([9, 8, 8, 8]).map((round) => ({ ...round, keys: round.running }));
  for (const rounds of [[], fewKeys]) assert.deepEqual(brokenBy(rounds), ["each entry happens"]);
});
