// The routes that a consumer's destinations name: as `route`, and as `failureRoute`.
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { ignore, invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import type { OwnRoute } from "../relay/route-destination.ts";
import type { AskedEffect } from "../store/effects/effect.ts";
import { jsonIn, type Issues } from "./accepted-body.ts";
import { namesOf } from "./bind-route.ts";
import type { ConsumerDefinition } from "./definition.ts";
import type { DestinationDefinition, RouteDestination } from "./destination-definition.ts";

/** Whether a destination is one of the consumer's routes. */
export const isRouteDestination = (destination: unknown): destination is RouteDestination =>
  (destination as Partial<RouteDestination> | undefined)?.route !== undefined;

/** Throws `invalid-option` if a destination names a route that the consumer does not have. */
export function checkRouteNames({ routes }: ConsumerDefinition, destination: DestinationDefinition): void {
  for (const option of ["route", "failureRoute"] as const) {
    const name = (destination as Partial<RouteDestination>)[option];
    if (name !== undefined && !Object.hasOwn(routes, name))
      throw invalidOption(
        `${option} must name one of the consumer's routes, not ${showValue(name)}. The routes are: ${Object.keys(routes).join(", ") || "none"}.`,
      );
  }
}

/** Returns what a relay must know of a route. */
export function ownRoute({ name: consumer, routes }: ConsumerDefinition, name: string): OwnRoute {
  const route = routes[name]!;
  return { consumer, storesAs: namesOf(name, route)[0]!, takesWebhooks: route.webhook !== undefined };
}

/** Returns the `failureRoute` of each destination that has one. */
export const failureRoutes = (definition: ConsumerDefinition): ReadonlyMap<string, OwnRoute> =>
  new Map(
    Object.entries(definition.destinations ?? {}).flatMap(([name, destination]) => {
      const { failureRoute } = destination as Partial<RouteDestination>;
      return failureRoute === undefined ? [] : [[name, ownRoute(definition, failureRoute)] as const];
    }),
  );

/** Returns what a route will find wrong with an effect's body, which it gets as JSON. An asynchronous schema is left to the route. */
export function issuesOnRoute(
  { routes }: ConsumerDefinition,
  name: string,
  { payload }: AskedEffect,
): Issues | undefined {
  const schema = routes[name]!.validate as StandardSchemaV1 | undefined;
  const result = schema?.["~standard"].validate(payload === null ? null : jsonIn(payload));
  if (result === undefined || !("then" in result)) return result?.issues;
  return void result.then(ignore, ignore);
}
