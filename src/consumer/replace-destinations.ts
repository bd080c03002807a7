import { invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { madeDestinationRules, ownDestinationRules } from "./definition-rules.ts";
import type { ConsumerDefinition } from "./definition.ts";
import { isRouteDestination } from "./own-routes.ts";

type Options = Readonly<Record<string, unknown>>;

/** Returns all destinations of a consumer with some replaced, for `consumer.with`. Throws `invalid-option` for an unknown name. */
export function replaceDestinations(
  { routes, destinations = {} }: ConsumerDefinition,
  replacements: object = {},
): ConsumerDefinition["destinations"] {
  const unknown = Object.keys(replacements).find((name) => !Object.hasOwn(destinations, name));
  if (unknown !== undefined)
    throw invalidOption(
      `There is no destination ${showValue(unknown)} to replace. The destinations are: ${Object.keys(destinations).join(", ") || "none"}.`,
    );
  const replaced = Object.entries(destinations).map(([name, old]): [string, typeof old] => {
    const given: unknown = Object.hasOwn(replacements, name) ? Reflect.get(replacements, name) : old;
    if (given === old || typeof old === "function") return [name, given as typeof old];
    const own = (typeof given === "function" ? { deliver: given } : (given ?? {})) as Options;
    const rules = own["via"] ? madeDestinationRules : ownDestinationRules;
    const source = isRouteDestination(old) ? { ...old, validate: routes[old.route]!.validate } : old;
    // Never the old `deliver`: a replacement that lacks a function must be refused, and must not send for real.
    const { deliver: _, ...kept } = optionsOf(source, rules);
    return [name, { ...kept, ...own, ...optionsOf(own, rules) } as never];
  });
  return Object.fromEntries(replaced);
}

/** Copies the options that `rules` names. A spread would lose the methods and getters of a class. */
function optionsOf(owner: object, rules: object): Options {
  const options = Object.keys(rules).map((name): [string, unknown] => {
    const value: unknown = Reflect.get(owner, name);
    const isMethod = typeof value === "function" && name !== "validate" && !Object.hasOwn(owner, name);
    return [name, isMethod ? value.bind(owner) : value];
  });
  return Object.fromEntries(options.filter(([, value]) => value !== undefined));
}
