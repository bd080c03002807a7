import assert from "node:assert/strict";
import test from "node:test";
import { compileErrors } from "../../support/compile-examples.ts";
import { examplesOf, runExample } from "../../support/run-example.ts";
import { sumOf, tenantDatabase } from "./support.ts";

test("the examples of docs/advanced/many-schemas.md pay each tenant once", async (t) => {
  const examples = examplesOf("docs/advanced/many-schemas.md");
  assert.deepEqual(compileErrors(examples), []);
  const { url, pool } = await tenantDatabase(t, ["7", "8"]);
  await pool.query("insert into tenant_7.account values ('a'); insert into tenant_8.account values ('a')");
  const paying = `
    for (const tenant of ["7", "8", "7"]) {
      const payment = { producer: "shop", tenant, id: "payment-1", json: { account: "a", amount: 5 } };
      console.log("tenant " + tenant + ": " + (await accounting.route("payments").process(payment)).outcome);
    }
    await accounting.close();`;
  const printed = await runExample(
    t,
    { url, pool, schema: "inbox" },
    "many-schemas.ts",
    examples[0]! + paying,
    {},
  );
  assert.equal(printed, "tenant 7: applied\ntenant 8: applied\ntenant 7: duplicate\n");
  assert.deepEqual([await sumOf(pool, "7"), await sumOf(pool, "8")], [5, 5]);
});
