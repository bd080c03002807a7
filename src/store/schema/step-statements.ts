import { sqlStatements } from "../../util/sql-text/lexer.ts";
import type { Step } from "./release.ts";

/** The statements of a step. Send each by itself: for `alter table`, Citus passes the whole text on to its workers, which take only one. */
export function stepStatements(step: Step, schema: string): readonly string[] {
  const text = step.sql(schema);
  return sqlStatements(text).map((tokens) => {
    const last = tokens.at(-1)!;
    return text.slice(tokens[0]!.at, last.at + last.text.length);
  });
}
