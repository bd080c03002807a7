import { query, type StoreCore } from "../connection.ts";

/** By primary keys. */
const sourceSql = `
select w.source from inbox.quarantine q join inbox.waiting w on w.position = q.position
 where q.id = $1::text::bigint`;

/** The source under which an entry's message is stored. `undefined` if the message is gone. */
export const entrySource = async (store: StoreCore, id: string): Promise<string | undefined> =>
  (await query<{ readonly source: string }>(store, sourceSql, [id]))[0]?.source;
