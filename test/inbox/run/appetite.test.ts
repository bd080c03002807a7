import assert from "node:assert/strict";
import { test } from "node:test";
import { Appetite } from "../../../src/inbox/run/appetite.ts";
import type { Delivery } from "../../../src/inbox/source.ts";
import { receiveMessage } from "../../../src/message/create-message.ts";
import { message } from "../support.ts";

const delivery = (): Delivery => ({ received: receiveMessage(message("m")), redelivered: false });

test("a run has room for as many more messages as it has settled lately", () => {
  let now = 0;
  const appetite = new Appetite(8, 2_000, () => now);
  assert.deepEqual([appetite.room(0), appetite.room(10)], [8, -2]);
  for (let i = 0; i < 100; i++) appetite.settled(delivery(), true);
  appetite.settled(delivery(), false);
  assert.equal(appetite.room(0), 108);
  now = 3_000;
  assert.equal(appetite.room(0), 108);
  now = 4_000;
  assert.equal(appetite.room(0), 8);
});

test("the messages of one key count as one, so that other keys still get their lanes", () => {
  const appetite = new Appetite(8, 2_000, () => 0);
  const line = Array.from({ length: 50 }, delivery);
  for (const one of line) appetite.taken(one, { order: "hot" });
  assert.equal(appetite.room(50), 7);
  for (const one of line) appetite.settled(one, false);
  assert.equal(appetite.room(0), 8);
});
