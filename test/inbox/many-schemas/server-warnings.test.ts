import assert from "node:assert/strict";
import { test } from "node:test";
import { postgres } from "../../../src/index.ts";
import { keepLog } from "../../support/log.ts";
import { testPool } from "../../support/postgres.ts";
import { TestRoute } from "../../support/route.ts";
import { until } from "../../support/wait.ts";
import { payment, tenantDatabase } from "./support.ts";

test("a consumer with many schemas records itself without a warning of the server", async (t) => {
  const { url, pool: other } = await tenantDatabase(t, ["a"]);
  const pool = await testPool(t, { url });
  const warnings: unknown[] = [];
  pool.on("connect", (client) => client.on("notice", ({ message }) => warnings.push(message)));
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" });
  const route = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
  await route.process(payment("a", "p1"), () => undefined);
  await until(async () => (await other.query("select from inbox.schema_pattern")).rowCount);
  assert.deepEqual(warnings, []);
});
