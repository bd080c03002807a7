import { hasCode, ignore } from "../../errors.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { unexpectedRows } from "../../store/statement.ts";
import type { LaneContext } from "../lane-context.ts";
import { Blame } from "../failure/blame.ts";
import type { Ran, SentStatement, Stage } from "../handlers/run-handlers.ts";
import { OutOfTurn } from "../handlers/turns.ts";

export interface Committing {
  /** The statement that marks the messages as done. */
  readonly finished: Promise<void> | undefined;
  /** Called when COMMIT is sent, unless a handler's statement before it may still take long. */
  readonly onSent: (() => void) | undefined;
}

/** Waits for the statements of a shared transaction. Throws if one has failed, or if a migration has come since their review. */
export async function checkShared(
  { sharing }: LaneContext,
  { tx, way: { plain } }: Pick<Stage, "tx" | "way">,
  { ran, statements }: Ran,
): Promise<void> {
  const holds = plain === undefined || ran.length < 2 ? undefined : tx.stillPlain(plain);
  holds?.catch(ignore);
  const blame = await firstFailed(statements);
  if (blame !== undefined) throw blame;
  if ((await holds) !== false) return;
  sharing.profileOf(ran[0]!.handler).outdated(plain);
  throw new OutOfTurn();
}

/**
 * Sends COMMIT right behind the statements, without waiting for their answers: if one of them failed, the
 * server rolls back and says so. It waits only if a statement expects a number of rows, or if the driver may
 * have refused one. Throws a `Blame` if nothing was committed, or if that is unknown.
 */
export async function commit(
  tx: LaneTransaction,
  statements: readonly SentStatement[],
  { finished, onSent }: Committing,
): Promise<void> {
  finished?.catch(ignore);
  const returned = statements.some(({ ofHandler }) => ofHandler);
  const waits =
    (returned && !tx.sendsAll()) || statements.some(({ statement }) => statement.expectRows !== undefined);
  if (waits) {
    const blame = await firstFailed(statements);
    if (blame !== undefined) throw blame;
  }
  try {
    const committed = tx.commit();
    if (waits || !returned) onSent?.();
    await committed;
  } catch (error) {
    const blame = await firstFailed(statements);
    // The statement that ran when the connection ended is the first one without an answer.
    if (hasCode(error, "commit-unknown")) throw new Blame(error, blame?.item);
    if (blame !== undefined) throw blame;
    // If `finished` failed, it says why the server refused the commit.
    await finished;
    throw error;
  }
}

/** Finds the first statement that failed, or that changed another number of rows than expected. */
export async function firstFailed(statements: readonly SentStatement[]): Promise<Blame | undefined> {
  for (const { statement, answer, atFault } of statements) {
    try {
      const failure = unexpectedRows(statement, await answer);
      if (failure !== undefined) return new Blame(failure, itemOf(atFault));
    } catch (error) {
      return new Blame(error, itemOf(atFault));
    }
  }
  return undefined;
}

const itemOf = (atFault: SentStatement["atFault"]) => (typeof atFault === "function" ? atFault() : atFault);
