import assert from "node:assert/strict";
import { test } from "node:test";
import { migrate, printMigrations } from "../../../src/index.ts";
import { testDatabase, type TestDatabase } from "../../support/postgres.ts";
import { restoreDump } from "../restore-dump.ts";
import { openShop, payment } from "../shop.ts";
import { storedCases } from "../stored-cases.ts";

const ways = {
  migrate: ({ pool, schema }: TestDatabase) => migrate(pool, { schema }),
  "the printed script": async ({ pool, schema }: TestDatabase) =>
    pool.query(await printMigrations({ schema })),
};

for (const [way, upgrade] of Object.entries(ways)) {
  test(`${way} converts a database of 1416288, and it is whole`, async (t) => {
    const database = await testDatabase(t);
    await restoreDump("1416288", database);
    await upgrade(database);
    await upgrade(database);
    const shop = openShop(database);
    for (const [name, check] of Object.entries(storedCases)) await t.test(name, () => check(shop));

    await t.test("ids and effects without a window are still kept forever", async () => {
      await shop.outcome("forever", payment("new"));
      const { rows } = await shop.pool.query(
        "select window_ms, wanted_at::text from retention where consumer in ('forever', '>')",
      );
      assert.deepEqual(rows, Array(2).fill({ window_ms: null, wanted_at: "infinity" }));
    });
  });
}
