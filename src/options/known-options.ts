import { InboxError, invalidOption } from "../errors.ts";
import { property } from "../message/property.ts";
import { refuseOption } from "../message/refuse-option.ts";
import { showValue } from "../message/show-value.ts";

/** The names of all options of a type. The compiler checks that none is missing. */
export type OptionNames<Options> = { readonly [Name in keyof Required<Options>]: true };

/**
 * Throws `invalid-option` unless it gets an object of options that exist, and suggests the nearest name. `path` stands before the
 * names, such as `retry.`.
 */
export function checkNames<Options extends object>(
  path: string,
  options: Options,
  known: OptionNames<Options>,
): void {
  const [unknown] = unknownNames(path, options, known);
  if (unknown !== undefined) throw invalidOption(`${unknown.text} Did you mean ${path}${unknown.nearest}?`);
}

/** Options that decide which messages count as the same. If one is lost to a typing error, messages are doubled or dropped. */
const decidesIdentity = /^(?:identity|id[A-Z].*|producer(?:Path)?|tenant.*|period|unit)$/;

const useTenantFrom = (place: string): string =>
  " Tenants are not told apart by it, so two tenants' messages with one id count as one. " +
  `Use tenantFrom: { ${place} }. If messages were applied without it, adding it makes their copies new.`;

/** Most formats must go on ignoring these options, or their stored ids would change. */
const tenantAdvice = new Map([
  ["tenantPath", useTenantFrom("path")],
  ["tenantHeader", useTenantFrom("header")],
]);

/**
 * `checkNames` for calls that have always accepted unknown options: it warns of them. It throws only for a misspelt option that
 * decides the identity of messages.
 */
export function warnOfNames<Options extends object>(
  path: string,
  options: Options | undefined,
  known: NoInfer<OptionNames<Options>>,
): void {
  for (const { name, text, nearest, edits } of unknownNames(path, options ?? {}, known)) {
    const question = edits <= 3 ? ` Did you mean ${nearest}?` : "";
    if (edits <= 2 && decidesIdentity.test(nearest) && property(options, nearest) === undefined)
      throw invalidOption(
        `${text}${question} It decides the ids. If messages were applied without it, adding it makes their copies new.`,
      );
    const advice = Object.hasOwn(known, "tenantFrom") ? tenantAdvice.get(name) : undefined;
    warnOfOption(`${text} It is ignored.${advice ?? question}`);
  }
}

const warnedOf = new Set<string>();
const mostWarnings = 100;

/** `warnOfNames` for what is passed again and again, such as a filter. Warns once of each name, never throws, and returns `given`. */
export function withKnownNames<Given extends object | undefined>(
  path: string,
  given: Given,
  known: NoInfer<OptionNames<NonNullable<Given>>>,
): Given {
  for (const name in given) {
    if (Object.hasOwn(known, name) || warnedOf.has(path + name) || warnedOf.size >= mostWarnings) continue;
    for (const { text, nearest, edits } of unknownNames(path, { [name]: property(given, name) }, known)) {
      warnedOf.add(path + name);
      warnOfOption(`${text} It is ignored.${edits <= 3 ? ` Did you mean ${nearest}?` : ""}`);
    }
  }
  return given;
}

/** Warns of a wrong option that does no harm. There may be no logger yet, so it is a warning of the process. */
export const warnOfOption = (text: string): void => process.emitWarning(text, { code: "INBOX_OPTION" });

/** Runs the check of an option that has always been accepted. If it fails, warns and returns `fallback`. */
export function orWarn<Value>(check: () => Value, fallback: NoInfer<Value>): Value {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof InboxError)) throw error;
    warnOfOption(`${error.message} Using ${showValue(fallback)}.`);
    return fallback;
  }
}

interface UnknownName {
  readonly name: string;
  readonly text: string;
  readonly nearest: string;
  readonly edits: number;
}

function unknownNames(path: string, options: unknown, known: object): readonly UnknownName[] {
  if (typeof options !== "object" || options === null)
    refuseOption(`${path.replace(/\W+$/, "") || "This call"} needs an object of options`, options);
  return Object.entries(options)
    .filter(([name, value]) => value !== undefined && !Object.hasOwn(known, name))
    .map(([name]) => ({
      name,
      text: `There is no option ${path}${showValue(name).slice(1, -1)}.`,
      ...Object.keys(known)
        .map((nearest) => ({ nearest, edits: editsBetween(name.slice(0, 64), nearest) }))
        .reduce((best, other) => (other.edits < best.edits ? other : best), { nearest: "", edits: Infinity }),
    }));
}

/** Returns the option, or the first of its allowed values. Throws `invalid-option` for any other value. */
export function oneOf<Value extends string>(
  field: string,
  value: Value | undefined,
  allowed: readonly [Value, ...Value[]],
): Value {
  if (value === undefined) return allowed[0];
  if (allowed.includes(value)) return value;
  throw invalidOption(`${field} must be one of ${allowed.join(", ")}; got ${showValue(value)}.`);
}

/** Returns the option, or its default. Throws `invalid-option` for anything but true and false. */
export function trueOrFalse(field: string, value: boolean | undefined, fallback: boolean): boolean {
  if (value === undefined) return fallback;
  if (typeof value === "boolean") return value;
  throw invalidOption(`${field} must be true or false; got ${showValue(value)}.`);
}

/** How many letters must be added, removed or changed to turn one word into the other, ignoring case. */
function editsBetween(a: string, b: string): number {
  const [from, to] = [a.toLowerCase(), b.toLowerCase()];
  let row = Array.from({ length: to.length + 1 }, (_, i) => i);
  for (let i = 1; i <= from.length; i++) {
    const next = [i];
    for (let j = 1; j <= to.length; j++) {
      const change = row[j - 1]! + (from[i - 1] === to[j - 1] ? 0 : 1);
      next.push(Math.min(change, row[j]! + 1, next[j - 1]! + 1));
    }
    row = next;
  }
  return row[to.length]!;
}
