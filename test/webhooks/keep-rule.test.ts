import assert from "node:assert/strict";
import test from "node:test";
import { keepRule, type Happened, type Trouble } from "../../src/webhooks/keep/keep-rule.ts";

const none = { keepFailed: false, keepsCopy: false, keepsAll: true, storeAfterMs: undefined };
const routes = {
  "a sender that repeats": { ...none, keepsCopy: true, storeAfterMs: 3_000 },
  keepFailed: { ...none, keepFailed: true, storeAfterMs: 3_000 },
  "keepFailed: false": { ...none, storeAfterMs: 3_000 },
  "no sender": none,
  "httpReceiver with keepFailed": { ...none, keepFailed: true, keepsAll: false, storeAfterMs: 3_000 },
};
const hosts = {
  service: { isServed: true, isWorking: true },
  schedule: { isServed: true, isWorking: false },
  nothing: { isServed: false, isWorking: false },
};

/** The answers with a service, with a schedule, and with nothing that applies stored webhooks. One answer stands for all three. */
type Row = [keyof typeof routes, Trouble[], string[], Partial<Happened>?];

const failures: Trouble[] = ["own", "asked", "outside", "hindered"];
const late = ["stored, holds, accepted", "stored, holds, accepted", "nothing, none yet"];

const rows: Row[] = [
  ["a sender that repeats", ["late"], late],
  ["a sender that repeats", failures, ["copy, error"]],
  ["a sender that repeats", ["paused", "broken"], ["stored, accepted", "stored, accepted", "copy, error"]],
  ["a sender that repeats", ["unreadable"], ["stored, accepted"]],
  ["a sender that repeats", [...failures, "paused", "broken"], ["nothing, error"], { isQuestion: true }],
  ["keepFailed", ["late"], late],
  ["keepFailed", failures, ["stored, accepted", "stored, error", "stored, error"]],
  ["keepFailed", ["paused", "broken"], ["stored, accepted", "stored, accepted", "stored, error"]],
  ["keepFailed", ["unreadable"], ["stored, accepted"]],
  ["keepFailed: false", ["late"], late],
  ["keepFailed: false", [...failures, "paused", "broken", "unreadable"], ["nothing, error"]],
  ["no sender", ["late"], ["nothing, none yet"]],
  ["no sender", [...failures, "paused", "broken", "unreadable"], ["nothing, error"]],
  ["httpReceiver with keepFailed", ["late"], late],
  [
    "httpReceiver with keepFailed",
    [...failures, "paused", "broken"],
    ["stored, accepted", "stored, error", "stored, error"],
  ],
  ["httpReceiver with keepFailed", ["unreadable"], ["nothing, error"]],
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
