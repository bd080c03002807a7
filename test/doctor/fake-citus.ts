import { postgres } from "../../src/store/postgres.ts";
import type { Store } from "../../src/store/store.ts";
import type { Scope } from "../support/cleanup.ts";
import { testPool, testSchema, type TestDatabase } from "../support/postgres.ts";

export interface Cluster {
  /** The tables that Citus manages. */
  readonly onWorker?: readonly string[];
  readonly onCoordinator?: readonly string[];
}

/** A store that finds views in the place of Citus's catalog, because CI has no Citus. test/store/citus asks a real cluster. */
export async function storeOnFakeCitus(
  { t, url, pool, schema }: TestDatabase & { readonly t: Scope },
  { onWorker = [], onCoordinator = [] }: Cluster,
): Promise<Store> {
  const catalog = await testSchema(t, url);
  const placed = (tables: readonly string[], groupid: number): string =>
    `select id::oid as shardid, ${groupid} as groupid from unnest('{${tables.join()}}'::text[]::regclass[]) as id`;
  await pool.query(`
    create view ${catalog}.pg_dist_placement as ${placed(onCoordinator, 0)} union all ${placed(onWorker, 1)};
    create view ${catalog}.pg_dist_shard as select shardid, shardid::regclass as logicalrelid from ${catalog}.pg_dist_placement;
    create view ${catalog}.pg_dist_partition as select logicalrelid from ${catalog}.pg_dist_shard`);
  return postgres(await testPool(t, { url, options: `-c search_path=${catalog}` }), { schema });
}
