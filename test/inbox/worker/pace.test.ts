import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { Pace } from "../../../src/inbox/worker/pace.ts";

function paced(t: TestContext) {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const pace = new Pace({ lanes: 4, maxBatch: 32, maxTransactionMs: 250 }, false);
  const state = (): string => `${pace.batches} of ${pace.size}${pace.inTurns ? " in turns" : ""}`;
  return {
    conflict(afterMs: number, inTurns = pace.inTurns): string {
      now += afterMs;
      pace.conflicted(pace.size, { conflictsBefore: pace.conflicts, inTurns });
      return state();
    },
    calm(): string {
      now += 30_000;
      pace.ended(1, { ran: 1, workMs: 1 });
      return state();
    },
  };
}

test("each conflict gives up one step, and each calm time takes one back", (t) => {
  const { conflict, calm } = paced(t);
  assert.deepEqual(
    [1, 1, 1, 1, 1].map((ms) => conflict(ms)),
    ["1 of 32 in turns", "1 of 32", "1 of 16", "1 of 8", "1 of 1"],
  );
  assert.deepEqual(Array.from({ length: 5 }, calm), [
    "1 of 16",
    "1 of 32",
    "1 of 32 in turns",
    "2 of 32",
    "4 of 32",
  ]);
});

test("transactions that never take turns get smaller after the second conflict", (t) => {
  const { conflict } = paced(t);
  conflict(1, false);
  assert.match(conflict(1, false), /^1 of 16/);
});

test("the single messages that are still running do not end sharing again", (t) => {
  const { conflict, calm } = paced(t);
  for (let i = 0; i < 5; i++) conflict(1);
  calm();
  assert.deepEqual(
    [20, 20, 100].map((ms) => conflict(ms)),
    ["1 of 16", "1 of 16", "1 of 8"],
  );
});
