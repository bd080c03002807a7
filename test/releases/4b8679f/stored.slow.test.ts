import assert from "node:assert/strict";
import { test } from "node:test";
import { migrate } from "../../../src/index.ts";
import { thisRelease } from "../../../src/store/schema/release.ts";
import { testDatabase } from "../../support/postgres.ts";
import { restoreDump } from "../restore-dump.ts";
import { openShop } from "../shop.ts";
import { storedCases } from "../stored-cases.ts";
import { since4b8679f } from "./cases.ts";

test("a database of 4b8679f migrates, and is whole", async (t) => {
  const database = await testDatabase(t);
  await restoreDump("4b8679f", database);
  const { from, to } = await migrate(database.pool, { schema: database.schema });
  assert.deepEqual([from, to], [1, thisRelease.steps.length]);
  const shop = openShop(database);
  for (const [name, check] of Object.entries({ ...storedCases, ...since4b8679f }))
    await t.test(name, () => check(shop));
});
