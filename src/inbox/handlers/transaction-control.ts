import { sqlOutline, sqlStatements } from "../../orm/sql-outline.ts";
import { byText } from "../../util/by-text.ts";

/** Matches statements that begin or end a transaction, which only the inbox may do. Handlers may use savepoints. */
const control =
  /^\s*(?:begin|start\s+transaction|commit|end|abort|rollback(?!\s+(?:(?:work|transaction)\s+)?to\b)|prepare\s+transaction)\b/i;

/** The error for such a statement. */
export const endsTransaction: string =
  "A handler must not end its transaction: the inbox commits claim and work together.";

/** Matches texts whose first words are not enough: they contain comments, or more than one statement. */
const needsReading = /^\s*[-/]|;(?!\s*$)|\/\*|--/;

/**
 * Whether a text contains a statement that begins or ends a transaction, even behind a comment or among
 * several. It expects `standard_conforming_strings` to be on, which is the default. The `end` of a function
 * body written as `begin atomic … end` counts as such a statement.
 */
export function controlsTransaction(text: string): boolean {
  // Nearly all texts are one statement without comments, and need no closer look.
  if (!needsReading.test(text)) return control.test(text);
  return sqlOutline(text)
    .split(";")
    .some((statement) => control.test(statement));
}

/** One command for savepoints. */
export interface SavepointCommand {
  readonly command: "savepoint" | "release" | "rollback";
  /** As the server compares it. */
  readonly name: string;
}

/** The commands for savepoints in a text, in order. */
export type SavepointUse = readonly SavepointCommand[];

const mayUseSavepoint = /savepoint|release|rollback/i;
const usesSavepoint = /^\s*(savepoint|release|rollback)\b/i;
const nameParts = /"(?:[^"]|"")*"|[^\s"]+/g;

/** What a text that does not control the transaction does with savepoints. `undefined`: nothing. */
function savepointUse(text: string): SavepointUse | undefined {
  if (!mayUseSavepoint.test(text)) return undefined;
  const use: SavepointCommand[] = [];
  for (const statement of sqlStatements(text)) {
    const command = usesSavepoint.exec(statement)?.[1]?.toLowerCase() as
      SavepointCommand["command"] | undefined;
    if (command === undefined) continue;
    const last = statement.match(nameParts)!.at(-1)!;
    use.push({
      command,
      name: last.startsWith('"') ? last.slice(1, -1) : last.replace(/[A-Z]+/g, (part) => part.toLowerCase()),
    });
  }
  return use.length === 0 ? undefined : use;
}

/** What a text does with the transaction that it runs in. */
export interface Control {
  readonly ends: boolean;
  readonly savepoints: SavepointUse | undefined;
}

/** Reads a handler's statement. */
export const controlIn: (text: string) => Control = byText((text) => ({
  ends: controlsTransaction(text),
  savepoints: savepointUse(text),
}));
