import assert from "node:assert/strict";
import test from "node:test";
import { idempotent, ids, sql } from "../../src/index.ts";
import { replay } from "../../src/replay.ts";
import { correction, decider, order, rebuild, releases } from "./using.ts";

const settle = () => sql`delete from public.booking where false`;

for (const [title, protect, handler, applied] of [
  ["fails with ids()", ids(), undefined, 0],
  ["passes with idempotent()", idempotent(), undefined, 1],
  ["fails with idempotent() if another handler takes the route's place", idempotent(), settle, 0],
] as const)
  test(`in a replay, a delete of no row ${title}`, async (t) => {
    const { open } = await releases(t);
    const route = { history: "7d", protect };
    await open({ orders: { ...route, handler() {} } })
      .route("orders")
      .process(order("m"));
    const consumer = open({ orders: { ...route, handler: settle } }, { retry: { maxAttempts: 1 } });
    const policy = handler === undefined ? rebuild : correction;
    const source = { history: true } as const;
    const { counts } = await replay({
      consumer,
      route: "orders",
      policy,
      source,
      handler,
      allowSameHandler: true,
      ...decider,
    }).finished;
    assert.deepEqual([counts.applied, counts.rejected], [applied, 1 - applied]);
  });
