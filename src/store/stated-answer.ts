import { InboxError } from "../errors.ts";
import { parseJson } from "../util/parse-json.ts";

/**
 * A statement whose answer states what it has done, and to what: `new {a,b,c} except [b]`. The functions of the schema return only the
 * exceptions. Read alone, a missing answer, or that of another statement, would say that there are none.
 */
export interface Stated {
  readonly sql: string;
  /** Returns the text behind "except". Throws `store-unavailable` unless the rows answer the statement with these values. */
  exceptions(rows: readonly unknown[], values: readonly unknown[] | undefined): string;
}

/** `word`: what the subjects are now. `parameter`: the number of the text that lists them. `call`: returns the exceptions, or null. */
export const stated = (word: string, parameter: number, call: string): Stated => ({
  sql: `select '${word} ' || $${parameter}::text || ' except ' || coalesce(${call}, '') as answer`,
  exceptions(rows, values) {
    const answer = (rows[0] as { readonly answer?: unknown } | undefined)?.answer;
    const expected = `${word} ${String(values?.[parameter - 1])} except `;
    if (rows.length !== 1 || typeof answer !== "string" || !answer.startsWith(expected))
      throw unclearAnswer();
    return answer.slice(expected.length);
  },
});

/** Reads exceptions: a JSON array, or nothing. Throws `store-unavailable` for anything else. */
export function exceptionList<Entry>(text: string): readonly Entry[] {
  if (text === "") return [];
  const list = parseJson(text);
  if (!Array.isArray(list)) throw unclearAnswer();
  return list as Entry[];
}

/** The error for an answer that is missing or does not fit its statement. */
export const unclearAnswer = (): InboxError =>
  new InboxError(
    "store-unavailable",
    "The database's answer does not fit the statement, so the inbox does not act on it. Check what else uses this connection or changes its rows.",
  );
