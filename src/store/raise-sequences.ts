import { hasCode, InboxError } from "../errors.ts";
import type { Connection } from "./connection.ts";

const raiseSql = "select inbox.raise_sequences()::text";

/**
 * Raises the sequences that logical replication has left behind. Call it before the first claim on a server. Rejects with
 * `rights-missing` if one is behind and this role may not raise it.
 */
export async function raiseSequences(connection: Connection): Promise<void> {
  try {
    await connection.rows(raiseSql);
  } catch (error) {
    if (!hasCode(error, "55000")) throw error;
    throw new InboxError("rights-missing", (error as Error).message, { cause: error });
  }
}
