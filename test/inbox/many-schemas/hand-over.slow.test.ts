import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { postgres, sql } from "../../../src/index.ts";
import { detourName } from "../../../src/store/many-schemas/detour-name.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { addTenant, memoryBroker, payment, sumOf, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const tenants = ["a", "b"];
/** Hand-overs that fill the pool move about one message a second, so they do not move these before `until` gives up. */
const each = 200;

const paymentsOf = (tenant: string) =>
  Array.from({ length: each }, (_, i) => payment(tenant, `p${i}`, `a${i % 10}`));

async function shop(t: TestContext, existing: readonly string[], connections: number) {
  const { url, pool } = await tenantDatabase(t, existing);
  const small = await testPool(t, { url, max: connections });
  const store = postgres(small, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" });
  const inboxOf = (consumer: string) => new TestRoute({ store, consumer, logger: keepLog().logger });
  async function applyAll(consumers: readonly string[]): Promise<void> {
    const runs = consumers.map((consumer) =>
      inboxOf(consumer).run(memoryBroker().source, async ({ key }, { tx }) => {
        await tx.query(sql`update account set balance = balance + 1 where id = ${key!}`);
      }),
    );
    onTestEnd(t, async () => void (await Promise.all(runs.map((run) => run.stop()))));
    await until(async () => (await pool.query("select from inbox.waiting")).rowCount === 0);
    for (const tenant of tenants) assert.equal(await sumOf(pool, tenant), each * consumers.length);
  }
  return { pool, inboxOf, applyAll };
}

for (const [connections, consumers] of [
  [2, ["accounting"]],
  [3, ["accounting", "stock"]],
] as const)
  test(`${consumers.join(" and ")} bring back what was kept for two schemas, with a pool of ${connections}`, async (t) => {
    const { pool, applyAll } = await shop(t, tenants, connections);
    for (const consumer of consumers)
      for (const tenant of tenants) {
        const kept = new TestRoute({
          store: postgres(pool),
          consumer: detourName(consumer, `tenant_${tenant}`),
        });
        await kept.accept(paymentsOf(tenant));
      }
    await applyAll(consumers);
  });

test("two consumers on a pool of 2 hand over the messages that came before their schema", async (t) => {
  const { pool, inboxOf, applyAll } = await shop(t, [], 2);
  const consumers = ["accounting", "stock"];
  for (const consumer of consumers) await inboxOf(consumer).accept(tenants.flatMap(paymentsOf));
  for (const tenant of tenants) await addTenant(pool, tenant);
  await applyAll(consumers);
});
