import { decodeUtf8 } from "./utf8.ts";

/** Undoes one kind of escape, wherever it stands in a text. The rest of the text stays as it is. */
export type Unescape = (text: string) => string;

/** Stands for a character whose name is not known here. */
export const unknownCharacter = "\ufffd";

const textOf = (bytes: Buffer): string => decodeUtf8(bytes) ?? bytes.toString("latin1");

/** Reads a run such as `%C3%A9`, `=C3=A9` or `\xc3\xa9`. */
const fromHexRun = (run: string): string => textOf(Buffer.from(run.replace(/[%=\\x]/g, ""), "hex"));

const controls: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };

const fromJson: Unescape = (text) =>
  text.replace(/\\(?:u([0-9a-fA-F]{4})|(["\\/bfnrt]))/g, (_, code: string | undefined, sign: string) =>
    code === undefined ? (controls[sign] ?? sign) : String.fromCharCode(Number.parseInt(code, 16)),
  );

/** The bytes of URLs, Python and YAML. PostgreSQL's `\x` before many digits is read as hex digits. */
const fromBytes: Unescape = (text) =>
  text.includes("%") || text.includes("\\x")
    ? text.replace(/(?:(?:%|\\x(?![\da-f]{16}))[\da-fA-F]{2})+/g, fromHexRun)
    : text;

/** The bytes of C, Git, Protobuf's text and PostgreSQL's escaped `bytea`: `\303\251`. */
const fromOctal: Unescape = (text) =>
  text.replace(/(?:\\[0-3][0-7]{2})+/g, (run) =>
    textOf(Buffer.from(run.match(/\d+/g)!.map((digits) => Number.parseInt(digits, 8)))),
  );

/** Calendars and vCards fold their lines in the middle of a word. */
const fromFolds: Unescape = (text) => (text.includes("BEGIN:V") ? text.replace(/\r?\n[ \t]/g, "") : text);

/** The names of signs that names and addresses have. Letters with an accent follow from `accents`. */
// prettier-ignore
const signs = new Map(Object.entries({
  amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: " ", shy: "", commat: "@", period: ".", plus: "+", lowbar: "_",
  sol: "/", equals: "=", comma: ",", colon: ":", lpar: "(", rpar: ")", num: "#", lsquo: "‘", rsquo: "’", ndash: "–",
  szlig: "ß", aelig: "æ", oelig: "œ", oslash: "ø", eth: "ð", thorn: "þ", lstrok: "ł", dstrok: "đ", imath: "ı",
}));

// prettier-ignore
const accents = new Map(Object.entries({
  grave: "\u0300", acute: "\u0301", circ: "\u0302", tilde: "\u0303", macr: "\u0304", breve: "\u0306", dot: "\u0307",
  uml: "\u0308", ring: "\u030a", dblac: "\u030b", caron: "\u030c", cedil: "\u0327", ogon: "\u0328",
}));

/** A search ignores case, so `&Oslash;` may become a small letter. */
function characterNamed(name: string): string {
  const accent = accents.get(name.slice(1));
  if (accent !== undefined) return (name[0]! + accent).normalize();
  return signs.get(name.toLowerCase()) ?? unknownCharacter;
}

/** The character references of XML and HTML: `&#252;`, `&#xFC;` and `&uuml;`. */
const fromReferences: Unescape = (text) =>
  text.replace(/&(?:#(\d{1,7}|[xX][\da-fA-F]{1,6})|([a-zA-Z]\w{1,31}));/g, (_, code?: string, name = "") => {
    if (code === undefined) return characterNamed(name as string);
    const point = Number(`0${code}`);
    return point > 0x10ffff ? unknownCharacter : String.fromCodePoint(point);
  });

/** The words of a mail's header (RFC 2047). The space between two such words is not a part of the text. */
const fromMailWords: Unescape = (text) =>
  text.replace(
    /=\?[\w*-]{1,40}\?([bq])\?([^?\s]*)\?=(?:\s{1,16}(?==\?))?/gi,
    (_, kind: string, word: string) =>
      /b/i.test(kind) ? textOf(Buffer.from(word, "base64")) : fromQuotedPrintable(word.replaceAll("_", " ")),
  );

/** Node.js, Java and Lambda's events of Kafka write bytes as a list of numbers. Only a Buffer is sure to be bytes, and so may count as binary. */
const fromLists: Unescape = (text) =>
  text.replace(/\[([-\d,\s]{15}[-\d,\s]*)]/g, (all, list: string, at: number) => {
    if (/\d{4}/.test(list)) return all;
    const isBuffer = text.slice(Math.max(0, at - 100), at).includes('"Buffer",');
    return `"${Buffer.from(list.split(",").map(Number)).toString(isBuffer ? "base64" : "hex")}"`;
  });

/** JSON writes a Uint8Array as `{"0":106,"1":97}`. This makes a list of it. */
const fromIndexed: Unescape = (text) =>
  text.replace(/\{\s*("0":[-\d\s",:]*)}/g, (_, members: string) => `[${members.replace(/"\d+":/g, "")}]`);

/** The escapes that ordinary text hardly has by chance. */
export const unescapes: readonly Unescape[] = [
  fromJson,
  fromFolds,
  fromBytes,
  fromOctal,
  fromReferences,
  fromMailWords,
  fromIndexed,
  fromLists,
];

/** None of the `unescapes` changes a text without one of these. */
export const escapeSigns: RegExp = /\\|%[\da-fA-F]|&#?\w+;|=\?|\[[-\d,\s]{15}|"0":|BEGIN:V/;

/** Quoted-printable also changes texts that are not in it, such as `?key=abc`. So undo it last. */
export const fromQuotedPrintable: Unescape = (text) =>
  text.replace(/=\r?\n/g, "").replace(/(?:=[0-9a-fA-F]{2})+/g, fromHexRun);
