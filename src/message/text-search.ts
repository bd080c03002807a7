import { invalidOption } from "../errors.ts";
import { decodeUtf8 } from "./utf8.ts";

/** What a search looks at. */
export interface SearchedBody {
  readonly payload: Uint8Array | string | null;
  /** Their values are searched. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** `not-text`: the text was not found, but the payload is not UTF-8, and may hold it compressed or in another encoding. */
export type SearchResult = "found" | "absent" | "not-text";

/** The source of a regular expression that matches this text. */
export const literalPattern = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");

/** JSON in a string of JSON in a form is three levels deep. */
const deepestEncoding = 3;

const controls: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };

const fromJson = (text: string): string =>
  text.replace(/\\(?:u([0-9a-fA-F]{4})|(["\\/bfnrt]))/g, (_, code: string | undefined, sign: string) =>
    code === undefined ? (controls[sign] ?? sign) : String.fromCharCode(Number.parseInt(code, 16)),
  );

const fromUrl = (text: string): string =>
  text.replace(/(?:%[0-9a-fA-F]{2})+/g, (run) => {
    const bytes = Buffer.from(run.replaceAll("%", ""), "hex");
    return decodeUtf8(bytes) ?? bytes.toString("latin1");
  });

const fromForm = (text: string): string => fromUrl(text.replaceAll("+", " "));

/** The ways to read bytes that are not UTF-8 as a whole: UTF-8 among other bytes, Latin-1, and UTF-16 in both byte orders. */
function readings(bytes: Uint8Array): readonly string[] {
  const buffer = Buffer.from(bytes);
  const texts = [buffer.toString(), buffer.toString("latin1"), buffer.toString("utf16le")];
  return buffer.length % 2 === 0 ? [...texts, buffer.swap16().toString("utf16le")] : texts;
}

/**
 * Returns a function that looks for a text in a body, in upper or lower case, and also where JSON, a URL or a form has escaped it.
 * Throws `invalid-option` for a blank text, which every body would match.
 */
export function textSearch(text: string): (body: SearchedBody) => SearchResult {
  if (typeof text !== "string" || text.trim() === "")
    throw invalidOption("The text to search for is empty. Give a text, such as an e-mail address.");
  const forms = new Set([text, text.normalize("NFC"), text.normalize("NFD")]);
  const pattern = new RegExp([...forms].map(literalPattern).join("|"), "iu");
  const decoders = text.includes(" ") ? [fromJson, fromUrl, fromForm] : [fromJson, fromUrl];

  function holds(value: string, depth = 0): boolean {
    if (pattern.test(value)) return true;
    if (depth === deepestEncoding || !/[\\%+]/.test(value)) return false;
    const decoded = new Set(decoders.map((decode) => decode(value)));
    return [...decoded].some((inner) => inner !== value && holds(inner, depth + 1));
  }

  return ({ payload, headers = {} }) => {
    if (Object.values(headers).some((value) => holds(value))) return "found";
    if (payload === null) return "absent";
    const plain = typeof payload === "string" ? payload : decodeUtf8(payload);
    if (plain !== undefined && !plain.includes("\0")) return holds(plain) ? "found" : "absent";
    const bytes = typeof payload === "string" ? Buffer.from(payload) : payload;
    return readings(bytes).some((reading) => holds(reading)) ? "found" : "not-text";
  };
}
