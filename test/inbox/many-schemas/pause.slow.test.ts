import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, createInbox, postgres } from "../../../src/index.ts";
import { listFailing } from "../../../src/store/stuck/failing.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { payment, tenantDatabase } from "./support.ts";

test("a pause in the schema inbox keeps a tenant's messages from being stuck, but not those of a separate inbox", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b", "own"]);
  const options = {
    consumer: "accounting",
    logger: keepLog().logger,
    retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
  };
  const stores = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_a,tenant_b" });
  const many = createInbox({ ...options, store: stores });
  const separate = createInbox({ ...options, store: stores.storeOf("tenant_own") });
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
