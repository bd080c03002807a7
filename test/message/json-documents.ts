import * as fc from "fast-check";
import { LosslessNumber } from "lossless-json";

/** The exact value of a number token as mantissa and power of ten, by another way than the code under test. */
function exactValue(token: string): string {
  const [mantissa = "", power = "0"] = token.toLowerCase().split("e");
  const [whole = "", fraction = ""] = mantissa.split(".");
  let value = BigInt(whole.replace("-", "") + fraction);
  let exponent = BigInt(power) - BigInt(fraction.length);
  if (value === 0n) return "0";
  while (value % 10n === 0n) {
    value /= 10n;
    exponent += 1n;
  }
  return `${token.startsWith("-") ? "-" : ""}${value}e${exponent}`;
}

/** What a text means, as a text: equal if and only if two documents mean the same. */
export function exactMeaning(value: unknown): string {
  if (value instanceof LosslessNumber) return exactValue(value.value);
  if (Array.isArray(value)) return `[${value.map(exactMeaning).join()}]`;
  if (typeof value === "object" && value !== null) {
    const keys = Object.keys(value).sort();
    return `{${keys.map((key) => `${JSON.stringify(key)}:${exactMeaning((value as Record<string, unknown>)[key])}`).join()}}`;
  }
  return JSON.stringify(value);
}

const digits = (max: number): fc.Arbitrary<string> =>
  fc.array(fc.constantFrom(..."0012345679"), { minLength: 1, maxLength: max }).map((list) => list.join(""));

const numberToken: fc.Arbitrary<string> = fc
  .tuple(
    fc.constantFrom("", "-"),
    fc.oneof(
      fc.constant("0"),
      digits(25).map((text) => text.replace(/^0+(?=.)/, "")),
    ),
    fc.option(digits(25)),
    fc.option(fc.tuple(fc.constantFrom("e", "E"), fc.constantFrom("", "+", "-"), digits(3))),
  )
  .map(
    ([sign, whole, fraction, power]) =>
      `${sign}${whole}${fraction === null ? "" : `.${fraction}`}${power?.join("") ?? ""}`,
  );

const space = fc.constantFrom("", "", "", " ", "\n", "\t\r ");

// Wild strings, and a few names that have caused trouble, often enough to meet each other.
export const string = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.constantFrom(
    "a",
    "b",
    "10",
    "9",
    "__proto__",
    "constructor",
    "é",
    "e\u0301",
    "\u0000",
    "\ue000",
    "\u{10000}",
    "\u2028",
    "",
  ),
);

/** The same string written in one of its many forms. */
const stringToken = fc.tuple(string, fc.nat()).map(([text, seed]) => {
  let state = seed;
  const units = [...Array(text.length).keys()].map((i) => {
    state = (state * 1103515245 + 12345) % 2147483648;
    const unit = text[i]!;
    const hex = text.charCodeAt(i).toString(16).padStart(4, "0");
    const surrogate = /[\ud800-\udfff]/.test(unit);
    if (state % 3 === 0 && !surrogate) return `\\u${state % 2 === 0 ? hex : hex.toUpperCase()}`;
    return surrogate ? unit : unit === "/" && state % 2 === 0 ? "\\/" : JSON.stringify(unit).slice(1, -1);
  });
  return `"${units.join("")}"`;
});

export const { document } = fc.letrec<{ document: string; array: string; object: string }>((tie) => ({
  document: fc.oneof(
    { depthSize: "small", withCrossShrink: true },
    fc.constantFrom("true", "false", "null", "[]", "{}", "[ ]", "{\n}"),
    numberToken,
    stringToken,
    tie("array"),
    tie("object"),
  ),
  array: fc
    .array(fc.tuple(space, tie("document"), space), { maxLength: 4 })
    .map((items) => `[${items.map((item) => item.join("")).join()}]`),
  object: fc
    .uniqueArray(fc.tuple(space, stringToken, space, tie("document"), space), {
      maxLength: 4,
      selector: (member) => JSON.parse(member[1]) as string,
    })
    .map((members) => `{${members.map(([a, key, b, value, c]) => `${a}${key}${b}:${value}${c}`).join()}}`),
}));
