import { onlyValue, query, type StoreCore } from "../connection.ts";
import type { CleanupJob } from "./delete-part.ts";
import { effectsWindow } from "./set-window.ts";
import { cut, oldStretches } from "./stretches.ts";

const cutSql = "select to_json(statement_timestamp() - $1::float8 * interval '1 millisecond') #>> '{}'";

/**
 * By a scan of some pages, because every request would have to write an index on the time. Effects stay while they wait, and if an
 * attempt or a decision is younger than the window: see waiting_pkey, attempt_digest and quarantine_digest. `is true` hides effect_requested,
 * which remembers the times of deleted rows, so that each part would read most of the table.
 */
const deleteSql = `
with gone as (
  delete from inbox.effect f
   where f.ctid >= $1::text::tid and f.ctid < $2::text::tid and (f.requested_at < ${cut}) is true
     and not exists (select from inbox.waiting w where w.position = f.position and w.state <> 'discarded' offset 0)
     and not exists (select from inbox.attempt a where a.digest = f.digest and a.at >= ${cut} offset 0)
     and not exists (select from inbox.quarantine q
                      where q.digest = f.digest and (q.status = 'open' or q.decided_at >= ${cut}) offset 0)
  returning f.digest
), attempts as (
  delete from inbox.attempt a where a.digest = any (array(select gone.digest from gone))
), keys as (
  delete from inbox.effect_key k where k.digest = any (array(select gone.digest from gone))
)
select count(*)::int as deleted from gone`;

/** An old effect that has stayed counts from its last attempt or decision. One that still waits counts from now. */
const since = `
case when t.requested_at >= ${cut} then t.requested_at
     else greatest((select max(a.at) from inbox.attempt a where a.digest = t.digest and a.at >= ${cut}),
                   (select max(q.decided_at) filter (where q.decided_at >= ${cut}) from inbox.quarantine q where q.digest = t.digest)) end`;

/** Effects that are older than their window, with their attempts and keys. There are none if the window has no end. */
export async function oldEffects(store: StoreCore): Promise<CleanupJob> {
  const windowMs = await effectsWindow(store);
  if (windowMs === undefined) return { ranges: [], delete: () => Promise.resolve(0) };
  const before = await onlyValue<string>(query(store, cutSql, [windowMs]));
  return oldStretches(store, { name: "effect", key: "digest", since, deleteSql }, before);
}
