import { byText } from "../../../util/by-text.ts";
import type { QueryResult } from "../../statement.ts";
import { noJitSql } from "../driver.ts";
import { isBegin, type PendingStatement } from "../pending.ts";
import type { StatementUse } from "./pg-kept-statements.ts";
import type { WireValue } from "./pg-messages.ts";

/** A statement of a group, and what was received for it. */
export interface Entry {
  readonly statement: PendingStatement;
  readonly wording: Wording;
  /** The values as pg sends them. */
  readonly wireValues: readonly WireValue[];
  /** How it was sent. */
  use: StatementUse | undefined;
  /** Whether the server has confirmed a Parse for it. */
  parsed: boolean;
  /** The results before the last, if its text has several statements. */
  earlier: QueryResult<unknown>[] | undefined;
  rows: unknown[];
  rowCount: number | null;
  command: string;
  /** Why the answer does not count: a value could not be parsed. */
  fault: unknown;
  complete: boolean;
}

/** Statements that end with one Sync. The server answers them with one ReadyForQuery. */
export interface Group {
  readonly entries: Entry[];
  /**
   * `inside`: it stays inside a transaction. `control`: it may begin or end one. `simple`: the same, as one text for the simple
   * protocol, which may contain several statements. `chain`: COMMIT, BEGIN, and the first statements of the next transaction.
   */
  readonly kind: "inside" | "control" | "simple" | "chain";
  /** The index of the statement that is answered next. */
  at: number;
  error: unknown;
}

// Statements that cannot begin, end or leave a transaction. Only these share a Sync. With values, PostgreSQL
// refuses a second statement in the text. Without values, the text must not look as if it contained one.
const staysInside =
  /^(?:\/\*NO LOAD BALANCE\*\/)?\s*(?:insert|update|delete|select|with|merge|values|set|show)\b/i;
const several = /;\s*\S/;

// Any function may change a setting.
const mayChangeSettings = /^\s*set\b|^(?:\/\*NO LOAD BALANCE\*\/)?\s*select\b[^(]*\(|set_config/i;

/** What the text of a statement says about its place in a flight. */
export interface Wording {
  readonly begins: boolean;
  readonly staysInside: boolean;
  readonly several: boolean;
  /** Whether the same text may mean other tables or times after it. */
  readonly changesSettings: boolean;
  /**
   * Whether a parameter may be part of a conflict target, as in `on conflict (item) where open = $4 do`. After five runs PostgreSQL tries
   * a plan for all values, in which that matches no index.
   */
  readonly needsValuesToPlan: boolean;
}

/** Reads the text of a statement. */
export const wordingOf: (text: string) => Wording = byText((text) => ({
  begins: isBegin(text),
  staysInside: staysInside.test(text),
  several: several.test(text),
  changesSettings: mayChangeSettings.test(text),
  needsValuesToPlan: /\bdo\b/i.test(from(/\$\d/, from(/\bconflict\b/i, text))),
}));

function from(pattern: RegExp, text: string): string {
  const at = text.search(pattern);
  return at < 0 ? "" : text.slice(at);
}

/** Whether the statement is BEGIN. */
export const begins = (entry: Entry | undefined): boolean => entry?.wording.begins === true;

/** Whether the statement is COMMIT. */
export const commits = (entry: Entry | undefined): boolean => entry?.statement.text === "commit";

/** Whether the group begins a transaction. */
export const hasBegin = ({ kind, entries }: Group): boolean => kind === "chain" || begins(entries[0]);

/** Whether the statement is the application's, and not the inbox's own. */
export const isOfApplication = ({ statement }: Entry): boolean => statement.format !== undefined;

const canShareSync = ({ wording, wireValues }: Entry): boolean =>
  wording.staysInside && (wireValues.length > 0 || !wording.several);

/**
 * Splits the statements of a flight into groups. `status`: the letter of the connection's state when the first one runs, if that is certain.
 *
 * Statements share a Sync only inside a transaction. Outside, one Sync would turn the group into one implicit transaction, and an error would
 * undo statements that were already reported as done. The exception is `noJitSql`, which needs that transaction with the statement behind it.
 *
 * The group with a BEGIN is the last one, and leaves out the rest: if BEGIN fails, the server skips only what shares its Sync. So a whole
 * transaction has its COMMIT in that group, and takes one round trip.
 *
 * `isTraced`: each statement of the application is a group of its own, so that its span has its own duration and error.
 */
export function groupsOf(entries: Entry[], status: string | null, isTraced: boolean): Group[] {
  if (status === "T" && !isTraced) {
    if (allShareSync(entries, 0)) return [{ entries, kind: "inside", at: 0, error: undefined }];
    if (isChain(entries, 0)) return [{ entries, kind: "chain", at: 0, error: undefined }];
  }
  return mixedGroups(entries, status, isTraced);
}

function mixedGroups(entries: readonly Entry[], status: string | null, isTraced: boolean): Group[] {
  const groups: Group[] = [];
  const isApart = (entry: Entry): boolean => isTraced && isOfApplication(entry);
  const add = (kind: Group["kind"], own: Entry[]): Group => {
    const group = { entries: own, kind, at: 0, error: undefined };
    groups.push(group);
    return group;
  };
  let inTransaction = status === "T";
  let open: Group | undefined;
  for (const [i, entry] of entries.entries()) {
    const inside = canShareSync(entry);
    const last = groups.at(-1);
    if (inside && open !== undefined && !isApart(entry) && !isApart(open.entries[0]!))
      open.entries.push(entry);
    else if (inside && last?.kind === "control" && isOnlyNoJit(last)) last.entries.push(entry);
    else if (last !== undefined && hasBegin(last)) {
      if (commits(entry)) last.entries.push(entry);
      break;
    } else if (inside && inTransaction) open = add("inside", [entry]);
    // BEGIN makes the transaction of its Sync an explicit one, so the following statements may share it.
    else if (begins(entry)) open = add("control", [entry]);
    else if (inTransaction && isChain(entries, i) && entries.findLastIndex(isApart) < i) {
      add("chain", entries.slice(i));
      break;
    } else {
      const isSimple = entry.wireValues.length === 0 && !entry.statement.text.startsWith(noJitSql);
      add(isSimple ? "simple" : "control", [entry]);
      open = undefined;
      inTransaction = false;
    }
  }
  return groups;
}

const isOnlyNoJit = ({ entries }: Group): boolean =>
  entries.length === 1 && entries[0]!.statement.text.startsWith(noJitSql);

const isChain = (entries: readonly Entry[], at: number): boolean =>
  commits(entries[at]) && begins(entries[at + 1]) && allShareSync(entries, at + 2);

function allShareSync(entries: readonly Entry[], from: number): boolean {
  for (let i = from; i < entries.length; i++) if (!canShareSync(entries[i]!)) return false;
  return true;
}
