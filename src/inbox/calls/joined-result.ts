import { hasCode, InboxError } from "../../errors.ts";
import { connectionOver } from "../../store/connection.ts";
import { userTransaction } from "../../store/drivers/user-transaction.ts";
import { joinedTransaction, type JoinedTransaction } from "../../store/transaction/joined-transaction.ts";
import { aborted } from "../../store/transaction/check-transaction.ts";
import { raiseSequences } from "../../store/raise-sequences.ts";
import type { Store } from "../../store/store.ts";
import { isDone, type Known } from "../claim/known.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Outcome, Processed } from "../../message/outcome.ts";

/** What happened to a message inside your transaction. `applied` is true once you commit. */
export interface JoinedResult<Result> {
  /** What became of the message. */
  readonly outcome: Extract<
    Outcome,
    "applied" | "duplicate" | "superseded" | "stored" | "conflict" | "rejected" | "late"
  >;
  /** What `work` returned, if it ran. With `keepResults`, also for a `duplicate`. */
  readonly result?: Result | undefined;
  /** Why it was not applied, if an error is the reason. */
  readonly error?: Error | undefined;
}

/** The stores whose sequences were checked. The caller may hold the pool's only connection, so that happens in its transaction. */
const checked = new WeakSet<Store>();

/**
 * Joins the caller's transaction. Throws `not-a-transaction` unless it is open and healthy. `caller`: the
 * function's name, for errors.
 */
export async function join(
  { store, name, settings }: LaneContext,
  tx: unknown,
  caller: string,
): Promise<JoinedTransaction> {
  const joined = joinedTransaction(store, name, {
    tx,
    caller,
    claimLockTimeoutMs: settings.transaction.claimLockTimeoutMs,
  });
  await joined.prove();
  if (!checked.has(store)) {
    const own = userTransaction(tx, caller);
    await raiseSequences(connectionOver(store, (text, values) => own.query(text, values))).catch(
      (error: unknown) => {
        throw hasCode(error, "25P02") ? aborted(caller) : error;
      },
    );
    await store.admission?.joined((text, values) => own.query(text, values));
    checked.add(store);
  }
  return joined;
}

/** Rejects with `busy` if the claim waited too long for another transaction. */
export async function orBusy<T>(claim: Promise<T>): Promise<T> {
  try {
    return await claim;
  } catch (error) {
    if (!hasCode(error, "55P03")) throw error;
    const text = "Another transaction holds the claim of this message. Roll back and try again.";
    throw new InboxError("busy", text, { cause: error });
  }
}

/** The outcome of a message that was applied or stored before. */
export function knownResult<Result>({ as, result }: Omit<Known, "item">): JoinedResult<Result> {
  if (as === "stored" || isDone(as))
    return result === undefined ? { outcome: as } : { outcome: as, result: result as Result };
  throw new InboxError("busy", "The claim of this message was just taken back. Roll back and try again.");
}

/**
 * The outcome of a message that went to quarantine. Throws if it could not be stored there, so that the
 * message is not acknowledged.
 */
export function quarantinedResult(processed: Processed | undefined): JoinedResult<never> {
  if (processed?.settle === "ack")
    return { outcome: processed.outcome as JoinedResult<never>["outcome"], error: processed.error };
  const cause = processed?.error;
  if (hasCode(cause, "55P03")) throw new InboxError("busy", idIsHeld, { cause });
  throw cause ?? new InboxError("store-unavailable", "The message could not be stored in quarantine.");
}

const idIsHeld =
  "The message belongs in quarantine, but an open transaction holds another message with its id, perhaps this one. Roll back, " +
  "and give each of them a transaction of its own.";
