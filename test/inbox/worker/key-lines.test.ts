import assert from "node:assert/strict";
import test from "node:test";
import * as fc from "fast-check";
import type { Item } from "../../../src/inbox/item.ts";
import { KeyLines } from "../../../src/inbox/worker/key-lines.ts";
import { takeBatch } from "../../../src/inbox/worker/take-batch.ts";

const itemOf = (kind: "new" | "stored", order?: string, id = "") =>
  ({ id, order, pending: kind === "stored" ? {} : undefined, conflicts: 0, keyMisses: 0 }) as Item;

function fill(lines: KeyLines, kind: "new" | "stored", count: number): void {
  for (let i = 0; i < count; i++) lines.add(itemOf(kind, `${kind} ${i}`));
}

function take(lines: KeyLines, size = 1, lanes = 2): Item[] {
  const batch = takeBatch(lines, {
    lanes,
    batches: 1,
    size,
    distinctKeys: false,
    locks: 640,
    inTurns: false,
  });
  for (const { line } of batch) if (line.state === "taken") lines.free(line);
  return batch.map(({ item }) => item);
}

test("a stored message goes ahead of the backlog, wherever the next message of its key is", () => {
  for (const key of [undefined, "other", "new 0", "new 3999"]) {
    const lines = new KeyLines();
    fill(lines, "new", 4_000);
    const retry = itemOf("stored", key);
    lines.add(retry);
    assert.equal(take(lines)[0], retry);
  }
});

for (const before of ["new", "stored"] as const) {
  for (const size of [1, 100]) {
    test(`two backlogs take turns of ${size}, also after a long time with only ${before} messages`, () => {
      const lines = new KeyLines();
      for (let round = 0; round < 100; round++) {
        fill(lines, before, size);
        take(lines, size);
      }
      fill(lines, "new", 4_000);
      fill(lines, "stored", size);
      const taken = { new: 0, stored: 0 };
      for (let round = 0; round < 20; round++) {
        const batch = take(lines, size);
        const kind = batch[0]!.pending === undefined ? "new" : "stored";
        taken[kind] += batch.length;
        if (kind === "stored") fill(lines, kind, size);
      }
      assert.deepEqual(taken, { new: 10 * size, stored: 10 * size });
    });
  }
}

test("each message is taken once, and the new and the stored messages of a key each keep their order", async () => {
  const add = fc.tuple(fc.constantFrom("new" as const, "stored" as const), fc.constantFrom(..."abcdef"));
  const steps = fc.array(fc.oneof(add, add, add, fc.integer({ min: 1, max: 4 })), { minLength: 60 });
  const lineOf = ({ order, pending }: Item) => `${order} ${pending === undefined}`;
  const byLine = (items: Item[]) => items.toSorted((a, b) => lineOf(a).localeCompare(lineOf(b)));
  await fc.assert(
    fc.property(steps, fc.integer({ min: 1, max: 2 }), (list, lanes) => {
      const lines = new KeyLines();
      const [added, taken]: [Item[], Item[]] = [[], []];
      for (const step of list) {
        if (typeof step !== "number") {
          added.push(itemOf(...step, String(added.length)));
          lines.add(added.at(-1)!);
        } else if (lines.size > 0) taken.push(...take(lines, step, lanes));
      }
      assert.deepEqual(byLine([...taken, ...lines.clear()]), byLine(added));
    }),
  );
});
