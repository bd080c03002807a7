import { invalidOption } from "../errors.ts";
import { showValue } from "../message/show-value.ts";
import { refuseUnknownNames } from "./unknown-names.ts";

/** The names of all options of a type. The compiler checks that none is missing. */
export type OptionNames<Options> = { readonly [Name in keyof Required<Options>]: true };

/** Throws `invalid-option` for an option that does not exist, and returns the options. */
export function checkNames<Options extends object | undefined>(
  path: string,
  options: Options,
  known: NoInfer<OptionNames<NonNullable<Options>>>,
): Options {
  refuseUnknownNames(path, options ?? {}, known);
  return options;
}

/** Warns of a wrong option that does no harm. There may be no logger yet, so it is a warning of the process. */
export const warnOfOption = (text: string): void => process.emitWarning(text, { code: "INBOX_OPTION" });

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
