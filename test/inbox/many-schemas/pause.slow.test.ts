import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, postgres } from "../../../src/index.ts";
import { listFailing } from "../../../src/store/stuck/failing.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { payment, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

test("a pause in the schema inbox keeps a tenant's messages from being stuck, but not those of a separate inbox", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b", "own"]);
  const options = {
    consumer: "accounting",
    logger: keepLog().logger,
    retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
  };
  const stores = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_a,tenant_b" });
  const many = new TestRoute({ ...options, store: stores });
  const separate = new TestRoute({ ...options, store: stores.storeOf("tenant_own") });
  const fail = (): never => assert.fail("no rates");
  await many.accept(payment("a", "stored"));
  await many.process(payment("b", "called"), fail);
  await separate.accept(payment("own", "stored"));
  await using _many = many.work(fail);
  await using _separate = separate.work(fail);
  const schemas = ["tenant_a", "tenant_b", "tenant_own"];
  const each = (ask: (schema: string) => Promise<readonly unknown[]>): Promise<string> =>
    Promise.all(schemas.map(ask)).then((all) => all.map(({ length }) => length).join());
  const failing = (): Promise<string> => each((schema) => listFailing(stores.storeOf(schema)));
  const stuck = (afterMs: number): Promise<string> =>
    each((schema) => createAdmin({ store: stores.storeOf(schema) }).stuck({ afterMs }));
  await until(async () => (await failing()) === "1,1,1");
  for (const schema of schemas) await pool.query(`update ${schema}.attempt set at = at - interval '2 hours'`);
  assert.equal(await stuck(3_600_000), "1,1,1");

  const [home, decider] = [createAdmin({ store: stores.home }), { by: "ann", why: "a test" }];
  await home.pause("accounting", decider);
  await until(async () => (await stuck(0)) === "0,0,1");
  assert.equal(await failing(), "0,0,1");
  await home.resume("accounting", decider);
  assert.deepEqual([await stuck(0), await stuck(3_600_000)], ["1,1,1", "0,0,1"]);
});

for (const pausedIn of ["inbox", "tenant_a"])
  test(`what the schema inbox keeps for a tenant is not stuck during a pause in ${pausedIn}`, async (t) => {
    const { pool } = await tenantDatabase(t, ["a"]);
    const [home, decider] = [postgres(pool), { by: "ann", why: "a test" }];
    const names = ["accounting@elsewhere", "accounting@tenant_a", "stock@tenant_a"];
    for (const consumer of [...names, "accounting"])
      await new TestRoute({
        store: consumer === "accounting" ? postgres(pool, { schema: pausedIn }) : home,
        consumer,
      }).accept(payment("a", "kept"));
    await pool.query(
      "update inbox.waiting set stored_at = stored_at - interval '2 hours', due_at = due_at - interval '2 hours'",
    );
    const stuck = async (afterMs: number): Promise<unknown[]> =>
      (await createAdmin({ store: home }).stuck({ afterMs }))
        .map(({ consumer }) => consumer)
        .filter((name) => name !== "accounting")
        .sort();
    assert.deepEqual(await stuck(3_600_000), names);

    const admin = createAdmin({ store: postgres(pool, { schema: pausedIn }) });
    const others = ["accounting@elsewhere", "stock@tenant_a"];
    await admin.pause("accounting", decider);
    assert.deepEqual(await stuck(0), others);
    await admin.resume("accounting", decider);
    assert.deepEqual([await stuck(0), await stuck(3_600_000)], [names, others]);
  });

test("what is kept for a locked schema is stuck, and the question does not wait for the lock", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool);
  await new TestRoute({ store, consumer: "accounting@tenant_a" }).accept(payment("a", "kept"));
  const locker = await pool.connect();
  await locker.query("begin; lock tenant_a.decision");
  const stuck = await createAdmin({ store })
    .stuck({ afterMs: 0 })
    .finally(() => locker.release(true));
  assert.deepEqual(
    stuck.map(({ consumer }) => consumer),
    ["accounting@tenant_a"],
  );
});
