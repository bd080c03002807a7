import { hasCode, InboxError } from "../../errors.ts";
import type { UserTransaction } from "../drivers/user-transaction.ts";

/**
 * Checks that a transaction is open before anything is written in it. If the driver knows, it resolves with
 * `undefined`. Otherwise it resolves with the `transaction_timestamp()` of a first statement. The next
 * statement must see the same time, which only happens inside one transaction. Throws `not-a-transaction`.
 * `caller`: the function that needs the transaction.
 */
export async function openTransaction(tx: UserTransaction, caller: string): Promise<string | undefined> {
  const status = tx.status?.() ?? "unknown";
  if (status === "idle") throw notATransaction(caller, "The connection has no transaction open.");
  if (status === "failed") throw aborted(caller);
  if (status === "lost") throw notATransaction(caller, "The connection is lost.");
  if (status === "open") return undefined;
  try {
    const { rows } = await tx.query<{ now: string }>("select transaction_timestamp()::text as now");
    return rows[0]?.now ?? "";
  } catch (error) {
    // Some drivers hear of the abort only after they have passed on the error that caused it.
    if (hasCode(error, "25P02")) throw aborted(caller);
    throw error;
  }
}

export const aborted = (caller: string): InboxError =>
  notATransaction(caller, "The transaction is already aborted by an earlier error.");

export const notATransaction = (caller: string, why: string): InboxError =>
  new InboxError(
    "not-a-transaction",
    `${caller} needs an open transaction. ${why} Give it the client on which you ran BEGIN, not a pool.`,
  );
