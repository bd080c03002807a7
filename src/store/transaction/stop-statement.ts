import { ignore } from "../../errors.ts";
import { within } from "../../util/within.ts";

/** A transaction that has not ended this long after its timeout, or after a cancel, is held up by a statement. */
const patienceMs = 500;

/** The ways to stop the statement of one transaction. */
export interface Stoppable {
  /** Resolves when the transaction has ended. */
  readonly ended: Promise<unknown>;
  /** Resolves with false if the statement is the commit. Missing if a cancel could hit another client, as behind a pooler. */
  readonly cancel?: (() => Promise<boolean>) | undefined;
  /** Closes the connection, and then ends the session: the server does not notice a closed connection while a statement runs. */
  close(): Promise<unknown>;
}

/** Frees the locks of a transaction whose time is up. Never rejects. */
export async function stopStatement({ ended, cancel, close }: Stoppable): Promise<void> {
  if (await within(ended, patienceMs)) return;
  if (cancel !== undefined) {
    const isCommit = (await cancel().catch(ignore)) === false;
    if (isCommit || (await within(ended, patienceMs))) return;
  }
  await close().catch(ignore);
}
