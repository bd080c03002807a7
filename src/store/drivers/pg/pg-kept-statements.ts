import { sqlStrings } from "../../../orm/sql-outline.ts";
import type { PendingStatement } from "../pending.ts";
import type { PgField } from "./pg-client.ts";
import type { WireValue } from "./pg-messages.ts";

/** What the server has said about a statement. */
export interface Description {
  fields: readonly PgField[];
  /** The ids of the parameters' types. */
  parameters: readonly number[] | undefined;
}

/** How to send a statement. */
export interface StatementUse {
  /** Its name on the server; empty for the unnamed statement. */
  readonly name: string;
  /** The name under which the server must parse and describe the text first. `undefined`: it need not. */
  readonly parseAs: string | undefined;
  readonly description: Description;
}

interface Kept extends StatementUse {
  /** Whether the server has answered the group in which it was parsed. */
  confirmed: boolean;
  /** The transaction in which its parameters were last compared. */
  checkedIn: number;
  /** When that was, by `performance.now()`. */
  checkedAt: number;
  /** Whether a parameter appears twice. The type that it has from one place then also applies in the other. */
  readonly repeats: boolean;
}

const maxSeen = 256;
const longestKept = 20_000;
const checkAnywayMs = 1_000;
const pauseMs = 10_000;

/** What the connections of one driver share. */
export interface Preparing {
  /** The start of each statement's name. */
  readonly prefix: string;
  /** Until when the statements of handlers are not prepared, by `performance.now()`. 0: they are. */
  pausedUntil: number;
}

/** A statement that is parsed for one use. */
export const unnamed = (): StatementUse => ({
  name: "",
  parseAs: "",
  description: { fields: [], parameters: undefined },
});

/**
 * Remembers the unnamed statement, which is the text that was parsed last, and up to `most` statements that stay prepared as
 * long as their connection lives. A text gets a name when it is sent for the second time.
 *
 * After a migration, PostgreSQL plans a prepared statement again, but keeps the types of its parameters: an amount would still pass
 * through `real`. So a handler's text is also parsed once in each transaction, without being planned, and the types are compared. Parsing
 * locks the tables, so the result holds until the transaction ends. The inbox's own statements name their types.
 *
 * Parsing costs a sixth of a message's time. So it is done only once a second while all values pass through their types unchanged.
 * PostgreSQL then converts them to the new type of a column, or refuses the statement (`mayBeOutOfDate`).
 */
export class KeptStatements {
  readonly #preparing: Preparing;
  readonly #most: number;
  readonly #kept = new Map<string, Kept>();
  /** Texts that were sent once, and whether they may be kept. */
  readonly #seen = new Map<string, boolean>();
  #last: { readonly text: string; readonly again: StatementUse } | undefined;
  #toClose: string[] = [];
  #made = 0;
  #transaction = 0;

  constructor(preparing: Preparing, most: number) {
    this.#preparing = preparing;
    this.#most = most;
  }

