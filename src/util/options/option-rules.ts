// Each options object has one table of rules. It lists the names that exist, and says which values each takes.
import { refuseOption } from "./refuse-option.ts";
import { refuseUnknownNames } from "./unknown-names.ts";

/** Checks the value of one option. Throws `invalid-option`. */
export interface Rule {
  (value: unknown, field: string): void;
  /** Whether it also gets `undefined`. */
  readonly isRequired?: boolean;
  /** For an option that may be an object of options itself: their rules. */
  readonly rules?: Readonly<Record<string, Rule>>;
}

/** The rules of all options of a type. The compiler checks that none is missing. */
export type OptionRules<Options> = { readonly [Name in keyof Options as Name & string]-?: Rule };

/**
 * Throws `invalid-option` unless it gets an object whose options all exist and follow their rules. `path` stands before the names, such
 * as `retry.` or `kafka: `. An option that is `undefined` counts as missing.
 */
export function checkOptions<Options extends object>(
  path: string,
  options: Options,
  rules: NoInfer<OptionRules<Options>>,
): void {
  refuseUnknownNames(path, options, rules);
  checkValues(path, options, rules);
}

/** `checkOptions` for an object that has further members of the package's own. Its names were checked where the user gave them. */
export function checkValues(path: string, options: object, rules: Readonly<Record<string, Rule>>): void {
  for (const [name, rule] of Object.entries(rules)) {
    const value = (options as Record<string, unknown>)[name];
    if (value !== undefined || rule.isRequired === true) rule(value, path + name);
  }
}

/** Makes a rule. `what` completes "… must be", as in `a list of names`. */
export const mustBe =
  (what: string, holds: (value: unknown) => boolean): Rule =>
  (value, field) => {
    if (!holds(value)) refuseOption(`${field} must be ${what}`, value);
  };

/** The same rule for an option that must be given. */
export const required = (rule: Rule): Rule =>
  Object.assign((value: unknown, field: string) => rule(value, field), { isRequired: true });

/** For an option that takes any value, or that is checked where it is read, such as a client or a secret. */
export const anything: Rule = () => undefined;

export const aFlag: Rule = mustBe("true or false", (value) => typeof value === "boolean");

export const aFunction: Rule = mustBe("a function", (value) => typeof value === "function");

export const aText: Rule = mustBe("a text", (value) => typeof value === "string");

export const aListOfTexts: Rule = mustBe(
  "a list of texts",
  (list) => Array.isArray(list) && list.every((item) => typeof item === "string"),
);

export const aWholeNumber = (least: number, most: number): Rule =>
  mustBe(
    `a whole number from ${least} to ${most}`,
    (value) => Number.isInteger(value) && (value as number) >= least && (value as number) <= most,
  );

export const anyOf = (...allowed: readonly string[]): Rule =>
  mustBe(allowed.length === 1 ? `"${allowed[0]}"` : `one of ${allowed.join(", ")}`, (value) =>
    allowed.includes(value as string),
  );

/** For an option that is an object of options itself. */
export const anObjectWith = <Options extends object>(rules: OptionRules<Options>): Rule =>
  Object.assign(
    (value: unknown, field: string) => checkOptions<Options>(`${field}.`, value as Options, rules),
    { rules },
  );

/** Returns rules that check only names, at every depth. For values that are checked later, such as those from the environment. */
export const namesOnly = <Rules extends Readonly<Record<string, Rule>>>(rules: Rules): Rules =>
  Object.fromEntries(
    Object.entries(rules).map(([name, { rules: inner }]): [string, Rule] => [
      name,
      (value, field) => {
        if (inner !== undefined && typeof value === "object" && value !== null && !Array.isArray(value))
          anObjectWith<object>(namesOnly(inner))(value, field);
      },
    ]),
  ) as Rules;

/** Returns those of the given options that a table of rules names. */
export const pick = <Options extends object, Rules extends object>(options: Options, rules: Rules) =>
  Object.fromEntries(Object.entries(options).filter(([name]) => name in rules)) as Pick<
    Options,
    keyof Options & keyof Rules
  >;
