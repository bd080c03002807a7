import assert from "node:assert/strict";
import test from "node:test";
import { quarantine } from "../../src/index.ts";
import { books } from "../consumer/support.ts";
import { ann, email, leftIn } from "./erase-support.ts";
import { correction, order, releases, replayed } from "./using.ts";

test("after a correction, a route's name still means the original's, and an erase reaches the correction's quarantine", async (t) => {
  const { open, admin, pool } = await releases(t);
  const consumer = open({ orders: { history: "7d", handler: books("order") } });
  await consumer.route("orders").process(order("a", { payload: JSON.stringify({ email }) }));
  await replayed(consumer, { policy: correction, handler: () => quarantine("unclear") });
  assert.deepEqual(await leftIn(pool, email), ["inbox.inbox_history", "inbox.waiting"]);

  await admin.pause({ route: "orders" }, ann);
  assert.deepEqual(
    (await admin.pausedParts()).map(({ consumer }) => consumer),
    ["shop"],
  );

  const { isComplete } = await admin.eraseMatching("shop", { text: email }, ann, {
    atMost: 2,
    discard: true,
  });
  assert.equal(isComplete, true);
  assert.deepEqual(await leftIn(pool, email), []);
});
