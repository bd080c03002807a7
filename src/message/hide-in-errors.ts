// An error may quote a hidden value in any words, as PostgreSQL's errors do. So the value itself is searched for, after a failure only.
import { isSecretHeader } from "./credential-headers.ts";
import type { Hidden } from "./hidden.ts";
import { pointerTree, type PointerTree } from "./json-pointer.ts";
import { parseEffectJson } from "./large-integers.ts";
import { maxMaskedValues } from "./limits.ts";
import type { Message } from "./message.ts";

/** A message, an effect or a request. */
type Quotable = Pick<Message, "headers"> & Partial<Pick<Message, "bytes" | "json"> & { payload: unknown }>;

type Hider = <Report extends object>(report: Report) => Report;

/** Returns a function that masks the hidden fields and secret headers of `bodies` in some `fields` of a report. It never throws. */
export function errorHider(
  bodies: readonly Quotable[],
  hidden: Hidden = {},
  fields = ["error", "reason"],
): Hider {
  let secrets: readonly string[] | undefined;
  return (report) => {
    for (const field of fields.filter((name) => name in report)) {
      // The longest come first, because one value may be a part of another.
      secrets ??= [...new Set(bodies.flatMap((one) => secretsOf(one, hidden)))].sort(longestFirst);
      if (secrets.length > 0) report = { ...report, [field]: hideIn(Reflect.get(report, field), secrets) };
    }
    return report;
  };
}

const longestFirst = (a: string, b: string): number => b.length - a.length;

/** Takes the place of the secrets of a payload that has too many to look for. */
const wholeText = "";

function secretsOf(body: Quotable, { redact = [], redactHeaders }: Hidden): readonly string[] {
  const names = Object.keys(body.headers).filter((name) => isSecretHeader(name, redactHeaders));
  const values = new Set(
    names.map((name) => String(body.headers[name]).replace(/^(?:Bearer|Basic|Token) /i, "")),
  );
  try {
    const tree = redact.length > 0 && pointerTree(redact, "redact");
    // Parsed again, because a handler may have changed the result of `json`. But only that reads forms.
    const text = tree && new TextDecoder().decode((body.bytes ?? body.payload) as Uint8Array);
    for (const value of text ? valuesAt(parseEffectJson(text) ?? body.json?.(), tree || undefined) : [])
      if (values.add(value).size > maxMaskedValues) return [wholeText];
  } catch {
    // A payload that is not JSON has no fields.
  }
  return [...values].filter((value) => value.trim() !== "").flatMap(spellingsOf);
}

const spellingsOf = (text: string): readonly string[] => [
  ...[text, text.toUpperCase(), text.toLowerCase(), text.replaceAll("/", "\\/")],
  ...[JSON.stringify(text).slice(1, -1), encodeURIComponent(text.toWellFormed())],
];

function* valuesAt(value: unknown, tree: PointerTree | undefined): Generator<string> {
  if (tree === undefined || typeof value === "boolean" || value === null) return;
  if (typeof value !== "object") return yield* tree.leftOut ? [`${value as string | number}`] : [];
  const inner = (name: string) => (tree.leftOut ? [tree] : [tree.children.get(name), tree.children.get("*")]);
  for (const [key, part] of Array.isArray(value) ? value.entries() : Object.entries(value))
    for (const to of inner(String(key))) yield* valuesAt(part, to);
}

/** A short value may be a part of any word or number. So "123" must be a whole word, and "DE" must stand in quotes or parentheses. */
function mask(text: string, secret: string): string {
  if (secret === wholeText) return "***";
  if (secret.length >= 8 || !text.includes(secret)) return text.replaceAll(secret, "***");
  const [before, after] = secret.length < 3 ? [`(?<=["'(])`, `(?=\\\\?["')])`] : ["(?<!\\w)", "(?!\\w)"];
  return text.replace(new RegExp(before + RegExp.escape(secret) + after, "g"), "***");
}

/** Changes errors in place, so that their classes and marks stay. Copies plain objects and lists, which may be parts of a payload. */
function hideIn(value: unknown, secrets: readonly string[], seen = new Map<unknown, object>()): unknown {
  if (typeof value === "string") return secrets.reduce(mask, value);
  if (typeof value !== "object" || value === null || seen.has(value)) return seen.get(value) ?? value;
  try {
    if (value instanceof Error)
      seen.set(value, Object.isFrozen(value) ? (Object.create(value) as Error) : value);
    else if (Array.isArray(value)) seen.set(value, value.slice());
    else if (Object.getPrototypeOf(value) === Object.prototype) seen.set(value, { ...value });
    else return value;
    for (const name of ["message", ...Object.getOwnPropertyNames(value)]) {
      const part: unknown = Reflect.get(value, name);
      // These two decide what follows from an error.
      const masked = name === "code" || name === "name" ? part : hideIn(part, secrets, seen);
      if (masked !== part) Reflect.defineProperty(seen.get(value)!, name, { value: masked, writable: true });
    }
  } catch {
    // One of its getters has thrown.
  }
  return seen.get(value) ?? value;
}
