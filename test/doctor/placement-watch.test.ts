import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { doctor, type Store } from "../../src/index.ts";
import { keepLog } from "../support/log.ts";
import { inboxDatabase, testSchema } from "../support/postgres.ts";
import { until } from "../support/wait.ts";
import { storeOnFakeCitus } from "./fake-citus.ts";
import { TestRoute } from "../support/route.ts";

async function prepare(t: TestContext) {
  const database = await inboxDatabase(t);
  const { pool, schema } = database;
  const shop = await testSchema(t);
  await pool.query(`create table ${shop}.account ()`);
  const { rows } = await pool.query<{ name: string }>(
    "select schemaname || '.' || tablename as name from pg_tables where schemaname = $1 order by 1",
    [schema],
  );
  return { given: { ...database, t }, own: rows.map(({ name }) => name), account: `${shop}.account` };
}

const tablesApart = async (store: Store): Promise<readonly string[]> =>
  (await doctor(store)).flatMap(({ code, about }) => (code === "citus-placement" ? about : []));

test("the inbox's plain tables are a finding only if Citus has tables on workers", async (t) => {
  const { given, own, account } = await prepare(t);
  assert.deepEqual(await tablesApart(await storeOnFakeCitus(given, { onCoordinator: [account] })), []);
  assert.deepEqual(await tablesApart(await storeOnFakeCitus(given, { onWorker: [account] })), own);
  const [first, ...others] = own;
  assert.deepEqual(
    await tablesApart(await storeOnFakeCitus(given, { onWorker: [account], onCoordinator: others })),
    [first],
  );
  assert.deepEqual(
    await tablesApart(await storeOnFakeCitus(given, { onWorker: [account], onCoordinator: own })),
    [],
  );
});

test("a process says at its start what to do about an unsafe placement, and health shows it", async (t) => {
  const { given, account } = await prepare(t);
  const store = await storeOnFakeCitus(given, { onWorker: [account] });
  const { logger, logged } = keepLog();
  const work = new TestRoute({ store, consumer: "accounting", logger }).work(() => undefined);
  const placement = await until(() => work.health().placement ?? "");
  assert.equal(work.health().status, "ok");
  await work.stop();
  assert.match(
    placement,
    /applies a message twice.* select citus_add_local_table_to_metadata\(.*\.message'.*;$/,
  );
  // With the long name of a test's schema, the statement does not fit into a line of the log.
  assert.ok(placement.length > 2_000);
  assert.equal(
    logged.filter((line) => /message twice.* inbox doctor prints the statement/.test(line)).length,
    1,
  );
});
