// The errors for a handler whose nested transactions cannot commit as they have reported.
import { InboxError } from "../../errors.ts";
import { placeOf } from "../../observe/place-of.ts";
import type { Task } from "../../orm/handler-task.ts";

/** A rollback has undone another task's write. */
export const lostError = (): InboxError =>
  new InboxError(
    "handler-failed",
    "A nested transaction rolled back, and undid a write that another task of the handler had made meanwhile. So nothing is committed. " +
      "Await the transaction before or after the other writes, and not beside them. While a transaction without a callback is open, write only through its object.",
  );

/** A commit has resolved although it failed. `cause`: the SQL error that came before it. */
export const uncommittedError = ({ commitCall }: Task, cause: unknown): InboxError =>
  new InboxError(
    "swallowed-error",
    `A nested transaction could not commit at ${placeOf(commitCall) ?? "an unknown place"}, because an SQL error had aborted it. So nothing is committed. ` +
      "Avoid that error, for example with onConflict, or give its statement a nested transaction of its own.",
    { cause },
  );

/** A nested transaction has lost its savepoint to another, or could not roll back. */
export const crossedError = (): InboxError =>
  new InboxError(
    "swallowed-error",
    "A nested transaction could not end by itself, because it overlapped with another one or outlived its handler. So nothing is committed. " +
      "Await each nested transaction, one after another.",
  );

/** A nested transaction is still open at the handler's end. */
export const leftNested = (): InboxError =>
  new InboxError(
    "invalid-handler",
    "The handler ended inside a nested transaction. Await each nested transaction, and commit or roll back one that you start by hand.",
  );

/** A warning. See `isBeside` in handler-writes.ts. */
export const droppedByHand: string =
  "A transaction without a callback rolled back. The effects and afterCommit functions that were requested meanwhile are dropped, " +
  "even if another branch of the handler requested them. Give the transaction a callback, so that the inbox can tell.";
