import assert from "node:assert/strict";
import { test } from "node:test";
import { mustWait } from "../../../src/inbox/stored-webhooks/order-rule.ts";
import { Round } from "../../../src/inbox/stored-webhooks/round.ts";
import { histories } from "./histories.ts";
import { firstBreak } from "./promises.ts";

test("with up to three webhooks, all simple faults and a sample of the others keep every promise", () => {
  assert.equal(firstBreak({ Round, mustWait }, histories([1, 2, 3], 61)), undefined);
});
