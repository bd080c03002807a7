import { onlyValue, query, type StoreCore } from "../connection.ts";
import type { CleanupJob } from "./delete-part.ts";
import { effectsWindow } from "./set-window.ts";
import { cut, oldStretches } from "./stretches.ts";

const cutSql = "select to_json(statement_timestamp() - $1::float8 * interval '1 millisecond') #>> '{}'";

/**
 * By a scan of some pages, because every request would have to write an index on the time. Effects stay while they wait, and if an
 * attempt or a decision is younger than the window: see waiting_pkey, attempt_digest and quarantine_digest. `is true` hides effect_requested,
 * which remembers the times of deleted rows, so that each part would read most of the table. The first run of a timer stays as long as
 * its latest run, because a request with the timer's id looks for the first.
 */
const deleteSql = `
with gone as (
  delete from inbox.effect f
   where f.ctid >= $1::text::tid and f.ctid < $2::text::tid and (f.requested_at < ${cut}) is true
     and not exists (select from inbox.waiting w where w.position = f.position and w.state <> 'discarded' offset 0)
     and not exists (select from inbox.attempt a where a.digest = f.digest and a.at >= ${cut} offset 0)
     and not exists (select from inbox.quarantine q
                      where q.digest = f.digest and (q.status = 'open' or q.decided_at >= ${cut}) offset 0)
     and not exists (select from inbox.timer t
                      where t.digest = f.digest and t.run_digest <> f.digest
                        and exists (select from inbox.effect r where r.digest = t.run_digest offset 0) offset 0)
  returning f.digest
), attempts as (
  delete from inbox.attempt a where a.digest = any (array(select gone.digest from gone))
), replacements as (
  delete from inbox.replacement r where r.digest = any (array(select gone.digest from gone))
), keys as (
  delete from inbox.effect_key k where k.digest = any (array(select gone.digest from gone))
)
select count(*)::int as deleted from gone`;

/** An old effect that has stayed counts from its last attempt or decision. One that still waits counts from now. */
const since = `
case when t.requested_at >= ${cut} then t.requested_at
     else greatest((select max(a.at) from inbox.attempt a where a.digest = t.digest and a.at >= ${cut}),
                   (select max(q.decided_at) filter (where q.decided_at >= ${cut}) from inbox.quarantine q where q.digest = t.digest)) end`;

/** By a scan of some pages. A timer stays as long as its latest run. */
const deleteTimersSql = `
delete from inbox.timer t
 where t.ctid >= $1::text::tid and t.ctid < $2::text::tid and t.used_at < ${cut}
   and not exists (select from inbox.effect f where f.digest = t.run_digest offset 0)`;

const timerSince = `case when t.used_at >= ${cut} then t.used_at end`;

/** Effects that are older than their window, with their attempts, keys and timers. There are none if the window has no end. */
export async function oldEffects(store: StoreCore): Promise<readonly CleanupJob[]> {
  const windowMs = await effectsWindow(store);
  if (windowMs === undefined) return [];
  const before = await onlyValue<string>(query(store, cutSql, [windowMs]));
  return [
    await oldStretches(store, { name: "effect", key: "digest", since, deleteSql }, before),
    await oldStretches(
      store,
      { name: "timer", key: "digest", since: timerSince, deleteSql: deleteTimersSql },
      before,
    ),
  ];
}
