import { onlyValue, query, type StoreCore } from "../connection.ts";

/** No index orders ids by time or by their text. The console reads so many without asking. */
export const mostIdsRead = 200_000;

/** Whether the ledger or the history has more than so many rows. It counts up to that number, unless the last vacuum has found more. */
export async function hasMoreRows(
  store: StoreCore,
  table: "ledger" | "inbox_history",
  rows = mostIdsRead,
): Promise<boolean> {
  const tables = table === "ledger" ? "inbox.message, inbox.message_closed" : "inbox.inbox_history";
  const estimateSql = `select sum(c.reltuples) > $1::int from pg_class c where c.oid = any (string_to_array('${tables}', ', ')::regclass[])`;
  if (await onlyValue(query(store, estimateSql, [rows]))) return true;
  return onlyValue(query(store, `select exists (select from inbox.${table} offset $1::int)`, [rows]));
}
