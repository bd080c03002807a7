import { queryWithoutFullSort, type StoreCore } from "../connection.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { waitingColumns, type WaitingRow } from "../queue/list-waiting.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { comparable, isRowId } from "../safe-text.ts";
import { allSlots } from "./producers.ts";

/** By waiting_scheduled: the first rows of each slot, and of these the first ones. It begins again if the row `$2` is gone. */
const scheduledSql = `
with last as materialized (
  select coalesce(max(w.due_at), '-infinity') as due_at, coalesce(max(w.position), 0) as position
    from inbox.waiting w where w.position = $2::text::bigint and w.state = 'scheduled')
select ${waitingColumns}
  from inbox.waiting w
 where w.position = any (array(
   select f.position from last cross join ${allSlots("$1::text")}
    cross join lateral (select w.position, w.due_at from inbox.waiting w
                         where w.queue = $1::text and w.slot = s.slot and w.state = 'scheduled' and w.due_at >= last.due_at
                           and (w.due_at, w.position) > (last.due_at, last.position)
                         order by w.due_at, w.position limit $3::int) f
    order by f.due_at, f.position limit $3::int))
 order by w.due_at, w.position`;

/** The effects of a destination that wait for a time, the next one first. `after`: the position of the last one of the page before. */
export async function listScheduled(
  store: StoreCore,
  destination: string,
  { after = "", limit }: { readonly after?: string | undefined; readonly limit: number },
): Promise<readonly WaitingRow[]> {
  const values = [comparable(destinationQueue(destination)), isRowId(after) ? after : undefined, limit];
  return openErrors(store, await queryWithoutFullSort<WaitingRow>(store, scheduledSql, values));
}
