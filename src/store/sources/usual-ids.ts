import { onlyValue, query, type StoreCore } from "../connection.ts";

/** By primary key. */
const loadSql = "select usual_ids from inbox.source where consumer = $1::text and source = ''";

/** By primary key. */
const saveSql = "update inbox.source set usual_ids = $2::text where consumer = $1::text and source = ''";

/** What a process of the consumer last saved about the ids of its producers, as JSON. */
export const loadUsualIds = (store: StoreCore, consumer: string): Promise<string | undefined> =>
  onlyValue(query(store, loadSql, [consumer]));

export async function saveUsualIds(store: StoreCore, consumer: string, json: string): Promise<void> {
  await query(store, saveSql, [consumer, json]);
}
