import { hasCode, InboxError } from "../../errors.ts";

/** A column that takes the lock of one key if it is free. It is null without a key. */
export const keyColumn = (parameter: string): string =>
  `pg_try_advisory_xact_lock(hashtextextended(${parameter}::text, 0))::text as locked`;

/** The same for a list of keys. */
export const keysColumn = (parameter: string): string =>
  `(select bool_and(pg_try_advisory_xact_lock(hashtextextended(k, 0)))::text from unnest(${parameter}::text::text[]) k) as locked`;

/** Reads the answer to a statement with one of these columns. */
export const lockedIn = (rows: readonly unknown[]): boolean =>
  (rows[0] as { readonly locked?: unknown } | undefined)?.locked === "true";

/** Waits for the locks of a list of keys, and tells the isolation level, which may be the session's default. */
export const lockKeysSql = `
select (count(pg_advisory_xact_lock(hashtextextended(k, 0))) > 0)::text as locked,
       current_setting('transaction_isolation') as isolation
  from unnest($1::text::text[]) k`;

/** Whether that wait has ended by a lock timeout, a statement timeout or a deadlock. */
export const gaveUp = (error: unknown): boolean =>
  ["55P03", "57014", "40P01"].some((code) => hasCode(error, code));

/** A message has waited too long for another handler with its key. */
export class KeyHeld extends InboxError {
  constructor(cause?: unknown) {
    super("busy", "A handler for another message with this key is still running.", { cause });
  }
}
