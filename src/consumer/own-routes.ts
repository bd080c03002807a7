// The routes that a consumer's destinations name: as `route`, `failureRoute` or `resultRoute`.
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { ignore, InboxError, invalidOption } from "../errors.ts";
import { schemasOfType } from "../inbox/handlers/by-type.ts";
import { ignoresType } from "../inbox/handlers/ignoring.ts";
import { descentOf } from "../message/descent.ts";
import { describeIssues } from "../message/schema.ts";
import { showValue } from "../util/show-value.ts";
import { isEffectResult } from "../relay/effect-result.ts";
import type { OwnRoute } from "../relay/route-destination.ts";
import type { AskedEffect } from "../store/effects/effect.ts";
import type { ResultRoute } from "../store/effects/result-routes.ts";
import { jsonIn } from "./accepted-body.ts";
import { namesOf } from "./bind-route.ts";
import { declaredDestinations } from "./declared-destinations.ts";
import type { ConsumerDefinition } from "./definition.ts";
import type { DestinationDefinition, RouteDestination } from "./destination-definition.ts";

/** Whether a destination is one of the consumer's routes. */
export const isRouteDestination = (destination: unknown): destination is RouteDestination =>
  (destination as Partial<RouteDestination> | undefined)?.route !== undefined;

/** Throws `invalid-option` if a destination names a route that the consumer does not have, or that would drop its messages. */
export function checkRouteNames(definition: ConsumerDefinition, destination: DestinationDefinition): void {
  const { routes, protect } = definition;
  for (const option of ["route", "failureRoute", "resultRoute"] as const) {
    const name = (destination as Partial<RouteDestination>)[option];
    if (name === undefined || name === false) continue;
    if (!Object.hasOwn(routes, name))
      throw invalidOption(
        `${option} must name one of the consumer's routes, not ${showValue(name)}. The routes are: ${Object.keys(routes).join(", ") || "none"}.`,
      );
    if (protect?.kind === "versions" && routes[name]!.protect === undefined)
      throw invalidOption(
        `The route ${name} inherits protect: versions(…), which would drop a message whose version is known. Add this to the route: protect: ids().`,
      );
    if (option === "resultRoute") checkResultRoute(definition, name);
  }
}

/** A handler returns money on what this route gets, so nothing but the fate of an effect may reach it. */
function checkResultRoute(definition: ConsumerDefinition, name: string): void {
  const { name: consumer, routes, destinations = {} } = definition;
  const { validate, webhook, handler } = routes[name]!;
  const refuse = (why: string): InboxError => invalidOption(`The route ${name} is a resultRoute, so ${why}`);
  const descent = descentOf(consumer);
  if (descent?.version !== undefined)
    throw refuse(
      "its consumer cannot have a version in its name. Versions share their effects, and only one of them would get each result. " +
        `Use name: "${descent.name}", handlerVersion: "${descent.version}". If "${consumer}" has run already, rename it as docs/operations/adopting.md says.`,
    );
  if (!isEffectResult(validate))
    throw refuse("it must check its messages. Add this to the route: validate: effectResult(schema).");
  if (webhook !== undefined) throw refuse("it cannot have a webhook. Give that a route of its own.");
  if (ignoresType(handler, "effect-result"))
    throw refuse("its handler must take the type effect-result. Use a plain function.");
  for (const option of ["route", "failureRoute"] as const)
    if (Object.values(destinations).some((one) => (one as Partial<RouteDestination>)[option] === name))
      throw refuse(`it cannot be the ${option} of a destination too. Give that a route of its own.`);
}

/** Returns what a relay must know of a route. */
export function ownRoute({ name: consumer, routes, protect }: ConsumerDefinition, name: string): OwnRoute {
  const route = routes[name]!;
  return {
    consumer,
    storesAs: namesOf(name, route)[0]!,
    takesWebhooks: route.webhook !== undefined,
    isParallel: route.keyless === "parallel" || (route.protect ?? protect)?.kind === "versions",
  };
}

/** Returns the `failureRoute` of each destination that has one. */
export const failureRoutes = (definition: ConsumerDefinition): ReadonlyMap<string, OwnRoute> =>
  new Map(
    Object.entries(definition.destinations ?? {}).flatMap(([name, destination]) => {
      const { failureRoute } = destination as Partial<RouteDestination>;
      return failureRoute === undefined ? [] : [[name, ownRoute(definition, failureRoute)] as const];
    }),
  );

/** Returns the `resultRoute` of each destination that states one, for the consumer's effects and those of its former name. */
export function resultRoutes(definition: ConsumerDefinition): readonly ResultRoute[] {
  const { destinations = {} } = definition;
  const { consumer, producers } = declaredDestinations(definition);
  return Object.entries(destinations).flatMap(([destination, one]) => {
    const { resultRoute } = one as Partial<RouteDestination>;
    if (resultRoute === undefined) return [];
    const storesAs = resultRoute === false ? undefined : ownRoute(definition, resultRoute).storesAs;
    return producers.map((producer) => ({ destination, producer, consumer, storesAs }));
  });
}

/** No handler lists this type, so it shows what happens to all others. */
const noType = "\0";

/** Throws `invalid-effect` if a route would ignore an effect's type, or refuse its body as JSON. An asynchronous schema is left to the route. */
export function checkForRoute(
  { routes }: ConsumerDefinition,
  name: string,
  { type, payload }: AskedEffect,
): void {
  const { handler, validate } = routes[name]!;
  const invalid = (why: string): InboxError =>
    new InboxError("invalid-effect", `The route ${name} cannot take this effect. ${why}`);
  if (ignoresType(handler, type ?? noType))
    throw invalid(
      `Its handler takes no message ${type === undefined ? "without a type" : `of the type ${showValue(type)}`}.`,
    );
  const json = payload === null ? null : jsonIn(payload);
  for (const schema of validate === undefined
    ? schemasOfType(handler, type)
    : [validate as StandardSchemaV1]) {
    const result = schema["~standard"].validate(json);
    if ("then" in result) result.then(ignore, ignore);
    else if (result.issues)
      throw invalid(
        `As JSON, its body does not fit the schema: ${describeIssues(result.issues, json).join("; ")}`,
      );
  }
}
