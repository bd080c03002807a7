import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../../../scripts/bundle.ts";
import { createAdmin, postgres } from "../../../src/index.ts";
import { activityHistory, recentActivity } from "../../../src/store/tally.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { inTime, until } from "../../support/wait.ts";
import { addTenant, memoryBroker, payment, sumOf, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

test("messages that name no schema are counted, but do not make the consumer look failing in the schema inbox", async (t) => {
  const { pool } = await tenantDatabase(t, []);
  const store = postgres(pool, { schema: () => "", schemas: "tenant_*" });
  const inbox = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
  const broker = memoryBroker();
  broker.send(Array.from({ length: 12 }, (_, index) => payment("a", `p${index}`, `a${index}`)));
  const run = inbox.run(broker.source, () => undefined);
  await until(() => broker.left() === 0).finally(() => run.stop());

  const home = postgres(pool);
  assert.equal((await recentActivity(home))[0]?.quarantined, 12);
  assert.equal((await activityHistory(home, { steps: 1, stepMinutes: 60 }))[0]?.failed, 12);
  await using _next = inbox.run(memoryBroker().source, () => undefined);
  const state = async (): Promise<string | undefined> =>
    (await createAdmin({ store: home }).consumers())[0]?.state;
  await until(async () => ["running", "failing"].includes((await state()) ?? ""));
  assert.equal(await state(), "running");
});

// A process that starts after the lease has ended knows of the deaths before it takes anything.
for (const restartMs of [0, 1_500])
  test(`messages that came before their schema all reach it, although one kills the process, which restarts after ${restartMs} ms`, async (t) => {
    const { url, pool } = await tenantDatabase(t, []);
    const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
    const inbox = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
    await inbox.accept(["p0", "deadly", "p2", "p3"].map((id, index) => payment("a", id, `a${index}`)));
    await addTenant(pool, "a");
    const program = await bundle(join(import.meta.dirname, "stray-payer.ts"));
    for (let deaths = 0; ; deaths++) {
      assert.ok(deaths < 10, "The process keeps dying.");
      const child = fork(program, [url], { execArgv: [] });
      onTestEnd(t, () => void child.kill("SIGKILL"));
      const code = await inTime("the process ends", new Promise((resolve) => child.on("exit", resolve)));
      if (code === 0) break;
      await sleep(restartMs);
    }
    assert.equal(await sumOf(pool, "a"), 3);
    assert.equal((await pool.query("select from inbox.waiting")).rowCount, 0);
    const { rows } = await pool.query("select message_id, code from tenant_a.quarantine");
    assert.deepEqual(rows, [{ message_id: "deadly", code: "crashed" }]);
  });
