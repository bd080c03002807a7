import { invalidOption } from "../../errors.ts";
import { showDuration } from "../../util/duration.ts";
import { noneIfForbidden, query, queryWithoutSort, type StoreCore } from "../connection.ts";
import type { CleanupJob } from "../retention/delete-part.ts";

const oldSql = `
select consumer, source, floor(extract(epoch from before) * 1000)::float8 as "beforeMs", messages::float8 from inbox.old_history()`;
const forgetSql =
  "select inbox.forget_history($1::text, $2::text, $3::text::timestamptz, $4::float8::int)::text";

/** The cleanup measures its parts in pages. */
const rowsInPage = 8;

interface OldRows {
  readonly consumer: string;
  readonly source: string;
  readonly beforeMs: number;
  readonly messages: number;
}

/** For each route, the rows of its history that are older than its window. They do not count as deleted ids. */
export const oldHistory = async (store: StoreCore): Promise<readonly CleanupJob[]> =>
  (await query<OldRows>(store, oldSql)).map(({ consumer, source, beforeMs, messages }) => ({
    ranges: [{ from: 0, to: Math.ceil(messages / rowsInPage) }],
    async delete(connection, { from, to }) {
      const before = new Date(beforeMs).toISOString();
      await connection.rows(forgetSql, [consumer, source, before, (to - from) * rowsInPage]);
      return 0;
    },
  }));

/** By the primary key of a small table, and `inbox_history_time`. */
const longerSql = `
select d.route, d.history_ms::float8 as "historyMs"
  from inbox.declared_route d
 cross join lateral (select from inbox.inbox_history h where h.consumer = d.consumer and h.source = d.source order by h.handled_at limit 1) h
 where d.consumer = $1::text and d.history_ms > $2::float8
 order by d.history_ms desc limit 1`;

/** Rejects with `invalid-option` if a route of the consumer keeps its history for longer than this window of ids. */
export async function refuseBelowHistory(
  store: StoreCore,
  consumer: string,
  windowMs: number,
): Promise<void> {
  // A role with rights on only some tables can set windows as before.
  const [longer] = await queryWithoutSort<{ readonly route: string; readonly historyMs: number }>(
    store,
    longerSql,
    [consumer, windowMs],
  ).catch(noneIfForbidden);
  if (longer === undefined) return;
  throw invalidOption(
    `The route ${longer.route} keeps its history for ${showDuration(longer.historyMs)}, so its ids must be kept as long. Shorten its option history first.`,
  );
}
