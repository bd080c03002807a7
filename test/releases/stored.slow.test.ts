import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { migrate } from "../../src/index.ts";
import { thisVersion } from "../../src/store/schema/check-schema.ts";
import { ownServer, testDatabase, testPool, type TestDatabase } from "../support/postgres.ts";
import { releasesFrom, rollingReleases, type Released } from "./releases.ts";
import { restoreDump } from "./restore-dump.ts";
import { openShop, type Shop } from "./shop.ts";
import { storedCases } from "./stored-cases.ts";

type Cases = Readonly<Record<string, (shop: Shop) => Promise<void>>>;

/** Returns the cases that a release has added. Its `cases.ts` exports them under a name such as `since4b8679f`. */
async function casesAddedBy(commit: Released): Promise<Cases> {
  const exported = (await import(`./${commit}/cases.ts`)) as Record<string, Cases>;
  return exported[`since${commit[0]!.toUpperCase()}${commit.slice(1)}`]!;
}

/** The dumps after 4b8679f have the schemas of tenants, and stored rows name them. So each gets a server of its own. */
async function databaseFor(t: TestContext, commit: Released): Promise<TestDatabase> {
  if (commit === "4b8679f") return testDatabase(t);
  const { url } = await ownServer(t);
  const schema = "inbox";
  const pool = await testPool(t, { url, schema });
  await pool.query("create schema inbox");
  return { url, schema, pool };
}

for (const { commit, schemaVersion } of rollingReleases)
  test(`a database of ${commit} migrates, and is whole`, async (t) => {
    const database = await databaseFor(t, commit);
    await restoreDump(commit, database);
    const { from, to } = await migrate(database.pool, { schema: database.schema });
    assert.deepEqual([from, to], [schemaVersion, thisVersion.schemaVersion]);
    const shop = openShop(database);
    const added = await Promise.all(releasesFrom("4b8679f", commit).map(casesAddedBy));
    const all: readonly Cases[] = [storedCases, ...added];
    for (const [name, check] of all.flatMap((cases) => Object.entries(cases)))
      await t.test(name, () => check(shop));
  });
