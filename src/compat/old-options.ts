import { invalidOption } from "../errors.ts";
import { refuseOption } from "../message/refuse-option.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { postgres, type PostgresOptions } from "../store/postgres.ts";
import type { Store } from "../store/store.ts";
import { tuning } from "../util/tuning.ts";
import { wholeNumber } from "../options/whole-number.ts";

/** Checks the value of an old option, and returns the constants that it replaces. */
export type Rule<Value> = (value: Value, name: string) => object;

/** The options that a table of rules takes. */
export type OptionsOf<Rules> = {
  readonly [Name in keyof Rules]?: (Rules[Name] extends Rule<infer Value> ? Value : never) | undefined;
};

/** A whole number for the constant `target`, by default that of the same name. */
export const whole =
  (least: number, most: number, target?: string): Rule<number> =>
  (value, name) => ({ [target ?? name]: wholeNumber(name, value, value, least, most) });

/** Up to a day. */
export const milliseconds = (target?: string): Rule<number> => whole(1, 86_400_000, target);

/** A number that need not be whole. */
export const between =
  (least: number, most: number): Rule<number> =>
  (value, name) =>
    typeof value === "number" && value >= least && value <= most
      ? { [name]: value }
      : refuseOption(`${name} must be a number from ${least} to ${most}`, value);

/** A function, by default a clock. */
export const callback =
  <Value = () => number>(target?: string): Rule<Value> =>
  (value, name) =>
    typeof value === "function"
      ? { [target ?? name]: value }
      : refuseOption(`${name} must be a function`, value);

/** An option that means nothing any more. */
export const obsolete =
  <Value>(reason: string): Rule<Value> =>
  (_, name) => {
    warnOfOption(`The option ${name} has no effect any more: ${reason}.`);
    return {};
  };

/** The option `random`, which several functions had. */
export const random: Rule<() => number> = obsolete("delays use Math.random");

/** Says that an option does not do what it did. */
export const warnOfOption = (text: string): void => process.emitWarning(text, { code: "INBOX_OLD_OPTION" });

/** Takes the old options out, and passes on what they mean. Returns the same object if it has none. Throws `invalid-option`. */
export function adapt<Options>(options: Options, rules: Readonly<Record<string, Rule<never>>>): Options {
  const given = Object(options) as Record<string | symbol, never>;
  const old = Object.entries(rules).filter(([name]) => given[name] !== undefined);
  if (old.length === 0) return options;
  const values: unknown = Object.assign(
    {},
    given[tuning],
    ...old.map(([name, rule]) => rule(given[name]!, name)),
  );
  const rest = { ...given };
  for (const [name] of old) delete rest[name];
  return { ...rest, [tuning]: values } as Options;
}

/** Throws `invalid-option` if an option is given under both of its names. */
export function notBoth(pair: Readonly<Record<string, unknown>>): void {
  if (!Object.values(pair).includes(undefined))
    throw invalidOption(`Give either ${Object.keys(pair).join(" or ")}.`);
}

/** @deprecated Give these to `postgres(pool, options)`, and pass the store. */
export type PoolOptions = Pick<PostgresOptions, "schema" | "connectTimeoutMs" | "payloadKeys">;

/** Makes a store of a pool and its options, and returns the other options. A store stays as it is. */
export function storeOf<Options extends object>(
  given: unknown,
  options: Options & PoolOptions,
): readonly [Store, Options] {
  const { schema, connectTimeoutMs, payloadKeys, ...rest } = options;
  const isStore = isSchemaStores(given) || "sealer" in Object(given);
  if (!isStore) return [postgres(given, { schema, connectTimeoutMs, payloadKeys }), rest as Options];
  if ((schema ?? connectTimeoutMs ?? payloadKeys) !== undefined)
    warnOfOption(
      "schema, connectTimeoutMs and payloadKeys have no effect beside a store. Give them to postgres(pool, options).",
    );
  return [given as Store, rest as Options];
}
