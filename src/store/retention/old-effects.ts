import { onlyValue, query, type StoreCore } from "../connection.ts";
import { pagesIn, pagesOf, type CleanupJob } from "./delete-part.ts";
import { effectsWindow } from "./set-window.ts";

/** By primary key. No row if the table is empty. */
const endSql = `
select ${pagesIn("f")} as pages from inbox.effect f order by f.digest limit 1`;

const cut = "statement_timestamp() - $3::float8 * interval '1 millisecond'";

/**
 * By a scan of some pages, because every request would have to write an index on the time. Effects stay while they wait, and if an
 * attempt or a decision is younger than the window: see waiting_pkey, attempt_digest and quarantine_digest.
 */
const deleteSql = `
with gone as (
  delete from inbox.effect f
   where f.ctid >= $1::text::tid and f.ctid < $2::text::tid and f.requested_at < ${cut}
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

/** Effects that are older than their window, with their attempts and keys. There are none if the window has no end. */
export async function oldEffects(store: StoreCore, givenMs?: number): Promise<CleanupJob> {
  const windowMs = givenMs ?? (await effectsWindow(store));
  const pages = await onlyValue<number | undefined>(query(store, endSql));
  return {
    ranges: windowMs === undefined || pages === undefined ? [] : [{ from: 0, to: pages }],
    delete: (connection, part) => onlyValue(connection.rows(deleteSql, [...pagesOf(part), windowMs])),
  };
}
