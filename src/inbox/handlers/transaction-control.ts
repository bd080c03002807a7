import { sqlOutline } from "../../orm/sql-outline.ts";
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

/** How often a text uses each command for savepoints. */
export interface SavepointUse {
  readonly savepoint: number;
  readonly release: number;
  readonly rollback: number;
}

const usesSavepoint = /^\s*(savepoint|release|rollback)\b/i;

/** What a text that does not control the transaction does with savepoints. `undefined`: nothing. */
function savepointUse(text: string): SavepointUse | undefined {
  const statements = needsReading.test(text) ? sqlOutline(text).split(";") : [text];
  let use: SavepointUse | undefined;
  for (const statement of statements) {
    const word = usesSavepoint.exec(statement)?.[1]?.toLowerCase() as keyof SavepointUse | undefined;
    if (word === undefined) continue;
    use ??= { savepoint: 0, release: 0, rollback: 0 };
    use = { ...use, [word]: use[word] + 1 };
  }
  return use;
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
