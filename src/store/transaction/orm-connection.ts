import { causes, codeOf, hasCode, ignore, InboxError } from "../../errors.ts";
import { outsideHandlers } from "../../orm/handler-scope.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { connectionLost } from "../drivers/pending.ts";
import type { UserTransaction } from "../drivers/user-transaction.ts";
import type { QueryResult, RowFormat } from "../statement.ts";

export interface OrmConnection extends DriverConnection {
  /** Waits for all statements. */
  answered(): Promise<void>;
  /** Refuses the statements that wait their turn, and waits for the one that runs. Behind a ROLLBACK, each would commit by itself. */
  drain(): Promise<unknown>;
}

/** The ORM's transaction as a connection: one statement after another. */
export function connectionIn(tx: UserTransaction): OrmConnection {
  let over = false;
  const listeners: ((error: Error) => void)[] = [];
  let last: Promise<unknown> = Promise.resolve();
  let lost: InboxError | undefined;
  /** The error of a statement of which the server may know nothing, so that it would commit without it. */
  let doubtful: unknown;

  async function send<Row>(text: string, values: readonly unknown[] | undefined): Promise<QueryResult<Row>> {
    if (lost !== undefined) throw lost;
    if (over) throw new InboxError("transaction-sealed", "This transaction is over.");
    try {
      return { command: "", ...(await outsideHandlers(() => tx.query<Row>(text, values))) };
    } catch (error) {
      if (isFromServer(error)) throw error;
      doubtful ??= error;
      if (error instanceof TypeError || error instanceof RangeError) throw error;
      // The ORM may only have failed to convert a value. That is the message's fault, and must use up an attempt.
      if (await outsideHandlers(() => tx.query("select 1")).then(() => true, isAborted)) throw error;
      lost = connectionLost(error);
      for (const listener of listeners) listener(lost);
      throw lost;
    }
  }

  return {
    query<Row>(text: string, values?: readonly unknown[], format?: RowFormat) {
      const answer =
        (format?.rowMode ?? format?.types) === undefined
          ? last.then(() => send<Row>(text, values))
          : Promise.reject(
              new TypeError("The ORM opened this transaction, so use `db` for rowMode and types."),
            );
      last = Promise.allSettled([last, answer]);
      return answer;
    },
    async answered() {
      await last;
      if (doubtful !== undefined) throw lost ?? doubtful;
    },
    drain() {
      over = true;
      return last;
    },
    status: () => (lost === undefined ? "unknown" : "lost"),
    onLost(listener) {
      if (lost === undefined) listeners.push(listener);
      else listener(lost);
    },
    release: ignore,
    discard: ignore,
  };
}

const isAborted = (error: unknown): boolean => hasCode(error, "25P02");

/** Whether an error has an SQLSTATE. Prisma's own codes begin with P1 to P6. */
export function isFromServer(error: unknown): boolean {
  for (const link of causes(error)) if (/^(?=.*\d)(?!P[1-9])[0-9A-Z]{5}$/.test(codeOf(link))) return true;
  return false;
}
