import assert from "node:assert/strict";
import { test } from "node:test";
import { testOutbox } from "../support/outbox.ts";
import { again } from "../../src/relay/answer.ts";
import { runOf } from "../inbox/memory-run.ts";
import { message, testInbox } from "../inbox/support.ts";
import { effect, startRelay } from "../relay/support.ts";
import { until } from "../support/wait.ts";
import { letTimePass } from "./time-passes.ts";

const hourMs = 3_600_000;

test("the health of a run and of a relay names what is stuck, and both keep working", async (t) => {
  const { inbox, store, pool } = await testInbox(t, { retry: { delayMs: hourMs, maxDelayMs: hourMs } });
  const client = await pool.connect();
  await client.query("begin");
  await testOutbox({ store, producer: "orders" }).send(client, effect("charge"));
  await client.query("commit");
  client.release();
  const run = runOf(t, inbox, () => Promise.reject(new Error("no rates")));
  const relay = await startRelay(t, { store }, { there: () => again("busy", { afterMs: hourMs }) });
  await run.deliver([message("1")]);
  await until(async () => (await pool.query("select from attempt")).rowCount === 2);
  assert.deepEqual([(await run.health()).stuck, relay.health()["there"]!.stuck], [undefined, undefined]);

  await letTimePass(pool);
  const ofRun = await until(run.health, ({ stuck }) => stuck !== undefined);
  const ofRelay = await until(
    () => relay.health()["there"]!,
    ({ stuck }) => stuck !== undefined,
  );
  assert.deepEqual(
    [...ofRun.stuck!, ...ofRelay.stuck!].map((one) => [
      one.consumer,
      one.destination,
      one.waitsFor,
      one.count,
    ]),
    [
      ["accounting", undefined, "attempt", 1],
      [undefined, "there", "attempt", 1],
    ],
  );
  assert.equal(ofRun.status, "ok");
  await run.stop();
});
