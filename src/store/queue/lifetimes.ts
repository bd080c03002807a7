// The lifetimes of waiting effects, for a resend. No index has them, because only a person's command asks.
import { query, type StoreCore } from "../connection.ts";
import { databaseTime } from "../replay/find-records.ts";
import { filterValues, isDelayed, matchesFilter, type WaitingFilter } from "./list-waiting.ts";

/** Whether `w` matches, is no resend, and has a lifetime that ends between $10 and $11. */
const endsBetween = `${matchesFilter} and w.source = ''
   and w.expires_at >= coalesce($10::text::timestamptz, '-infinity') and w.expires_at < $11::text::timestamptz`;

/** A scan of what waits. */
const pastLifetimeSql = `
select replace(w.digest::text, '-', '') as digest from inbox.waiting w where ${endsBetween} order by w.position`;

/** The digests of the effects that still wait although their lifetime has ended in this time. */
export async function pastLifetime(
  store: StoreCore,
  { since, until, ...filter }: WaitingFilter & { readonly since?: Date | undefined; readonly until: Date },
): Promise<readonly string[]> {
  const values = [...(await filterValues(store, filter)), since?.toISOString(), until.toISOString()];
  return (await query<{ readonly digest: string }>(store, pastLifetimeSql, values)).map(
    ({ digest }) => digest,
  );
}

/** A scan of what waits. A row that a relay has locked is left out, not waited for. */
const extendSql = `
update inbox.waiting w set expires_at = $11::text::timestamptz
 where w.position = any (array(
                      select w.position from inbox.waiting w
                       where ${endsBetween}
                         and (w.due_at > statement_timestamp() and ${isDelayed}) is not true
                       limit 1000 for no key update skip locked))
returning true as "isExtended"`;

/** Gives the waiting effects that were alive at `until` at least this lifetime from now, and counts them. Delayed effects keep theirs. */
export async function extendLifetimes(
  store: StoreCore,
  { until, ...filter }: WaitingFilter & { readonly until: Date },
  lifetimeMs: number,
): Promise<number> {
  const to = new Date((await databaseTime(store)).getTime() + lifetimeMs);
  const values = [...(await filterValues(store, filter)), until.toISOString(), to.toISOString()];
  let total = 0;
  for (let count; (count = (await query(store, extendSql, values)).length) > 0;) total += count;
  return total;
}
