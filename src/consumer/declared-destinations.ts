import type { DeclaredDestinations } from "../store/effects/declared-destinations.ts";
import { namesOf } from "./bind-route.ts";
import type { ConsumerDefinition } from "./definition.ts";

/** Returns the destinations that a consumer declares, and whose effects it sends to them. */
export function declaredDestinations(definition: ConsumerDefinition): DeclaredDestinations {
  const { name: consumer, formerConsumer, outbox, routes, destinations = {} } = definition;
  return {
    consumer,
    formerConsumer,
    producers: outbox?.producer === undefined ? [consumer, formerConsumer ?? []].flat() : [outbox.producer],
    destinations: Object.keys(destinations).sort(),
    routes: Object.entries(routes).flatMap(([route, own]) =>
      namesOf(route, own).map((name) => [name, route] as const),
    ),
  };
}
