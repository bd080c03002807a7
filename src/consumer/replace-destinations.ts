import { refuseUnknownNames } from "../util/options/unknown-names.ts";
import { madeDestinationRules, ownDestinationRules } from "./definition-rules.ts";
import type { ConsumerDefinition } from "./definition.ts";
import { isRouteDestination } from "./own-routes.ts";

/** Returns all destinations of a consumer with some replaced, for `consumer.with`. Throws `invalid-option` for an unknown name. */
export function replaceDestinations(
  { routes, destinations = {} }: ConsumerDefinition,
  replacements: object = {},
): ConsumerDefinition["destinations"] {
  refuseUnknownNames("destinations.", replacements, destinations);
  const replaced = Object.entries(destinations).map(([name, old]): [string, typeof old] => {
    const given: unknown = Object.hasOwn(replacements, name) ? Reflect.get(replacements, name) : old;
    if (given === old || typeof old === "function") return [name, given as typeof old];
    const own: object = typeof given === "function" ? { deliver: given } : (given ?? {});
    const rules = "via" in own ? madeDestinationRules : ownDestinationRules;
    const source = isRouteDestination(old) ? { ...old, validate: routes[old.route]!.validate } : old;
    // Never the old `deliver`: a replacement that lacks a function must be refused, and must not send for real.
    const { deliver: _, ...kept } = optionsOf(source, rules);
    return [name, { ...kept, ...own, ...optionsOf(own, rules) } as never];
  });
  return Object.fromEntries(replaced);
}

/** Copies the options that `rules` names. A spread would lose the methods and getters of a class. */
function optionsOf(owner: object, rules: object): Record<string, unknown> {
  const options = Object.keys(rules).map((name): [string, unknown] => {
    const value: unknown = Reflect.get(owner, name);
    const isMethod = typeof value === "function" && name !== "validate" && !Object.hasOwn(owner, name);
    return [name, isMethod ? value.bind(owner) : value];
  });
  return Object.fromEntries(options.filter(([, value]) => value !== undefined));
}
