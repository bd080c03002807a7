import { hasCode, InboxError } from "../../errors.ts";
import type { UserTransaction } from "../drivers/user-transaction.ts";

/** The proof that the functions of the outbox expect. */
const startAsText = "transaction_timestamp()::text";
/** A proof that still holds after the caller's work has changed the time zone. */
export const startInSeconds = "extract(epoch from transaction_timestamp())::text";

/**
 * Checks that a transaction is open, and resolves with its proof: its `transaction_timestamp()`. Each statement that writes must see the
 * same time, which only happens inside one transaction. What the driver says is not enough, because another branch of the caller may have
 * queued a ROLLBACK. Throws `not-a-transaction`. `caller`: the function that needs the transaction.
 */
export async function openTransaction(
  tx: UserTransaction,
  caller: string,
  proof = startAsText,
): Promise<string> {
  const status = tx.status?.() ?? "unknown";
  if (status === "idle") throw notATransaction(caller, "The connection has no transaction open.");
  if (status === "failed") throw aborted(caller);
  if (status === "lost") throw notATransaction(caller, "The connection is lost.");
  try {
    const { rows } = await tx.query<{ now: string }>(`select ${proof} as now`);
    return rows[0]?.now ?? "";
  } catch (error) {
    // Some drivers hear of the abort only after they have passed on the error that caused it.
    if (hasCode(error, "25P02")) throw aborted(caller);
    throw error;
  }
}

export const twoTransactions = (caller: string): InboxError =>
  notATransaction(caller, "Two statements ran in two transactions.");

export const aborted = (caller: string): InboxError =>
  notATransaction(caller, "The transaction is already aborted by an earlier error.");

export const notATransaction = (caller: string, why: string): InboxError =>
  new InboxError(
    "not-a-transaction",
    `${caller} needs an open transaction. ${why} Give it the client on which you ran BEGIN, not a pool.`,
  );
