// The parts below are sources of regular expressions.

/** These scripts put no space between words, and Korean attaches its particles. */
const unspaced = String.raw`[\p{sc=Han}\p{sc=Hira}\p{scx=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmr}\p{sc=Mymr}\p{sc=Tibt}]`;
const letter = String.raw`[[\p{L}\p{Nd}]--${unspaced}]`;
const katakana = String.raw`[\p{sc=Kana}ー]`;
const marks = String.raw`[\p{M}\xad\u200c\u200d]*`;

/** In EDIFACT, `+` separates the elements of a segment, and `?+` is a plus sign. */
const edifactElement = String.raw`(?<=(?:^|\0|\w'\s*)[A-Z]{3}(?:\+[^']{0,200})?(?<!\?)\+)(?=[^'\s]{1,300}[:+'])`;

/** Python and SQL put a letter before some strings, as in `b'ann@example.com'`. */
const prefixedString = String.raw`(?<=(?<![\w'])[benruENU]')(?=[^'\s]{1,300}')`;

/** One more character makes another Chinese, Japanese or Korean name, unless it is a title or a particle. */
const lastOfName = String.raw`(?![様氏殿君님씨이가은는을를의])[\p{sc=Han}\p{sc=Hang}](?!\p{L})`;

/** A text that matches the first column is part of something longer if the second comes before it, or the third after it. */
const continuations: readonly (readonly [text: string, before?: string | undefined, after?: string])[] = [
  // Words: Joann, René, cus_170, and the local part of ann@example.com.
  [`^${letter}`, `${letter}${marks}_*`],
  [`${letter}${marks}$`, undefined, `${marks}${letter}`],
  [`^[^@]*${letter}$`, undefined, `_+${letter}`],
  [String.raw`\p{L}${marks}$`, undefined, String.raw`\p{M}`],
  [String.raw`^[^@]*\p{L}$`, undefined, String.raw`(?:[.+][\w.+\-]{1,64})?@${letter}`],
  // Names: Mary-Ann, O'Brien, Smith-Jones, ジョアンナ and 王伟明.
  [
    String.raw`^${letter}[^\d@]*$`,
    String.raw`(?!\P{L})${letter}${marks}(?:\\?-|@|\??['’](?!${prefixedString}))`,
  ],
  [String.raw`^[^\d@]*${letter}${marks}$`, undefined, String.raw`\\?-(?=\p{L})${letter}`],
  [`^${katakana}`, katakana],
  [`${katakana}$`, undefined, katakana],
  [String.raw`[\p{sc=Han}\p{sc=Hang}]$`, undefined, lastOfName],
  // Numbers: 212-555-0100, (212) 555-0100 and 17.50. A space continues only a number that has spaces itself, such as an IBAN.
  [String.raw`^\d`, String.raw`\d[.\-]|\(\d{2,5}\) ?`],
  [String.raw`\d$`, undefined, String.raw`[.\-]\d`],
  [String.raw`^\d+ \d`, String.raw`\d[ +]`],
  [String.raw`\d \d+$`, undefined, String.raw`[ +]\d`],
  // Short ids and numbers, which occur in others by chance: AB-C-17, cus_17-b, a group of a UUID, and 4711,50.
  [String.raw`^(?=.*\d)${letter}[^@\s]{0,14}$`, String.raw`${letter}\\?-`],
  [String.raw`^(?=.*\d)[^@\s]{0,14}${letter}$`, undefined, String.raw`\\?-${letter}`],
  [String.raw`^\d{1,9}$`, String.raw`\d,`, String.raw`,\d`],
  // Addresses: jo.ann@, jo+ann@, o'ann@ and _ann@, also with an escaped sign. Then example.com.au and example.co-op.org.
  [
    String.raw`^${letter}\S*@`,
    String.raw`${letter}${marks}[\\?']?(?:[._+&'’]|-+)(?!${edifactElement}|${prefixedString})|_(?![^\s@]{1,64}@[\p{L}\d.\-]{1,255}_)`,
  ],
  [
    String.raw`@\S*${letter}$`,
    undefined,
    String.raw`(?:-[\w\-]{1,63}|\.[\w\-]{1,63})?\\?\.(?=\p{L})${letter}`,
  ],
];

/** Numbers that begin an array of JSON or follow another element, and the character after them. The bytes of a Buffer are not such numbers. */
const numbers = /(?:(?<!"Buffer", ?"data": ?)\[|(?:[\]}"]|true|false|null),)[\d\s,.+eE-]+(?=(.?))/g;

/** In an array of JSON, a comma is never a decimal sign. The result has the same length. */
const withoutArrayCommas = (value: string): string =>
  value.replace(numbers, (run, next: string) =>
    /(?:\]|,\s*["[{tfn])$/.test(run + next) ? run.replaceAll(",", ";") : run,
  );

/**
 * Returns a function that takes a value, and says whether a match of a text, from `start` to `end` in that value, stands by itself, and not inside a longer
 * address, number or word. A text that begins or ends with a sign, such as `@example.com`, may have anything on that side.
 */
export function wholeTest(text: string): (value: string) => (start: number, end: number) => boolean {
  const rules = continuations.filter(([kind]) => new RegExp(kind, "v").test(text));
  const anyOf = (column: 1 | 2): string => rules.flatMap((rule) => rule[column] ?? []).join("|") || "[]";
  const [before, after] = [new RegExp(`(?<=${anyOf(1)})`, "vy"), new RegExp(anyOf(2), "vy")];
  // Protobuf writes the length before a string, and Avro twice the length. The byte after the string may look like a letter.
  const lengths = [1, 2].map((times) => `\\u{${(times * Buffer.byteLength(text)).toString(16)}}`).join("");
  const counted = new RegExp(
    String.raw`(?<=[${lengths}])(?<![.\n])(?<=[\x01-\x08\x0e-\x1f][^\0]{0,64})`,
    "vy",
  );
  return (given) => {
    const value = /^\d+$/.test(text) ? withoutArrayCommas(given) : given;
    return (start, end) => {
      [counted.lastIndex, before.lastIndex, after.lastIndex] = [start, start, end];
      return counted.test(value) || !(before.test(value) || after.test(value));
    };
  };
}
