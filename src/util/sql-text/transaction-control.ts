import { byText } from "../by-text.ts";
import { sqlStatements, type Token } from "./lexer.ts";

/** One command for savepoints. */
export interface SavepointCommand {
  readonly command: "savepoint" | "release" | "rollback";
  /** As the server compares it. */
  readonly name: string;
}

/** The commands for savepoints in a text, in order. */
export type SavepointUse = readonly SavepointCommand[];

/** What a text does with the transaction that it runs in. */
export interface Control {
  /** Whether a statement begins or ends a transaction. The `end` of a function body written as `begin atomic … end` counts as one. */
  readonly ends: boolean;
  readonly savepoints: SavepointUse | undefined;
}

/** The error for a handler's text that `ends`. */
export const endsTransaction: string =
  "A handler must not end its transaction: the inbox commits claim and work together.";

/** Matches the first three words of a statement. */
const ending =
  /^(?:begin|start transaction|commit|end|abort|rollback(?! (?:(?:work|transaction) )?to\b)|prepare transaction)(?: |$)/;
const noControl: Control = { ends: false, savepoints: undefined };

/** Reads a handler's text, which may have comments and several statements. */
export const controlIn: (text: string) => Control = byText((text) => {
  // Nearly all texts are one such statement. Long ones are not remembered, so they must be quick to judge.
  if (/^\s*(?:select|insert|update|delete|with)\s/i.test(text) && !text.includes(";")) return noControl;
  const statements = sqlStatements(text);
  const savepoints = statements.flatMap(savepointCommand);
  return { ends: statements.some(ends), savepoints: savepoints.length === 0 ? undefined : savepoints };
});

const ends = (tokens: readonly Token[]): boolean =>
  ending.test([0, 1, 2].map((at) => tokens[at]?.key ?? "").join(" "));

function savepointCommand(tokens: readonly Token[]): SavepointCommand[] {
  const command = tokens[0]!.key;
  if (command !== "savepoint" && command !== "release" && command !== "rollback") return [];
  return [{ command, name: tokens.at(-1)!.name }];
}
