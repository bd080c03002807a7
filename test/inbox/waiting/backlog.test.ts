import assert from "node:assert/strict";
import test from "node:test";
import { sql, subscribe } from "../../../src/index.ts";
import { runOf } from "../memory-run.ts";
import { message, testInbox } from "../support.ts";

const backlog = Array.from({ length: 30 }, (_, i) => message(`m${i}`, { key: `k${i}` }));

test("a retry that is due runs before the backlog of the source", async (t) => {
  const consumer = "retry under a backlog";
  const { inbox } = await testInbox(t, { consumer, lanes: 1, transactions: "own", retry: { delayMs: 1 } });
  const isTaken = new Promise<void>((resolve) =>
    t.after(subscribe("taken", (event) => event.consumer === consumer && resolve())),
  );
  const calls: string[] = [];
  const run = runOf(t, inbox, async ({ id }) => {
    if (calls.push(id) === 1) throw new Error("once");
    await isTaken;
    return sql`insert into applied (message_id) values (${id})`;
  });
  await run.deliver(backlog);
  await run.stop();
  assert.deepEqual(calls.slice(0, 3).sort(), ["m0", "m0", "m1"]);
});

test("deliveries that a stop gives back, and their copies, are not reported as failed or busy", async (t) => {
  const consumer = "stop under a backlog";
  const { inbox } = await testInbox(t, { consumer, lanes: 1, transactions: "own" });
  const outcomes = new Set<string>();
  t.after(subscribe("outcome", (event) => event.consumer === consumer && outcomes.add(event.outcome)));
  const run = runOf(t, inbox, ({ id }) => {
    void run.stop();
    return sql`insert into applied (message_id) values (${id})`;
  });
  const settled = await run.deliver([...backlog, backlog.at(-1)!]);
  await run.finished();
  assert.deepEqual(new Set(settled), new Set(["ack", "release"]));
  assert.deepEqual(outcomes, new Set(["applied"]));
});
