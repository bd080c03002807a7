import assert from "node:assert/strict";
import { test } from "node:test";
import { workOf } from "../../../src/inbox/handlers/run-handlers.ts";
import type { Item } from "../../../src/inbox/item.ts";

test("nothing is stored behind its key ahead of an earlier message that is left", () => {
  const open = ["ran", "behind", "left", "later"].map((id) => ({ id }) as Item);
  const [ran, behind, left, later] = open as [Item, Item, Item, Item];
  const work = workOf(
    { open, behind: new Set([behind, later]), known: [], doubtful: [] },
    { items: [ran, left], messages: [], unreadable: [] },
    { ran: [ran], results: [undefined], statements: [], callbacks: [], startedAt: 0, workMs: 0 },
  );
  assert.deepEqual([work.done, work.behind, work.left], [[ran, behind], [behind], [left, later]]);
});
