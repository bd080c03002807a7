import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import { detourIn } from "./detour-name.ts";
import { findSchemas } from "./find-schemas.ts";
import { inTime } from "./in-time.ts";

/** A scan of a small table. */
const workersSql = `select distinct w.id::text as id from inbox.worker w where w.source = '' and not starts_with(w.queue, '>')`;

/** By `decision_pause`. `runsMs`: since the consumer was resumed, or -1 while it is paused. */
const resumedSql = `
select d.queue as consumer,
       case when d.kind = 'pause' then -1 else extract(epoch from statement_timestamp() - d.decided_at) * 1000 end::float8 as "runsMs"
  from (select distinct on (d.queue) d.queue, d.kind, d.decided_at from inbox.decision d
         where d.kind in ('pause', 'resume') order by d.queue, d.id desc) d`;

/** By `worker_pkey`. */
const resumedOfWorkersSql = `${resumedSql}
 where exists (select from inbox.worker w where w.id = any ($1::text::uuid[]) and w.queue = d.queue)`;

interface Resumed {
  readonly consumer: string;
  readonly runsMs: number;
}

interface Aged {
  readonly consumer?: string | undefined;
  readonly forMs: number;
}

/** Applies the pauses that were decided in another schema, and keeps the rows that are then older than `afterMs`. */
export async function afterHomePauses<Row extends Aged>(
  store: StoreCore,
  rows: readonly Row[],
  afterMs = 0,
): Promise<readonly Row[]> {
  const consumers = [...new Set(rows.flatMap(({ consumer }) => consumer ?? []))];
  if (consumers.length === 0) return rows;
  const resumed = await (store.schema === "inbox" ? ofDetours(store, consumers) : ofHome(store));
  return rows.flatMap((row) => {
    const runsMs = Math.min(
      ...resumed.filter((one) => one.consumer === row.consumer).map((one) => one.runsMs),
    );
    return runsMs > afterMs ? [{ ...row, forMs: Math.min(row.forMs, runsMs) }] : [];
  });
}

/** The pauses of the schema `inbox` hold for another if one worker has registered in both, as only a run over many schemas does. */
async function ofHome(store: StoreCore): Promise<readonly Resumed[]> {
  const workers = (await query<{ readonly id: string }>(store, workersSql)).map(({ id }) => id);
  if (workers.length === 0 || (await findSchemas(store.driver, "inbox")).length === 0) return [];
  // That schema may belong to another application, which this role may not read. In doubt, the rows count.
  return query<Resumed>({ ...store, schema: "inbox" }, resumedOfWorkersSql, [textArray(workers)]).catch(
    () => [],
  );
}

/** What `inbox` keeps as `accounting@tenant_7` waits while `accounting` is paused in either schema. */
async function ofDetours(home: StoreCore, names: readonly string[]): Promise<readonly Resumed[]> {
  const detours = names.filter((name) => detourIn(name) !== undefined);
  if (detours.length === 0) return [];
  const schemas = new Set(await findSchemas(home.driver));
  const atHome = await query<Resumed>(home, resumedSql);
  const found: Resumed[] = [];
  let isAnswering = true;
  for (const name of detours) {
    const { consumer, schema } = detourIn(name)!;
    if (!schemas.has(schema)) continue;
    // Many of these schemas may be locked, so only one is waited for. In doubt, the rows count.
    const own: readonly Resumed[] | undefined = isAnswering
      ? await query<Resumed>(inTime({ ...home, schema }), resumedSql).catch(() => undefined)
      : undefined;
    isAnswering = own !== undefined;
    for (const one of [...atHome, ...(own ?? [])])
      if (one.consumer === consumer) found.push({ ...one, consumer: name });
  }
  return found;
}
