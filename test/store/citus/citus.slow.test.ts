import assert from "node:assert/strict";
import { test } from "node:test";
import { operations } from "./operations.ts";
import { openPlace } from "./place.ts";

// CI has no Citus. statements.test.ts keeps the statements within what it takes.
test("every operation does in a distributed schema of Citus what it does in any other", async (t) => {
  const url = process.env["CITUS_URL"];
  if (url === undefined) return t.skip("CITUS_URL is not set");
  const local = await openPlace(t, { url });
  const distributed = await openPlace(t, { url, distributed: true });
  for (const [name, operation] of Object.entries(operations)) {
    await t.test(name, async () => assert.deepEqual(await operation(distributed), await operation(local)));
  }
});
