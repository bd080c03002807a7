import assert from "node:assert/strict";
import { test } from "node:test";
import { columnsOf } from "../../../src/store/queue/webhook-state.ts";
import { testInbox } from "../support.ts";

test("the database reads each state as it was written, and as 0.8.0 meant its rows", async (t) => {
  const { pool } = await testInbox(t);
  const read = async (...columns: unknown[]) =>
    (await pool.query<{ state: string }>("select webhook_state($1, $2, $3, $4, $5, true) as state", columns))
      .rows[0]!.state;
  for (const state of ["blocking", "failing", "overtaken", "isolated", "unordered"] as const)
    for (const [given, counts] of [
      ["handler-failed", true],
      ["handler-failed", false],
      ["consumer-failing", false],
    ] as const) {
      const { code, deferrals, overtakenAs } = columnsOf(state, { code: given, counts, deferrals: 0 });
      assert.equal(await read(code, deferrals, 1, null, overtakenAs), state);
    }
  for (const [state, ...columns] of [
    ["untried", null, 0, 0, null],
    ["untried-copy", "handler-failed", 0, 1, 1],
    ["failing", "handler-failed", 0, 2, 1],
    ["failing", "webhook-failing", 0, 6, null],
    ["overtaken", "webhook-failing", 2, 0, null],
    ["blocking", "busy", 1, 0, null],
    ["unordered", "handler-deferred", 0, 0, null],
    ["unordered", "payload-key-missing", 1, 0, null],
  ])
    assert.equal(await read(...columns, null), state);
});
