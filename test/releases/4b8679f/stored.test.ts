import assert from "node:assert/strict";
import { test } from "node:test";
import { inboxConsole } from "../../../src/console/console.ts";
import { migrate, versions } from "../../../src/index.ts";
import { thisRelease } from "../../../src/store/schema/release.ts";
import { testDatabase } from "../../support/postgres.ts";
import { restoreDump } from "../restore-dump.ts";
import { openShop, payment } from "../shop.ts";
import { storedCases } from "../stored-cases.ts";

test("a database of 4b8679f migrates, and is whole", async (t) => {
  const database = await testDatabase(t);
  await restoreDump("4b8679f", database);
  const { from, to } = await migrate(database.pool, { schema: database.schema });
  assert.deepEqual([from, to], [1, thisRelease.steps.length]);
  const shop = openShop(database);
  for (const [name, check] of Object.entries(storedCases)) await t.test(name, () => check(shop));

  await t.test("versions of entities", async () => {
    const protect = versions({ entity: () => "sku-1", version: ({ id }) => id });
    for (const [id, outcome] of Object.entries({ 4: "superseded", 5: "duplicate", 6: "applied" }))
      assert.equal(await shop.outcome("prices", payment(id), { protect }), outcome);
  });
  await t.test("the routes of the console", async () => {
    const answer = inboxConsole({ store: shop.store, who: () => ({ name: "operator", may: "read" }) });
    const pages = [
      "",
      "problems",
      "entries",
      "entry/6",
      "search?q=open",
      "waiting",
      "retention",
      "decisions",
      "style.css",
      "script.js",
    ];
    for (const page of [...pages, "message?consumer=desk&producer=shop&id=open"])
      assert.equal((await answer(new Request(`http://shop.test/${page}`))).status, 200, page);
  });
  await t.test("kept results", async () => {
    const copy = await shop.inbox("results", { keepResults: true }).process(payment("result"), () => "again");
    assert.deepEqual("result" in copy && copy.result, { invoice: 17 });
  });
});
