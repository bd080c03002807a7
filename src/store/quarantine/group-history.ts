import { queryByIndex, type StoreCore } from "../connection.ts";
import { queueOf } from "../queue/queue-name.ts";
import type { QuarantineGroup } from "./list-quarantine.ts";

/** By quarantine_group: the newest 5,000 entries. */
const historySql = `
select floor(extract(epoch from statement_timestamp() - q.last_failed_at) * 1000 / $4::float8)::int as "stepsAgo", count(*)::int as count
  from (select q.last_failed_at from inbox.quarantine q
         where q.status = 'open' and q.queue = $1::text and q.code = $2::text and q.error_group = $3::text
         order by q.id desc limit 5000) q
 group by 1`;

/** How many open entries of a group failed in each of the last steps, the oldest first. */
export async function groupHistory(
  store: StoreCore,
  group: QuarantineGroup,
  { steps, stepMs }: { readonly steps: number; readonly stepMs: number },
): Promise<readonly number[]> {
  const values = [queueOf(group), group.code, group.group, stepMs];
  const rows = await queryByIndex<{ stepsAgo: number; count: number }>(store, historySql, values);
  return Array.from(
    { length: steps },
    (_, at) => rows.find(({ stepsAgo }) => stepsAgo === steps - 1 - at)?.count ?? 0,
  );
}
