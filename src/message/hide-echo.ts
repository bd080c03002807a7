// A destination often repeats an effect in its response, but at another depth, and only the beginning of a response is stored.
// So a redacted field is found by its name, and the text need not be a whole JSON document.
import type { PointerTree } from "./json-pointer.ts";

/** The last name in each pointer of a tree, if it has one. */
const lastNames = ({ leftOut, children }: PointerTree, last?: string): readonly (string | undefined)[] => [
  ...(leftOut ? [last] : []),
  ...[...children].flatMap(([token, child]) => lastNames(child, /^(\*|\d+)$/.test(token) ? last : token)),
];

/**
 * A regular expression, for JavaScript and PostgreSQL, that ends where a redacted value begins. `/cards/0/number` hides every member
 * `number`. A pointer without a name, such as `/0`, hides all JSON.
 */
export function echoPattern(pointers: PointerTree): RegExp {
  const names = lastNames(pointers);
  if (names.includes(undefined)) return /(?=[{[])/;
  // JSON may have escapes in place of other characters.
  return new RegExp(
    String.raw`"(?:${names.map((name) => name!.replace(/[^\w-]+/g, '[^"]+')).join("|")})\\*"\s*:\s*`,
    "i",
  );
}

/** The length of the JSON value at the start of a text. A value that was cut reaches to the end. */
function valueLength(text: string): number {
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\[^]?)*"?|[{}[\]]|[^"{}[\],]+/g)) {
    if (token === "{" || token === "[") depth++;
    if (token === "}" || token === "]") depth--;
    if (depth <= 0) return index + token.length;
  }
  return text.length;
}

/** Puts `"***"` in place of each value that an `echoPattern` finds. */
export function hideEcho(text: string, pattern: RegExp | undefined): string {
  if (pattern === undefined) return text;
  let [shown, rest] = ["", text];
  for (let found = pattern.exec(rest); found !== null; found = pattern.exec(rest)) {
    const start = found.index + found[0].length;
    shown += `${rest.slice(0, start)}"***"`;
    // In JSON that is quoted inside a string, the end of the value is not certain.
    rest = found[0].includes('\\"') ? "" : rest.slice(start + valueLength(rest.slice(start)));
  }
  // The shape of an error may have no names. It masks neither a string that was cut, nor the values of JSON inside a string.
  return (shown + rest).replace(/\\"…[^]*/, "…").replace(/("…" ?: ?)"[^"]*$/, '$1"…"');
}

/** `hideEcho` for a response. Like a payload, it is hidden as a whole unless it is JSON. */
export const hideInResponse = (text: string, pattern: RegExp | undefined): string =>
  pattern === undefined || /^[\s[]*(\{\s*["}]|\]?$)/.test(text)
    ? hideEcho(text, pattern)
    : "(hidden, because the parts to redact cannot be found in this response)";
