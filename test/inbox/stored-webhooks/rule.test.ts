import assert from "node:assert/strict";
import { test } from "node:test";
import { mustWait } from "../../../src/inbox/stored-webhooks/order-rule.ts";
import { Round } from "../../../src/inbox/stored-webhooks/round.ts";
import { histories } from "./histories.ts";
import { firstBreak } from "./promises.ts";

test("with up to three webhooks, all simple faults and a sample of the others keep every promise", () => {
  assert.equal(firstBreak({ Round, mustWait }, histories([1, 2, 3], 61)), undefined);
});

test("the end of an outage wakes a resting webhook, although a later glitch has recovered first", () => {
  const fault = { types: "AAAAA", fails: "xxxg-", cause: "outage", glitch: "bug" } as const;
  const times = { failsAfterMs: 10_000, gapMs: 15_000, afterRuns: 3, maxDelayMs: 30_000 };
  const history = { ...fault, ...times, host: "service", event: "restart" } as const;
  assert.equal(firstBreak({ Round, mustWait }, [history]), undefined);
});
