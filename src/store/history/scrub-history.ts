import { notKept } from "../../message/credential-headers.ts";
import { query, type StoreCore } from "../connection.ts";
import { pagesIn, pagesOf, type CleanupJob } from "../retention/delete-part.ts";

/** A scan of a small table, and `inbox_history_time`. */
const dueSql = `
select d.consumer, d.source, d.secret_headers as pattern,
       coalesce((select ${pagesIn("h")} from inbox.inbox_history h where h.consumer = d.consumer
                  order by h.source, h.handled_at limit 1), 1) as pages
  from inbox.declared_route d where d.secret_headers is distinct from d.scrubbed_headers`;

/** By a scan of some pages. It writes only rows that have a credential. */
const scrubSql = String.raw`
update inbox.inbox_history h set headers = regexp_replace(h.headers, $3::text, '\1"${notKept}"', 'gi')
 where h.ctid >= $4::text::tid and h.ctid < $5::text::tid and h.consumer || '' = $1::text and h.source || '' = $2::text
   and h.headers <> regexp_replace(h.headers, $3::text, '\1"${notKept}"', 'gi')`;

/** By primary key. */
const doneSql =
  "update inbox.declared_route set scrubbed_headers = $3::text where consumer = $1::text and source = $2::text";

/** Takes secret headers out of the effects that entered a history before its consumer declared them. Reads each history once. */
export async function scrubHistory(store: StoreCore): Promise<readonly CleanupJob[]> {
  const due = await query<Record<"consumer" | "source" | "pattern", string> & { pages: number }>(
    store,
    dueSql,
  );
  return due.map(({ consumer, source, pattern, pages }) => {
    let reached = 0;
    return {
      ranges: [{ from: 0, to: pages }],
      async delete(connection, part) {
        await connection.rows(scrubSql, [consumer, source, pattern, ...pagesOf(part)]);
        // A part that stays locked is skipped, and then the next run begins again.
        if (part.from <= reached) reached = part.to;
        if (reached >= pages) await connection.rows(doneSql, [consumer, source, pattern]);
        return 0;
      },
    };
  });
}
