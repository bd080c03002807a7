import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createAdmin, idempotent, postgres, quarantine, type MessageHandler } from "../../../src/index.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { lockTenant, payment, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const decider = { by: "ann", why: "another payment" };
const first = payment("a", "p1");

/** One conflict has an entry in the schema inbox, under `name`, and another one in its tenant's schema. */
async function twoEntries(
  t: TestContext,
  name: string,
  laterPayload = "{}",
  handler: MessageHandler = () => undefined,
) {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const { logger } = keepLog();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" });
  const inbox = new TestRoute({ store, consumer: "accounting", logger });
  for (const payload of [first.payload, laterPayload]) await inbox.process({ ...first, payload }, handler);
  await until(async () => (await pool.query("select from inbox.schema_pattern")).rowCount);
  const kept = new TestRoute({ store: postgres(pool), consumer: name, protect: idempotent(), logger });
  for (const payload of [first.payload, "{}"]) await kept.accept({ ...first, payload });
  const repairIn = async (schema: string, id: string): Promise<string> => {
    const admin = createAdmin({ store: postgres(pool, { schema }) });
    const [entry] = await admin.listQuarantine({ status: "open" });
    return admin.repair(entry!.id, { id }, decider);
  };
  return { pool, repairIn };
}

for (const name of ["accounting@tenant_a", "accounting"]) {
  for (const [earlier, later] of [
    ["inbox", "tenant_a"],
    ["tenant_a", "inbox"],
  ] as const)
    test(`a conflict of ${name} that was repaired in ${earlier} cannot be repaired in ${later}`, async (t) => {
      const { repairIn } = await twoEntries(t, name);
      await repairIn(earlier, "p2");
      await assert.rejects(repairIn(later, "p3"), {
        code: "already-applied",
        message: new RegExp(`repaired as entry \\d+ in the schema "${earlier}"`),
      });
    });

  test(`of two repairs of a conflict of ${name} at the same time, one is refused`, async (t) => {
    const { repairIn } = await twoEntries(t, name);
    const results = await Promise.allSettled([repairIn("inbox", "p2"), repairIn("tenant_a", "p3")]);
    assert.deepEqual(results.map(({ status }) => status).sort(), ["fulfilled", "rejected"]);
  });
}

test("a third payload under the same id can be repaired too", async (t) => {
  const { repairIn } = await twoEntries(t, "accounting@tenant_a", '{"third":true}');
  assert.ok(await repairIn("inbox", "p2"));
  assert.ok(await repairIn("tenant_a", "p3"));
});

test("a conflict is not repaired while the schema that may have repaired it is locked", async (t) => {
  const { pool, repairIn } = await twoEntries(t, "accounting@tenant_a");
  const unlock = await lockTenant(t, pool, "a");
  await assert.rejects(repairIn("inbox", "p2"), {
    code: "decision-needs",
    message: /"tenant_a", which is locked/,
  });
  await unlock();
  await lockTenant(t, pool, "b");
  assert.ok(await repairIn("inbox", "p2"));
});

test("a conflict that was repaired in one schema cannot be retried in the other", async (t) => {
  const { pool, repairIn } = await twoEntries(t, "accounting@tenant_a", "{}", () => quarantine("no account"));
  await repairIn("inbox", "p2");
  const admin = createAdmin({ store: postgres(pool, { schema: "tenant_a" }) });
  const [conflict, original] = await admin.listQuarantine({ status: "open" });
  const refusal = { code: "already-applied", message: /in the schema "inbox"/ };
  await assert.rejects(admin.decide("retry", conflict!.id, decider), refusal);
  await assert.rejects(
    admin.decideMany("retry", { code: "payload-conflict" }, { ...decider, expected: 1 }),
    refusal,
  );
  assert.ok(await admin.decide("retry", original!.id, decider));
  assert.ok(await admin.decide("discard", conflict!.id, decider));
});
