import { jetstreamManager } from "@nats-io/jetstream";
import assert from "node:assert/strict";
import test from "node:test";
import { until } from "../../support/wait.ts";
import { drive, idOf, testStream } from "./support.ts";

test("pulls keep to the consumer's limits, also after max_batch was lowered", async (t) => {
  const at = await testStream(t, { max_batch: 5, max_bytes: 10_000, max_expires: 1e9 });
  if (at === undefined) return;
  await at.publish("{}", "a");
  const driven = await drive(t, at);
  assert.equal(idOf(await driven.next()), "a");
  assert.equal(driven.warnings.length, 0);
  await (await jetstreamManager(at.connection)).consumers.update(at.stream, at.consumer, { max_batch: 1 });
  await until(() => driven.warnings.length > 0);
  await at.publish("{}", "b");
  assert.equal(idOf(await driven.next()), "b");
});

test("a consumer that refuses the client's shortest pull fails at the start", async (t) => {
  const at = await testStream(t, { max_expires: 5e8 });
  if (at !== undefined) await assert.rejects(drive(t, at), /max_expires/);
});
