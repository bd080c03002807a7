import type { StandardSchemaV1 } from "@standard-schema/spec";
import { allPaths } from "../message/former-paths.ts";
import { senderIn } from "../message/senders/sender.ts";
import { isRouteName, pathOf, type AnyRoute } from "./check-definition.ts";
import type { ConsumerDefinition } from "./definition.ts";

/** Makes a payload's JSON the message's `data`. The signature vouches for its shape. */
const anyJson: StandardSchemaV1 = {
  "~standard": { version: 1, vendor: "transactional-inbox", validate: (value) => ({ value }) },
};

/** Turns what routes imply into ordinary options: a sender's format, and the paths of former names. Wrong definitions pass, to be refused later. */
export function resolveRoutes(definition: ConsumerDefinition): ConsumerDefinition {
  const routes = definition?.routes;
  if (routes === undefined && definition?.destinations !== undefined) return { ...definition, routes: {} };
  if (typeof routes !== "object" || routes === null || Array.isArray(routes)) return definition;
  const resolved = Object.entries(routes).map(([name, route]): [string, AnyRoute] => [
    name,
    route?.webhook ? withFormerPaths(name, withSender(route)) : route,
  ]);
  return { ...definition, routes: Object.fromEntries(resolved) };
}

function withSender(route: AnyRoute): AnyRoute {
  const chosen = senderIn(route.webhook);
  return chosen
    ? { ...route, format: route.format ?? chosen.format, validate: route.validate ?? anyJson }
    : route;
}

/** The default path follows the route's name, but the sender still calls the old one. */
function withFormerPaths(name: string, route: AnyRoute): AnyRoute {
  const { webhook = {}, formerNames } = route;
  if (webhook.path !== undefined || !Array.isArray(formerNames)) return route;
  const paths = [...new Set([name, ...(formerNames as string[]).filter(isRouteName)])].map((one) =>
    pathOf(one, webhook),
  );
  const withPaths = { ...webhook, [allPaths]: paths };
  return paths.length === 1 ? route : { ...route, webhook: withPaths };
}
