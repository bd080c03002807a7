import type { StandardSchemaV1 } from "@standard-schema/spec";
import { InboxError, invalidOption } from "../errors.ts";
import type { EffectCheck } from "../inbox/handlers/handler-outbox.ts";
import { injectionOf, needsProvider } from "../inbox/handlers/injection.ts";
import type { Query } from "../message/query.ts";
import { describeIssues } from "../message/schema.ts";
import { withoutTimer } from "../message/timer-header.ts";
import { clockOf } from "../outbox/clock.ts";
import { withTraceMark } from "../outbox/own-trace.ts";
import { refuseNearNames } from "../util/options/unknown-names.ts";
import { destinationRules } from "../relay/destination-rules.ts";
import { showValue } from "../util/show-value.ts";
import type { RelayOptions } from "../relay/create-relay.ts";
import type { Destination } from "../relay/destination.ts";
import { routeDestination } from "../relay/route-destination.ts";
import { acceptanceOf, issuesOf } from "./accepted-body.ts";
import { named } from "./check-definition.ts";
import type { ConsumerDefinition } from "./definition.ts";
import type { DestinationDefinition } from "./destination-definition.ts";
import { onlyFitting } from "./fitting-bodies.ts";
import { checkForRoute, isRouteDestination, ownRoute } from "./own-routes.ts";
import type { Setup } from "./setup.ts";

type Destinations = RelayOptions["destinations"];

/** Makes the destinations for a relay. Throws `invalid-option`. */
export async function openDestinations(
  definition: ConsumerDefinition,
  setup: Setup,
  queryOf: (destination: string) => Query,
): Promise<Destinations> {
  const made: Record<string, Destinations[string]> = {};
  for (const [name, one] of Object.entries(definition.destinations ?? {})) {
    try {
      made[name] = isRouteDestination(one)
        ? routeDestination(ownRoute(definition, one.route))
        : await destinationOf(one, { ...setup, query: queryOf(name) });
    } catch (error) {
      throw named(`destinations.${name}`, error);
    }
  }
  return made;
}

const madeMembers = { ...destinationRules, deliver: 1, deliverBatch: 1, recipientOf: 1 };

async function destinationOf(
  given: DestinationDefinition,
  setup: Setup & { readonly query: Query },
): Promise<Destinations[string]> {
  const needed = [given, ...(Object.values(given) as unknown[])].map(injectionOf).find(Boolean);
  if (needed !== undefined) throw invalidOption(needsProvider(needed.name, "destination"));
  if (typeof given === "function") return given;
  const made = "via" in given ? await given.via!(setup) : (given as Destination);
  if ("via" in given) refuseNearNames("via: ", made ?? {}, madeMembers);
  const schema = (given as { readonly validate?: StandardSchemaV1 }).validate;
  if (schema === undefined) return made;
  return onlyFitting(schema, typeof made === "function" ? { deliver: made } : (made ?? {}));
}

/** Makes the check of each effect that a handler requests or cancels. */
export function effectCheck(definition: ConsumerDefinition): EffectCheck {
  const { destinations = {} } = definition;
  function destination(name: string): void {
    if (Object.hasOwn(destinations, name)) return;
    const names = Object.keys(destinations).join(", ") || "none";
    throw invalidEffect(`The consumer has no destination ${showValue(name)}. It declares: ${names}.`);
  }

  return {
    clock: clockOf(definition),
    destination,
    isRoute: (name) => isRouteDestination(destinations[name]),
    body(effect, call) {
      const { json } = call;
      const name = effect.destination;
      destination(name);
      const declared = destinations[name];
      if (isRouteDestination(declared)) {
        checkForRoute(definition, declared.route, effect);
        return { ...effect, headers: withTraceMark(withoutTimer(effect.headers), call), mayBePassed: true };
      }
      const schema = (declared as { readonly validate?: StandardSchemaV1 }).validate;
      if (!schema) return effect;
      const found = issuesOf(schema, name, json);
      if (!found) return { ...effect, origin: acceptanceOf(schema, effect) };
      const issues = describeIssues(found, json).join("; ");
      throw invalidEffect(`The json of an effect does not fit the schema of ${showValue(name)}: ${issues}`);
    },
  };
}

const invalidEffect = (text: string): InboxError => new InboxError("invalid-effect", text);
