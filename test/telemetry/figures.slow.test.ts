import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { createAdmin, quarantine, sql, type Store } from "../../src/index.ts";
import { Meter } from "../../src/integrations/telemetry/meter.ts";
import { message, recordEffect, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";

function meterOf(t: TestContext, store: Store): (name: string) => Promise<number> {
  const meter = new Meter({ store });
  onTestEnd(t, () => meter.stop());
  const read = async (name: string) =>
    (await meter.read()).find(({ metric }) => metric.name === name)?.series[0];
  return async (name) => (await until(() => read(name)))!.value;
}

test("only messages that were applied after quarantine count as recovered, and the oldest id has an age", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const admin = createAdmin({ store });
  await inbox.process(message("old"), recordEffect);
  await pool.query("update message set processed_at = now() - interval '72 hours'");
  for (const id of ["mended", "broken"]) await inbox.process(message(id), () => quarantine("not now"));
  for (const { id } of await admin.listQuarantine())
    await admin.decide("retry", id, { by: "test", why: "try" });
  await inbox.work(({ id }) => (id === "mended" ? [] : quarantine("never")), { untilDrained: true }).finished;
  const read = meterOf(t, store);
  assert.equal(await read("inbox.quarantine.recovered"), 1);
  assert.equal(Math.floor((await read("inbox.ledger.age")) / 3_600), 72);
});

test("the time that a handler waits for a row is counted", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const read = meterOf(t, store);
  await pool.query("insert into account (id) values (1)");
  const other = await pool.connect();
  onTestEnd(t, () => other.release(true));
  await other.query("begin; select from account for update");
  assert.equal(await read("inbox.lock.wait"), 0);
  const processed = inbox.process(message("1"), () => sql`update account set balance = 1`);
  await until(async () => (await read("inbox.lock.wait")) >= 0.5);
  await other.query("commit");
  assert.equal((await processed).outcome, "applied");
});
