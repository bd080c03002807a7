import assert from "node:assert/strict";
import { test } from "node:test";
import { again } from "../../src/relay/answer.ts";
import { destinationSettings } from "../../src/relay/destination-settings.ts";
import { givenUp, tooLate, verdictOf } from "../../src/relay/verdict.ts";
import type { TakenMessage } from "../../src/store/queue/take.ts";

const taken = { position: "1", attempts: 2, deferrals: 0 } as TakenMessage;
const deliver = async () => again("down");

test("a failure that does not count never uses up the last attempt", () => {
  const settings = destinationSettings("there", { deliver, retry: { maxAttempts: 3 } });
  const actionIf = (counts: boolean): string =>
    verdictOf(taken, { answer: again("down"), tookMs: 1, counts }, settings).action;
  assert.deepEqual([actionIf(false), actionIf(true)], ["schedule", "quarantine"]);
});

test("an effect that is given up holds its key, unless the destination says to go on", () => {
  const why = { code: "attempts-exhausted", error: "too long ago" };
  const holdsKey = (afterRefusal: "wait" | "go-on"): boolean | undefined =>
    givenUp(taken, why, destinationSettings("there", { deliver, afterRefusal })).holdsKey;
  assert.deepEqual([holdsKey("wait"), holdsKey("go-on")], [true, false]);
});

test("the entry of an effect without attempts left says if one of them may have arrived", () => {
  const settings = destinationSettings("there", { deliver, retry: { maxAttempts: 3 } });
  const errorIf = (mayHaveArrived: boolean, ambiguous: boolean): string | undefined =>
    verdictOf(
      { ...taken, mayHaveArrived },
      { answer: again("Down.", { ambiguous }), tookMs: 1, counts: true },
      settings,
    ).error;
  const warned = "An earlier attempt may have arrived. Down.";
  assert.deepEqual(
    [errorIf(true, false), errorIf(false, true), errorIf(false, false)],
    [warned, warned, "Down."],
  );
});

test("the entry of an effect that has run out of time says if it may have arrived", () => {
  const settings = destinationSettings("there", { deliver, retry: { maxElapsedMs: 1_000 } });
  const warnsIf = (mayHaveArrived: boolean): boolean | undefined =>
    tooLate({ ...taken, mayHaveArrived, firstTriedAt: 0 }, 1_000, settings)?.error?.startsWith(
      "An earlier attempt may have arrived. ",
    );
  assert.deepEqual([warnsIf(true), warnsIf(false)], [true, false]);
});
