import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { describeSet, provenPart, shownItem } from "../../src/operate/shown-set.ts";

const setOf = (length: number, itemAt: (n: number) => bigint) =>
  new Set(Array.from({ length }, (_, n) => itemAt(n)));

test("of a small set, exactly the items that were shown and still match are proven", async () => {
  const item = fc.tuple(fc.integer({ min: -30, max: 30 }), fc.constantFrom(undefined, "a", "b"));
  const items = fc.array(item, { maxLength: 80 }).map((all) => new Set(all.map((one) => shownItem(...one))));
  await fc.assert(
    fc.property(items, items, (shown, today) => {
      assert.deepEqual(provenPart(today, describeSet(shown)), today.intersection(shown));
    }),
  );
});

test("a million items in a regular order are described exactly, in less than a kilobyte", () => {
  const shown = setOf(1_000_000, (n) => shownItem(5_000_000_000 + 3 * n));
  const description = describeSet(shown);
  assert.ok(description.length < 1_000, `${description.length} characters`);
  // Every third item has gone, and many that were not shown lie between the others.
  const today = setOf(1_000_000, (n) => shownItem(5_000_000_000 + 3 * n + (n % 3 === 0 ? 1 : 0)));
  const proven = provenPart(today, description);
  assert.equal(proven.size, 666_666);
  assert.ok(proven.isSubsetOf(shown));
});

test("of a large, irregular set, only the ranges in which something has changed are left", () => {
  const item = (n: number) => shownItem(7 * n, String(n));
  const shown = setOf(102_400, item);
  const description = describeSet(shown);
  assert.ok(description.length < 30_000, `${description.length} characters`);
  assert.equal(provenPart(shown, description).size, 102_400);
  // The first 1,050 were sent, one was replaced, one was committed late, and one is new.
  const today = setOf(101_350, (n) => (n === 50_000 ? shownItem(7 * 51_050, "replaced") : item(n + 1_050)));
  today.add(shownItem(7 * 70_050 + 1)).add(shownItem(7 * 200_000));
  const proven = provenPart(today, description);
  assert.ok(proven.isSubsetOf(shown));
  assert.equal(proven.size, 101_350 - 50 - 100 - 100);
});
