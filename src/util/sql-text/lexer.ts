/** A part of a statement. Comments and spaces are not tokens. */
export interface Token {
  /** `string` includes dollar quotes. `other`: a parameter, digits, or one sign. */
  readonly kind: "word" | "quoted name" | "string" | "other";
  /** As it is written. */
  readonly text: string;
  /** Its position in the whole text. */
  readonly at: number;
  /** A word in lower case, or a sign. Empty for strings and quoted names, which never mean a keyword. */
  readonly key: string;
  /** A word or a quoted name as the catalog has it. Empty for other tokens. */
  readonly name: string;
}

const spaces = /[ \t\n\r\f\v]+|--[^\n\r]*/y;
const word = /[a-z_\u0080-\uffff][\w$\u0080-\uffff]*/iy;
const dollarTag = /\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/iy;
const digits = /\$?\d+/y;
/** Two strings with a line break between them are one, so the escapes of the first go on in the second. */
const continuation = /[ \t\f\v]*(?:--[^\n\r]*)?[\n\r](?:[ \t\n\r\f\v]|--[^\n\r]*[\n\r])*'/y;

/**
 * Splits a text into its statements, as PostgreSQL does with `standard_conforming_strings`, and leaves out empty ones. Never throws: a string or
 * a comment that is not closed ends with the text.
 */
export function sqlStatements(text: string): readonly (readonly Token[])[] {
  const statements: Token[][] = [[]];
  for (let at = 0; at < text.length;) {
    const ignored = text.startsWith("/*", at) ? endOfComment(text, at) : endOf(spaces, text, at);
    if (ignored !== undefined) at = ignored;
    else {
      const token = tokenAt(text, at);
      if (token.key === ";") statements.push([]);
      else statements.at(-1)!.push(token);
      at += token.text.length;
    }
  }
  return statements.filter((tokens) => tokens.length > 0);
}

function tokenAt(whole: string, at: number): Token {
  const stringEnd = endOfString(whole, at);
  if (stringEnd !== undefined)
    return { kind: "string", text: whole.slice(at, stringEnd), at, key: "", name: "" };
  if (whole[at] === '"') {
    const text = whole.slice(at, endOfQuoted(whole, at, false));
    return { kind: "quoted name", text, at, key: "", name: text.slice(1, -1).replaceAll('""', '"') };
  }
  const wordEnd = endOf(word, whole, at);
  const text = whole.slice(at, wordEnd ?? endOf(digits, whole, at) ?? at + 1);
  if (wordEnd === undefined) return { kind: "other", text, at, key: text, name: "" };
  // PostgreSQL folds only ASCII letters.
  const name = text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
  return { kind: "word", text, at, key: name, name };
}

/** Returns where a match that begins here ends. */
function endOf(pattern: RegExp, text: string, at: number): number | undefined {
  pattern.lastIndex = at;
  return pattern.test(text) ? pattern.lastIndex : undefined;
}

function endOfString(text: string, at: number): number | undefined {
  if (text[at] === "'") return endOfQuoted(text, at, false);
  if ((text[at] === "e" || text[at] === "E") && text[at + 1] === "'") return endOfQuoted(text, at + 1, true);
  const tagEnd = endOf(dollarTag, text, at);
  if (tagEnd === undefined) return undefined;
  const closing = text.indexOf(text.slice(at, tagEnd), tagEnd);
  return closing === -1 ? text.length : closing + tagEnd - at;
}

function endOfQuoted(text: string, from: number, escapes: boolean): number {
  const quote = text[from];
  for (let at = from + 1; at < text.length; at++) {
    if (escapes && text[at] === "\\") at++;
    else if (text[at] === quote && text[at + 1] === quote) at++;
    else if (text[at] === quote) {
      const continued = escapes ? endOf(continuation, text, at + 1) : undefined;
      if (continued === undefined) return at + 1;
      at = continued - 1;
    }
  }
  return text.length;
}

/** Comments in PostgreSQL can be nested. */
function endOfComment(text: string, from: number): number {
  let depth = 0;
  for (let at = from; at < text.length; at++) {
    if (text.startsWith("/*", at)) depth++;
    else if (text.startsWith("*/", at)) depth--;
    else continue;
    at++;
    if (depth === 0) return at + 1;
  }
  return text.length;
}
