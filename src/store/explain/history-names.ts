import { onlyValue, query, type StoreCore } from "../connection.ts";
import { mostFound, nameValues, type IdentityFilter, type TraceName } from "./find-traces.ts";
import { queueColumns } from "../queue/queue-name.ts";
import { hasProducer, hasValue } from "../decoded-values.ts";

/** A scan: an id alone is not a key, and every message would have to write another index. */
const namesSql = `
select distinct ${queueColumns("h.consumer")}, h.tenant, h.producer, h.message_id as id
  from inbox.inbox_history h
 where ${hasValue("h.message_id", "$1", "h.consumer")} and ($2::text is null or h.consumer = $2::text)
   and ($3::text is null or h.tenant = $3::text) and ${hasProducer("h.producer", "$4", "h.consumer")}
 order by 1, 2, 3, 4
 limit ${mostFound}`;

/** The names of the messages and effects in the history that have this id, at most 50. */
export const historyNames = (
  store: StoreCore,
  id: string,
  filter: IdentityFilter,
): Promise<readonly TraceName[]> => query(store, namesSql, nameValues(store, id, filter));

/** A scan that ends after so many rows. */
const largerSql = "select exists (select from inbox.inbox_history offset $1::int) as larger";

/** Whether the history holds more than so many rows. */
export const hasMoreHistory = (store: StoreCore, rows: number): Promise<boolean> =>
  onlyValue(query(store, largerSql, [rows]));
