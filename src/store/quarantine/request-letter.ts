import type { Connection } from "../connection.ts";
import type { NewEffect } from "../effects/effect.ts";
import { sendStatement } from "../effects/send.ts";
import type { Sealer } from "../sealer.ts";

/** An effect that tells of a new entry in quarantine. */
export interface DeadLetter {
  effectOf(entry: string): NewEffect;
  /** Whether an error, such as a lock timeout, ends by itself. The whole transaction then fails, and is tried again later. */
  isPassing(error: unknown): boolean;
  /** Called after any other error. The entry is made without its letter. */
  onLost(entry: string, error: unknown): void;
}

/** Requests a letter in the transaction that makes its entry. `sealer` must have its key already. */
export async function requestLetter(
  connection: Connection,
  sealer: Sealer,
  { letter, entry }: { readonly letter: DeadLetter; readonly entry: string },
): Promise<void> {
  await connection.rows("savepoint letter");
  try {
    const store = { schema: connection.schema, sealer };
    const { text, values } = await sendStatement(store, undefined, [letter.effectOf(entry)], false);
    await connection.rows(text, values);
  } catch (error) {
    if (letter.isPassing(error)) throw error;
    await connection.rows("rollback to savepoint letter");
    letter.onLost(entry, error);
  }
}
