import { randomBytes } from "node:crypto";
import { mayKeepPlan } from "../kept-plans.ts";
import type { PgField } from "./pg-client.ts";
import type { Entry } from "./pg-groups.ts";

/** How to send a statement. */
export interface StatementUse {
  /** Its name on the server; empty for the unnamed statement. */
  readonly name: string;
  /** Whether the server must parse the text first. */
  readonly parses: boolean;
  /** Whether the server must describe the rows. */
  readonly describes: boolean;
  readonly description: { fields: readonly PgField[] };
}

interface Kept extends StatementUse {
  /** The group in which it is parsed, until the server has answered that. Later groups cannot rely on it before. */
  pendingIn: object | undefined;
}

/** Further statements are parsed each time. */
const maxKept = 64;
const maxSeen = 256;
const longestKept = 20_000;

/** A statement that is parsed for one use. */
export const unnamed = (): StatementUse => ({
  name: "",
  parses: true,
  describes: true,
  description: { fields: [] },
});

/** Texts that get a name when they come for the second time. */
class Names {
  readonly #kept = new Map<string, Kept>();
  readonly #seen = new Set<string>();
  readonly #toClose: string[];
  readonly #prefix = `inbox_${randomBytes(4).toString("hex")}`;
  #made = 0;

  constructor(toClose: string[]) {
    this.#toClose = toClose;
  }

  /** The prepared statement for a text, if this group can use it. */
  find(text: string, group: object): StatementUse | undefined {
    const kept = this.#kept.get(text);
    return (kept?.pendingIn ?? group) === group ? kept : undefined;
  }

  /** Notes a text. Returns how to prepare it, if that is due. */
  add(text: string, group: object): StatementUse | undefined {
    if (text.length > longestKept || this.#kept.size >= maxKept || this.#kept.has(text)) return undefined;
    if (!this.#seen.has(text)) {
      if (this.#seen.size >= maxSeen) this.#seen.clear();
      this.#seen.add(text);
      return undefined;
    }
    const use = { ...unnamed(), name: `${this.#prefix}_${this.#made++}` };
    this.#kept.set(text, { ...use, parses: false, describes: false, pendingIn: group });
    return use;
  }

  answered(text: string, name: string, failed: boolean): void {
    const kept = this.#kept.get(text);
    if (kept?.name !== name) return;
    kept.pendingIn = undefined;
    if (!failed) return;
    this.#kept.delete(text);
    this.#toClose.push(name);
  }

  clear(): void {
    if (this.#seen.size === 0) return;
    for (const { name } of this.#kept.values()) this.#toClose.push(name);
    this.#kept.clear();
    this.#seen.clear();
  }
}

/**
 * Decides which statements of a connection need no Parse:
 *
 * - The inbox's own stay prepared as long as the connection lives, if `mayKeepPlan` allows it. They name the types of their parameters.
 * - One that the application names is prepared as pg would do it.
 * - In a shared transaction, a handler's text is bound again until the transaction ends. Its locks keep migrations out until then.
 *
 * All others are parsed and planned each time.
 */
export class KeptStatements {
  readonly #toClose: string[] = [];
  readonly #own = new Names(this.#toClose);
  readonly #ofTransaction = new Names(this.#toClose);
  /** pg's own record of texts by their names. The application may use the same names on this client. */
  readonly #named: Record<string, string | undefined>;
  readonly #described = new Map<string, StatementUse>();
  /** The unnamed statement, if it may be bound again. */
  #last: { readonly text: string; readonly again: StatementUse } | undefined;

  constructor(named: Record<string, string | undefined>) {
    this.#named = named;
  }

  /** `mayName`: false if the server must keep nothing under a name. */
  use({ statement: { text, format }, wording }: Entry, group: object, mayName: boolean): StatementUse {
    const named = mayName && format?.name !== undefined ? this.#useNamed(format.name, text) : undefined;
    if (named !== undefined) return named;
    if (format !== undefined && (format.shared !== true || wording.needsValuesToPlan)) {
      this.#last = undefined;
      return unnamed();
    }
    const names = !mayName ? undefined : format === undefined ? this.#own : this.#ofTransaction;
    const kept = names?.find(text, group);
    if (kept !== undefined) return kept;
    if (format === undefined && !mayKeepPlan(text)) {
      this.#last = undefined;
      return unnamed();
    }
    if (this.#last?.text === text) return this.#last.again;
    const first = names?.add(text, group);
    if (first !== undefined) return first;
    const use = unnamed();
    this.#last = { text, again: { ...use, parses: false, describes: false } };
    return use;
  }

  /** `undefined` if the name stands for another text. */
  #useNamed(name: string, text: string): StatementUse | undefined {
    const known = this.#named[name];
    if (known === text) return this.#described.get(name) ?? { ...unnamed(), name, parses: false };
    if (known !== undefined) return undefined;
    this.#named[name] = text;
    this.#described.delete(name);
    return { ...unnamed(), name };
  }

  /** Called for each statement of a group that was answered. `failed`: the group ended with an error. */
  answered({ statement: { text, format }, use, parsed }: Entry, failed: boolean): void {
    const { name, parses, describes } = use!;
    if (name === "" || !describes) return;
    if (name !== format?.name)
      (format === undefined ? this.#own : this.#ofTransaction).answered(text, name, failed);
    else if (parses && !parsed) delete this.#named[name];
    else if (!failed) this.#described.set(name, { ...use!, parses: false, describes: false });
  }

  /** The unnamed statement may be gone. */
  forgetUnnamed(): void {
    this.#last = undefined;
  }

  /** The locks of the transaction may be gone. */
  endTransaction(): void {
    this.#last = undefined;
    this.#ofTransaction.clear();
  }

  /** After this statement, other texts may mean other tables or times. */
  settingsChangedBy(text: string): void {
    if (this.#last?.text !== text) this.#last = undefined;
    this.#ofTransaction.clear();
  }

  /** The server may no longer have the statements that the inbox has named. */
  forgetAll(): void {
    this.#own.clear();
    this.#ofTransaction.clear();
  }

  /** Names that the server may still hold and that will not be used again. */
  toClose(): readonly string[] {
    return this.#toClose.splice(0);
  }
}
