import assert from "node:assert/strict";
import test from "node:test";
import { keepRule, type Happened, type Trouble } from "../../src/webhooks/keep/keep-rule.ts";

const none = { keepFailed: false, keepsCopy: false, storeAfterMs: undefined };
const routes = {
  "a sender that repeats": { ...none, keepsCopy: true, storeAfterMs: 3_000 },
  keepFailed: { ...none, keepFailed: true, storeAfterMs: 3_000 },
  "keepFailed: false": { ...none, storeAfterMs: 3_000 },
  "no sender": none,
};
const hosts = {
  service: { isServed: true, isWorking: true },
  schedule: { isServed: true, isWorking: false },
  nothing: { isServed: false, isWorking: false },
};

/** The answers with a service, with a schedule, and with nothing that applies stored webhooks. One answer stands for all three. */
type Row = [keyof typeof routes, Trouble[], string[], Partial<Happened>?];

const own: Trouble[] = ["own", "asked", "refused"];
const all: Trouble[] = [...own, "outside", "hindered", "paused", "broken"];
const [holds, holdsWithError] = ["stored, holds, accepted", "stored, holds, error"];
const late = [holds, holds, "nothing, none yet"];

const rows: Row[] = [
  ["a sender that repeats", ["late"], late],
  ["a sender that repeats", [...own, "outside", "hindered"], ["copy, error"]],
  ["a sender that repeats", ["paused"], [holds, holds, "copy, holds, error"]],
  ["a sender that repeats", ["broken"], [holds, holds, "copy, error"]],
  ["a sender that repeats", ["unreadable"], ["stored, accepted"]],
  ["a sender that repeats", all, ["nothing, error"], { isQuestion: true }],
  ["keepFailed", ["late"], late],
  ["keepFailed", own, ["stored, accepted", "stored, error", "stored, error"]],
  ["keepFailed", ["outside"], [holds, "stored, error", "stored, error"]],
  ["keepFailed", ["hindered"], [holds, holdsWithError, holdsWithError]],
  ["keepFailed", ["paused", "broken"], [holds, holds, holdsWithError]],
  ["keepFailed", ["unreadable"], ["stored, accepted"]],
  ["keepFailed: false", ["late"], late],
  ["keepFailed: false", [...all, "unreadable"], ["nothing, error"]],
  ["no sender", ["late"], ["nothing, none yet"]],
  ["no sender", [...all, "unreadable"], ["nothing, error"]],
];

for (const [route, troubles, expected, more = {}] of rows)
  test(`${route}: ${[...troubles, ...Object.keys(more)].join(", ")}`, () => {
    for (const trouble of troubles)
      for (const [i, [host, served]] of Object.entries(hosts).entries()) {
        const { as, holdsKey, answer } = keepRule(routes[route], { trouble, ...served, ...more });
        assert.equal(
          `${as}, ${holdsKey ? "holds, " : ""}${answer}`,
          expected[i] ?? expected[0],
          `${trouble} with ${host}`,
        );
      }
  });
