import { InboxError } from "../errors.ts";
import { onlyValue, queryCommitted, type StoreCore } from "./connection.ts";

/** Reads a table of the schema: it may have been renamed, or be on a server that is away while the one that answers is not. */
const pingSql = "select current_setting('transaction_read_only')::boolean from inbox.migration limit 1";

/** Resolves when the database answers, can be written, and has the right schema. Rejects with the reason if not. */
export async function ping(store: StoreCore): Promise<void> {
  // In a transaction, because a proxy may send a lone select to a standby.
  if (await onlyValue(queryCommitted(store, pingSql, [])))
    throw new InboxError("store-unavailable", "The server only reads: it is not the primary.");
}
