import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  backlogCases,
  caseForVersion,
  casesOf,
  caseWith,
  coveredBy,
  entries,
  nameOf,
  names,
  pairs,
  pairsMetIn,
  troubleCases,
  usualPairs,
  type Name,
} from "./cases.ts";
import { compareWithKnown, knownFailures, type KnownFailure } from "./known-failures.ts";
import { events, type EventName } from "./lists/events.ts";
import { exceptions } from "./oracle/exceptions.ts";
import { steadyDifferences } from "./report.ts";

test("the cases of each seed have every possible pair, and a case's name makes it again", () => {
  for (const seed of [1, 2]) {
    const cases = casesOf(seed, pairs.possible);
    const missing = pairs.possible.filter(
      (pair) => !cases.some((one) => pair.every((name) => one.includes(name))),
    );
    assert.deepEqual([missing, coveredBy(cases)], [[], pairs.possible.length]);
    for (const one of cases) assert.deepEqual(caseWith(nameOf(one).split(",") as Name[]), one);
  }
  assert.notDeepEqual(casesOf(1), casesOf(2));
});

test("a push plays the usual pairs, and each event with the defaults of a webhook and of a broker", () => {
  const cases = casesOf(1);
  const met = new Set(cases.flatMap(pairsMetIn));
  assert.deepEqual(
    usualPairs.filter((pair) => !met.has(pair)),
    [],
  );
  for (const event of Object.keys(events) as EventName[])
    for (const way of ["stripe", "source"] as const)
      assert.ok(cases.map(nameOf).includes(nameOf(caseWith([way, event]))), `${way},${event}`);
});

test("the cases with a backlog or a trouble cover no pair, and --all has those of a push", () => {
  for (const { all, usual } of [backlogCases, troubleCases]) {
    assert.equal(coveredBy(all), 0);
    for (const name of usual.map(nameOf)) assert.ok(all.map(nameOf).includes(name), name);
  }
});

test("a release plays the default in place of a feature that it lacks", () => {
  const one = caseWith(["type-from-topic", "stop"]);
  assert.deepEqual(caseForVersion(one, "0.8.0"), caseWith(["source", "stop"]));
  for (const version of ["0.9.0", "0.10.0"]) assert.deepEqual(caseForVersion(one, version), one);
});

test("an entry that is held back is covered only with its obstacle", () => {
  const partners = (...others: Name[]) =>
    pairsMetIn(caseWith(["refuses", ...others]))
      .filter((pair) => pair.includes("refuses"))
      .map(String);
  assert.ok(partners("github").includes("github,refuses"));
  assert.deepEqual(partners("github", "pause-route"), ["refuses,pause-route"]);
  assert.deepEqual(partners("github", "pause-route", "broken-release"), []);
  assert.deepEqual(partners("accept", "function"), []);
});

test("each entry has its own name, and names only entries that exist", () => {
  assert.equal(new Set(names).size, names.length);
  const named = Object.values(entries).flatMap(({ needs = [], heldBackBy = [], excludes, refusedWith }) => [
    ...heldBackBy.flatMap((all) => all.split(",")),
    ...needs,
    ...Object.keys({ ...excludes, ...refusedWith }),
  ]);
  assert.deepEqual(
    named.filter((name) => !names.includes(name as Name)),
    [],
  );
});

test("the guide has the sentence of each exception", () => {
  for (const { guide, sentence } of exceptions) {
    const text = readFileSync(join(import.meta.dirname, "../../..", guide), "utf8").replace(
      /\n +\* +|\s+/g,
      " ",
    );
    assert.ok(text.includes(sentence), `${guide} does not say: ${sentence}`);
  }
});

test("a known failure must happen, and excuses only its own promise in its own cases", () => {
  const known: KnownFailure = { promise: "nothing is lost", with: ["github", "stop"], fault: "an example" };
  const lost = { promise: "nothing is lost", detail: "" } as const;
  const doubled = { promise: "nothing is applied twice", detail: "" } as const;
  const [listed, other] = [caseWith(["github", "stop"]), caseWith(["github", "burst"])];
  assert.deepEqual(compareWithKnown(listed, [lost], [known]), { unknown: [], mended: [] });
  assert.deepEqual(compareWithKnown(listed, [doubled], [known]), { unknown: [doubled], mended: [known] });
  assert.deepEqual(compareWithKnown(other, [lost], [known]), { unknown: [lost], mended: [] });
});

test("a difference counts only if each play has it, and is grouped by its kind", () => {
  const facts = (a1: string, a2: string, a3: string) => ({ status: { a1: [a1], a2: [a2], a3: [a3] } });
  const before = [facts("500", "500", "500"), facts("500", "500", "202")];
  const now = [facts("202", "202", "202"), facts("202", "202", "202")];
  assert.deepEqual(steadyDifferences(before, now), [{ kind: "status: 500 -> 202", ids: ["a1", "a2"] }]);
});

test("each known failure has a case in CI", () => {
  const cases = [...casesOf(1), ...troubleCases.usual];
  const unplayed = knownFailures.filter(
    (known) => !cases.some((one) => known.with.every((name) => one.includes(name))),
  );
  assert.deepEqual(unplayed, []);
});
