import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import { findSchemas } from "./find-schemas.ts";

/** A scan of a small table. */
const workersSql = `select distinct w.id::text as id from inbox.worker w where w.source = '' and not starts_with(w.queue, '>')`;

/** By `decision_pause` and `worker_pkey`. `runsMs`: since the consumer was resumed, or -1 while it is paused. */
const resumedSql = `
select d.queue as consumer,
       case when d.kind = 'pause' then -1 else extract(epoch from statement_timestamp() - d.decided_at) * 1000 end::float8 as "runsMs"
  from (select distinct on (d.queue) d.queue, d.kind, d.decided_at from inbox.decision d
         where d.kind in ('pause', 'resume') order by d.queue, d.id desc) d
 where exists (select from inbox.worker w where w.id = any ($1::text::uuid[]) and w.queue = d.queue)`;

interface Resumed {
  readonly consumer: string;
  readonly runsMs: number;
}

interface Aged {
  readonly consumer?: string | undefined;
  readonly forMs: number;
}

/**
 * Applies the pauses of the schema `inbox` to what waits in another one, and keeps the rows that are then older than `afterMs`.
 * They hold for it if one worker has registered in both, as only a run over many schemas does.
 */
export async function afterHomePauses<Row extends Aged>(
  store: StoreCore,
  rows: readonly Row[],
  afterMs = 0,
): Promise<readonly Row[]> {
  if (store.schema === "inbox" || rows.every(({ consumer }) => consumer === undefined)) return rows;
  const workers = (await query<{ readonly id: string }>(store, workersSql)).map(({ id }) => id);
  if (workers.length === 0 || (await findSchemas(store.driver, "inbox")).length === 0) return rows;
  // That schema may belong to another application, which this role may not read. In doubt, the rows count.
  const resumed = await query<Resumed>({ ...store, schema: "inbox" }, resumedSql, [textArray(workers)]).catch(
    () => [],
  );
  return rows.flatMap((row) => {
    const runsMs = resumed.find(({ consumer }) => consumer === row.consumer)?.runsMs;
    if (runsMs === undefined) return [row];
    return runsMs > afterMs ? [{ ...row, forMs: Math.min(row.forMs, runsMs) }] : [];
  });
}
