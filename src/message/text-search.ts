import { invalidOption } from "../errors.ts";
import { runReader, stretches } from "./encoded-runs.ts";
import { escapeSigns, fromQuotedPrintable, unescapes, unknownCharacter } from "./escapes.ts";
import { maxSearchCharacters, maxSearchedEscapes } from "./limits.ts";
import { hasOnlyNoise } from "./run-sieve.ts";
import { decodeUtf8 } from "./utf8.ts";
import { wholeTest } from "./whole-text.ts";

/** What a search looks at. */
export interface SearchedBody {
  readonly payload: Uint8Array | string | null;
  /** Their values are searched. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** `not-text`: the text was not found, but a part of the body could not be read. It is binary, compressed, or nested too deeply. */
export type SearchResult = "found" | "absent" | "not-text";

/** The source of a regular expression that matches this text. */
export const literalPattern = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");

/** A mail of SES in an event of SNS in a queue has six encodings, one inside the other. */
const deepestEncoding = 12;

/** A search decodes at most so many times the size of a value. */
const mostWork = 32;

const hasTooManyEscapes = (value: string): boolean =>
  value.length > maxSearchedEscapes &&
  !value
    .matchAll(/[\\%&=]/g)
    .drop(maxSearchedEscapes)
    .next().done;

/** Without one of these signs, the `=de` of `to=deann@example.com` is not quoted-printable. */
const printableSigns = /=\r?\n|=3[CDE]|=[C-E][\dA-F]=[89AB]|quoted-printable/;

/** A form writes a space before an address as `+`, and a plus sign as `%2B`. A vertical tab keeps the two apart after decoding. */
const plusBeforeAddress = /\+(?=[\w.%'-]{1,64}%40)/g;

/** The characters of UTF-8 in Latin-1, and the byte between two runs of Base64. */
const utf8Bytes = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|\xff/g;

/** The ways to read bytes that are not UTF-8 as a whole: UTF-8 among Latin-1, and UTF-16 in both byte orders. */
function readings(bytes: Uint8Array): readonly string[] {
  const buffer = Buffer.from(bytes);
  const decoded = (piece: string): string =>
    piece.replace(utf8Bytes, (one) => Buffer.from(one, "latin1").toString());
  // In pieces, so that few matches are in memory at once. A piece does not end inside a character.
  const mixed = buffer.toString("latin1").replace(/[^]{1,60000}[\x80-\xbf]{0,3}/g, decoded);
  const texts = [mixed, buffer.toString("utf16le")];
  return buffer.length % 2 === 0 ? [...texts, buffer.swap16().toString("utf16le")] : texts;
}

/**
 * Matches a text in any case. A form writes a space as `+`, and a mail may break the line there. EDIFACT, CSV, SQL and Markdown put a character
 * before some signs. `other` gives what else a character may be.
 */
function patternOf(forms: readonly string[], other: (character: string) => string = () => ""): RegExp {
  const partOf = (part: string, at: number): string => {
    if (part.startsWith(" ")) return `[\\s+]{1,${part.length + 16}}`;
    // A pattern for each sign of a run such as `+++` would match in exponentially many ways.
    if (part.length > 1 && part[0] === part[1])
      return `${partOf(part[0]!, at)}(?:${part[0] === "?" ? "\\\\" : "[?\\\\]"}?${partOf(part[0]!, 0)}){${part.length - 1},${2 * part.length - 2}}`;
    const own = part === "+" ? "[+\\v]" : literalPattern(part);
    const literal = other(part) === "" ? own : `(?:${own}|${other(part)})`;
    if (at > 0 && "_.-".includes(part)) return `\\\\?${literal}`;
    return at > 0 && `'"+:?`.includes(part) ? `[?\\\\${part}]?${literal}` : literal;
  };
  return new RegExp(
    [...new Set(forms)]
      .map((form) => form.replace(/ +(?:(?:[^\S ]|\+)+ +){2,}| +|'+|"+|\++|:+|\?+|[^]/gu, partOf))
      .join("|"),
    "iu",
  );
}

/** What a character looks like if its name is unknown, or if its byte of another character set was read as Latin-1. */
const misread = (character: string): string =>
  /[a-z\d]/i.test(character)
    ? ""
    : character > "\xff"
      ? `[\\x80-\\xff${unknownCharacter}]`
      : unknownCharacter;

/**
 * Returns a function that looks for a text in a body, in upper or lower case. It also looks behind the escapes of JSON, URLs, XML, HTML and
 * mails, and into Base64 and hex digits. Its time is linear in the body's size. Throws `invalid-option` for a blank text, which every body would match, and for one that is too long.
 *
 * It also decodes forms, EDIFACT escapes, lists of bytes and quoted-printable, through up to 12 nested encodings. A body
 * with more of them, or with a part such as gzip or a PDF in Base64, is `not-text`. With `onPart`, only a match that passes `wholeTest` counts, and each
 * match calls it, whole or not.
 */
export function textSearch(text: string, onPart?: () => void): (body: SearchedBody) => SearchResult {
  if (typeof text !== "string" || text.trim() === "")
    throw invalidOption("The text to search for is empty. Give a text, such as an e-mail address.");
  if (text.normalize("NFD").length > maxSearchCharacters)
    throw invalidOption(
      `The text to search for is over ${maxSearchCharacters} characters. Give a part of it.`,
    );
  const asBytes = (encoding: BufferEncoding): string => Buffer.from(text, encoding).toString("latin1");
  // A phone types another apostrophe than a keyboard.
  const typed = [text, text.replaceAll("'", "’"), text.replaceAll("’", "'")];
  const forms = typed.flatMap((one) => [one, one.normalize("NFC"), one.normalize("NFD")]);
  const [pattern, doubtful] = [patternOf([...forms, asBytes("utf8")]), patternOf(forms, misread)];
  const inBytes = patternOf([text, asBytes("utf8"), asBytes("utf16le").replace(/\0$/, "")]);
  const shortest = Math.min(16, Math.max(4, text.length));
  const readRuns = runReader(shortest);
  const [everywhere, wholeIn] = [new RegExp(pattern, "giu"), onPart && wholeTest(text)];
  let [isUnread, workLeft] = [false, 0];
  const countIn = (value: string): number => value.match(everywhere)?.length ?? 0;
  function hasWhole(value: string): boolean {
    const isWhole = wholeIn!(value);
    return value.matchAll(everywhere).some(({ 0: match, index }) => isWhole(index, index + match.length));
  }

  function mayDecode(value: string, depth: number): boolean {
    workLeft -= value.length;
    const may = depth <= deepestEncoding && workLeft >= 0 && !hasTooManyEscapes(value);
    isUnread ||= !may;
    return may;
  }

  /** Undoes one escape after the other, and not each order of them, so that the work does not multiply. */
  function holds(value: string, depth: number, mayHaveRuns = true): boolean {
    const matches = pattern.test(value);
    if (matches && !onPart) return true;
    if (matches) onPart!();
    if (!mayDecode(value, depth)) return false;
    // An escape beside a match may stand for a letter or a space. So the decoded value decides, unless decoding has destroyed a match.
    const decidesHere = (inner: string): boolean =>
      matches && countIn(inner) < countIn(value) && hasWhole(value);
    for (const unescape of escapeSigns.test(value) ? unescapes : []) {
      const inner = unescape(value);
      if (inner === value) continue;
      const spaced = inner.includes("%40") ? value : value.replace(plusBeforeAddress, "\v");
      return decidesHere(inner) || holds(spaced === value ? inner : unescape(spaced), depth + 1, mayHaveRuns);
    }
    const mayBePrintable = value.includes("=") && (!matches || printableSigns.test(value));
    const printable = mayBePrintable ? fromQuotedPrintable(value) : value;
    if (printable === value ? matches && hasWhole(value) : decidesHere(printable)) return true;
    if (depth > 0 && !matches) isUnread ||= doubtful.test(value);
    if (mayHaveRuns && !hasOnlyNoise(value, shortest, inBytes) && holdsInRuns(value, depth)) return true;
    // Without a soft line break, it has the same runs.
    return printable !== value && holds(printable, depth + 1, /=\r?\n/.test(value));
  }

  function holdsInRuns(value: string, depth: number): boolean {
    const { bytes, hasOpaque = false } = readRuns(value) ?? {};
    if (bytes === undefined) return false;
    isUnread ||= hasOpaque;
    const matches = inBytes.test(bytes.toString("latin1"));
    if (matches && !onPart) return true;
    if (matches) onPart!();
    const utf8 = bytes.toString();
    const pieces = matches ? utf8.split(unknownCharacter).filter((piece) => pattern.test(piece)) : [];
    if (matches && pieces.length === 0 && [bytes, bytes.subarray(1)].flatMap(readings).some(hasWhole))
      return true;
    const inner = pieces.concat(utf8.match(stretches) ?? []);
    return inner.length > 0 && holds(inner.join("\0"), depth + 1);
  }

  function isIn(value: string): boolean {
    workLeft = mostWork * value.length;
    return holds(value, 0);
  }

  return ({ payload, headers = {} }) => {
    isUnread = false;
    if (isIn(["", ...Object.values(headers)].join("\0"))) return "found";
    const plain = typeof payload === "string" ? payload : payload === null ? "" : decodeUtf8(payload);
    if (plain !== undefined && !plain.includes("\0") && !plain.startsWith("%PDF-"))
      return isIn(plain) ? "found" : isUnread ? "not-text" : "absent";
    return readings(typeof payload === "string" ? Buffer.from(payload) : payload!).some(isIn)
      ? "found"
      : "not-text";
  };
}
