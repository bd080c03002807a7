import assert from "node:assert/strict";
import { test } from "node:test";
import { OldestFirst } from "../../../src/inbox/worker/oldest-first.ts";

test("the oldest entry comes first, whether entries arrive in order or not", () => {
  const queue = new OldestFirst<{ place: number }>();
  const places: number[] = [];
  for (let i = 1; i <= 3_000; i++) {
    const place = i % 3 === 0 ? i - ((i * 37) % 101) : i;
    queue.add({ place });
    places.push(place);
    places.sort((a, b) => a - b);
    if (i % 5 !== 0) assert.equal(queue.take().place, places.shift());
  }
  assert.equal(queue.all().length, places.length);
  for (const place of places) assert.equal(queue.take().place, place);
  assert.equal(queue.first, undefined);
});
