import assert from "node:assert/strict";
import { test } from "node:test";
import { driverFor } from "../../../src/store/drivers/detect.ts";
import { reportUse } from "../../../src/store/retention/report-use.ts";
import { migrateSchema } from "../../../src/store/schema/install.ts";
import { testDatabase } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { citusUrl as url, onCluster, openPlace } from "./place.ts";
import { installOldSchema } from "../../releases/old-schema.ts";

const moveSql = `
select citus_schema_move($1::text::regnamespace, nodename, nodeport, $2) from pg_dist_node
 where groupid <> 0
   and (nodename, nodeport) <> (select nodename, nodeport from citus_shards where table_name = 'message'::regclass)
 limit 1`;

test("a move to another worker is not a restore, but loading the tables again is", onCluster, async (t) => {
  const { pool, store, schema } = await openPlace(t, { url, distributed: "schema" });
  const use = { retentionMs: Infinity, fromQueue: true };
  const first = await reportUse(store, "accounting", use);
  for (const mode of ["block_writes", "force_logical"]) {
    await pool.query(moveSql, [schema, mode]);
    // Citus refuses to move the schema back until it has dropped the old copy, which open transactions of other tests can delay.
    await until(async () => {
      await pool.query("call citus_cleanup_orphaned_resources()");
      return (
        (await pool.query("select from pg_dist_cleanup where strpos(object_name, $1) > 0", [schema]))
          .rowCount === 0
      );
    });
    const { stamp, lost, copiedAt } = await reportUse(store, "accounting", { ...use, last: first });
    assert.deepEqual([stamp, lost, copiedAt], [first.stamp, undefined, undefined]);
  }
  const { rows } = await pool.query("select json_agg(m)::text as dump from migration m");
  await pool.query("truncate migration");
  await pool.query("insert into migration select * from json_populate_recordset(null::migration, $1)", [
    (rows[0] as { dump: unknown }).dump,
  ]);
  assert.notEqual((await reportUse(store, "accounting", use)).copiedAt, undefined);
});

test(
  "a schema that release 0.3.0 has distributed keeps its name through the upgrade and a move",
  onCluster,
  async (t) => {
    const { pool, schema } = await testDatabase(t, { url });
    const name = async (): Promise<unknown> =>
      (await pool.query<{ name: string }>("select copy_name() as name")).rows[0]!.name;
    await installOldSchema({ pool, schema }, 12);
    await pool.query("select citus_schema_distribute($1)", [schema]);
    const before = await name();
    await migrateSchema(driverFor(pool), { schema });
    assert.equal(await name(), before);
    await pool.query(moveSql, [schema, "block_writes"]);
    assert.equal(await name(), before);
  },
);
