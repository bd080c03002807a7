import assert from "node:assert/strict";
import test from "node:test";
import { keepRule, type Happened, type Trouble } from "../../src/webhooks/keep/keep-rule.ts";

const routes = {
  "a sender that repeats": { keeps: true, isRepeated: true },
  keepFailed: { keeps: true, isRepeated: false },
  "keepFailed: false": { keeps: false, isRepeated: false },
};
const hosts = {
  service: { isServed: true, isWorking: true },
  schedule: { isServed: true, isWorking: false },
  nothing: { isServed: false, isWorking: false },
};

/** The answers with a service, with a schedule, and with nothing that applies stored webhooks. One answer stands for all three. */
type Row = [keyof typeof routes, Trouble[], string[], Partial<Happened>?];

const own: Trouble[] = ["own", "asked"];
const all: Trouble[] = [...own, "refused", "outside", "hindered", "paused", "broken"];
const [holds, holdsWithError] = ["stored, holds, accepted", "stored, holds, error"];
const keeping = ["a sender that repeats", "keepFailed"] as const;

const rows: Row[] = [
  ...keeping.flatMap((route): Row[] => [
    [route, ["late"], [holds, holds, "nothing, none yet"]],
    [route, ["paused", "broken"], [holds, holds, holdsWithError]],
    [route, ["unreadable"], ["stored, accepted"]],
    [route, ["refused"], ["stored, error"]],
    [route, all, ["nothing, error"], { isQuestion: true }],
  ]),
  ["a sender that repeats", own, ["stored, error"]],
  ["a sender that repeats", ["outside", "hindered"], [holdsWithError]],
  ["keepFailed", own, ["stored, accepted", "stored, error", "stored, error"]],
  [
    "keepFailed",
    ["own"],
    ["stored, accepted", "stored, accepted", "stored, error"],
    { hasFailedBefore: true },
  ],
  ["a sender that repeats", ["own"], ["stored, error"], { hasFailedBefore: true }],
  ["keepFailed", ["outside", "hindered"], [holds, holdsWithError, holdsWithError]],
  ["keepFailed: false", ["late"], ["nothing, none yet"]],
  ["keepFailed: false", [...all, "unreadable"], ["nothing, error"]],
];

for (const [route, troubles, expected, more = {}] of rows)
  test(`${route}: ${[...troubles, ...Object.keys(more)].join(", ")}`, () => {
    for (const trouble of troubles)
      for (const [i, [host, served]] of Object.entries(hosts).entries()) {
        const { isStored, holdsKey, answer } = keepRule(routes[route], { trouble, ...served, ...more });
        assert.equal(
          `${isStored ? "stored" : "nothing"}, ${holdsKey ? "holds, " : ""}${answer}`,
          expected[i] ?? expected[0],
          `${trouble} with ${host}`,
        );
      }
  });
