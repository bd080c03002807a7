import { query, type StoreCore } from "../connection.ts";
import type { CleanupJob } from "../retention/delete-part.ts";

/** Both functions are in schema/steps/history.ts. */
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
