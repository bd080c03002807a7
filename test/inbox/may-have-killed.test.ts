import assert from "node:assert/strict";
import { test } from "node:test";
import { mayHaveKilled } from "../../src/inbox/crash/may-have-killed.ts";
import type { Item } from "../../src/inbox/item.ts";

const hourMs = 3_600_000;
const now = Date.now();
const diedAt = now - 12 * hourMs;
const [before, after] = [diedAt - hourMs, diedAt + hourMs];
const position = { log: "payments/0" };

for (const [what, redelivered, delivery, at, expected] of [
  ["a redelivery, without a death", true, {}, undefined, false],
  ["a redelivery that its broker has counted", true, {}, diedAt, true],
  ["a first delivery", false, { brokerTime: before }, diedAt, false],
  [
    "an uncounted message from before the death",
    false,
    { uncounted: true, brokerTime: before },
    diedAt,
    true,
  ],
  ["an uncounted message from after the death", true, { uncounted: true, brokerTime: after }, diedAt, false],
  ["a first record from before the death", true, { position, brokerTime: before }, diedAt, true],
  ["a later record from before the death", false, { position, brokerTime: before }, diedAt, false],
  ["a first record from after the death", true, { position, brokerTime: after }, diedAt, false],
  [
    "a first record with a future time, after a recent death",
    true,
    { position, brokerTime: now + hourMs },
    now,
    true,
  ],
] as const)
  test(`${what} is ${expected ? "a" : "not a"} suspect`, () => {
    const death = at === undefined ? undefined : { at, agoMs: now - at };
    assert.equal(mayHaveKilled({ redelivered, delivery } as unknown as Item, death), expected);
  });
