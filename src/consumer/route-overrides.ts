import { isDeepStrictEqual } from "node:util";
import { showValue } from "../util/show-value.ts";
import { routeOverrideRules } from "./definition-rules.ts";
import type { ConsumerChanges, ConsumerDefinition } from "./definition.ts";
import type { RouteOverrides } from "./route-definition.ts";

type Routes = ConsumerDefinition["routes"];

/** The options among these changes that a route may have too. */
const replacedBy = (changes: ConsumerChanges): readonly (keyof RouteOverrides)[] =>
  (Object.keys(routeOverrideRules) as (keyof RouteOverrides)[]).filter((name) => changes[name] !== undefined);

/** Takes the options that `with` replaces out of the routes. Otherwise a route's own would win. */
export function withoutOverrides(routes: Routes, changes: ConsumerChanges): Routes {
  const replaced = replacedBy(changes);
  if (replaced.length === 0) return routes;
  const unset = Object.fromEntries(replaced.map((name) => [name, undefined]));
  return Object.fromEntries(Object.entries(routes).map(([name, route]) => [name, { ...route, ...unset }]));
}

/** Returns a warning for each option of a route that gets another value. `retry` has none, because tests replace it on purpose. */
export function overrideWarnings(routes: Routes, changes: ConsumerChanges): readonly string[] {
  const options = replacedBy(changes).filter((option) => option !== "retry");
  return Object.entries(routes).flatMap(([name, route]) =>
    options
      .filter((option) => route[option] !== undefined && !isDeepStrictEqual(route[option], changes[option]))
      .map(
        (option) =>
          `with({ ${shown(option, changes[option])} }) replaces the option ${shown(option, route[option])} of the route ${showValue(name)}. ` +
          `If that route needs its own value, set ${option} in defineConsumer instead.`,
      ),
  );
}

const shown = (option: string, value: unknown): string =>
  typeof value === "object" ? option : `${option}: ${showValue(value)}`;
