import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, createInbox, postgres } from "../../../src/index.ts";
import { activityHistory, recentActivity } from "../../../src/store/tally.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { memoryBroker, payment, tenantDatabase } from "./support.ts";

test("messages that name no schema are counted, but do not make the consumer look failing in the schema inbox", async (t) => {
  const { pool } = await tenantDatabase(t, []);
  const store = postgres(pool, { schema: () => "", schemas: "tenant_*" });
  const inbox = createInbox({ store, consumer: "accounting", logger: keepLog().logger });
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