  use({ text, format }: PendingStatement, values: readonly WireValue[]): StatementUse {
    const mayKeep =
      this.#most > 0 && (format === undefined || (format.prepare === true && !this.#isPaused()));
    const known = mayKeep ? this.#kept.get(text) : undefined;
    if (known?.confirmed === true) {
      if (format === undefined || values.length === 0 || known.checkedIn === this.#transaction) return known;
      const now = performance.now();
      const types = known.description.parameters;
      if (
        !known.repeats &&
        now - known.checkedAt < checkAnywayMs &&
        values.every((value, i) => passesUnchanged(value, types?.[i]))
      )
        return known;
      known.checkedAt = now;
      known.checkedIn = this.#transaction;
      this.#last = undefined;
      return { name: known.name, parseAs: "", description: known.description };
    }
    const use = unnamed();
    if (mayKeep && known === undefined && this.#seen.get(text) === true && this.#kept.size < this.#most) {
      const name = `${this.#preparing.prefix}_${this.#made++}`;
      this.#kept.set(text, {
        ...use,
        name,
        parseAs: undefined,
        confirmed: false,
        checkedAt: performance.now(),
        repeats: (text.match(/\$\d/g)?.length ?? 0) > values.length,
        checkedIn: this.#transaction,
      });
      return { ...use, name, parseAs: name };
    }
    if (this.#last?.text === text) return this.#last.again;
    if (mayKeep && text.length <= longestKept && !this.#seen.has(text)) {
      if (this.#seen.size >= maxSeen) this.#seen.clear();
      this.#seen.set(text, format === undefined || !sqlStrings(text).some((one) => mayBeTime.test(one)));
    }
    this.#last = { text, again: { ...use, parseAs: undefined } };
    return use;
  }

  /** Called for each statement of a group that was answered. `failed`: the group ended with an error. */
  answered(text: string, { name, parseAs }: StatementUse, failed: boolean): void {
    const kept = name !== "" && parseAs === name ? this.#kept.get(text) : undefined;
    if (kept?.name !== name) return;
    kept.confirmed = !failed;
    if (!failed) return;
    this.#kept.delete(text);
    this.#toClose.push(name);
  }

  /** The unnamed statement may be gone. */
  forgetUnnamed(): void {
    this.#last = undefined;
  }

  /** The locks of the transaction may be gone. */
  endTransaction(): void {
    this.#last = undefined;
    this.#transaction++;
  }

  /** After this statement, the names in other statements may mean other tables. */
  pathChangedBy(text: string): void {
    if (this.#last?.text !== text) this.#last = undefined;
    this.#transaction++;
  }

  /**
   * A statement was out of date, so the others may be, too. The next attempt prepares nothing, on any connection: a handler that sends
   * one text to two schemas with different types would fail each time.
   */
  wasOutOfDate(): void {
    this.#preparing.pausedUntil = performance.now() + pauseMs;
    this.forgetAll();
  }

  #isPaused(): boolean {
    const preparing = this.#preparing;
    if (preparing.pausedUntil > 0 && performance.now() > preparing.pausedUntil) preparing.pausedUntil = 0;
    return preparing.pausedUntil > 0;
  }

  /** The server may no longer have the statements. */
  forgetAll(): void {
    for (const { name } of this.#kept.values()) this.#toClose.push(name);
    this.#kept.clear();
  }

  /** Names that the server may still hold and that will not be used again. */
  toClose(): readonly string[] {
    return this.#toClose.splice(0);
  }
}

/**
 * PostgreSQL converts a string in a statement when it parses it. A prepared 'today' would stay that day, and a prepared '2027-01-01' would
 * ignore the time zone of later transactions.
 */
const mayBeTime = /\b(?:now|today|tomorrow|yesterday|allballs)\b|\d\D+\d|\d{4}/i;

/** By the ids of boolean, bigint, smallint, integer and uuid: values that the type holds, written as it prints them. */
const unchanged: Readonly<Record<number, RegExp>> = {
  16: /^(?:true|false)$/,
  20: /^(?:0|-?[1-9]\d{0,17})$/,
  21: /^(?:0|-?[1-9]\d{0,3})$/,
  23: /^(?:0|-?[1-9]\d{0,8})$/,
  2950: /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/,
};

const passesUnchanged = (value: WireValue, type = 0): boolean =>
  typeof value === "string" && unchanged[type]?.test(value) === true;

/** Whether a statement that was not parsed again has failed because types do not fit. Its parameters may have old ones. */
export const mayBeOutOfDate = ({ name, parseAs }: StatementUse, error: unknown): boolean =>
  name !== "" &&
  parseAs === undefined &&
  /^42(?:804|846|883|725)$/.test(String((error as { code?: unknown }).code));

/** The error of a prepared statement whose parameters have other types by now. It has the server's code for a statement that is gone. */
export const outOfDate = (): Error =>
  Object.assign(new Error("A table has changed under a prepared statement. The transaction runs again."), {
    code: "26000",
  });

/**
 * Whether the server no longer has a prepared statement, for example after DISCARD ALL, or a table has changed under it. The transaction
 * must be rolled back, and the next attempt parses the text again.
 */
export function isOutOfDate(error: unknown): boolean {
  const { code, routine } = (error ?? {}) as { code?: unknown; routine?: unknown };
  return code === "26000" || (code === "0A000" && routine === "RevalidateCachedQuery");
}
