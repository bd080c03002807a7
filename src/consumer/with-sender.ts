import type { StandardSchemaV1 } from "@standard-schema/spec";
import { senderIn } from "../message/senders/sender.ts";
import { type AnyRoute } from "./check-definition.ts";
import type { ConsumerDefinition } from "./definition.ts";
import { withTickOptions } from "./schedules/schedule-option.ts";

/** Makes a payload's JSON the message's `data`. The signature vouches for its shape. */
const anyJson: StandardSchemaV1 = {
  "~standard": { version: 1, vendor: "transactional-inbox", validate: (value) => ({ value }) },
};

/** Turns what routes imply into ordinary options, such as a sender's format. Wrong definitions pass, to be refused later. */
export function resolveRoutes(definition: ConsumerDefinition): ConsumerDefinition {
  const routes = definition?.routes;
  if (routes === undefined && definition?.destinations !== undefined) return { ...definition, routes: {} };
  if (typeof routes !== "object" || routes === null || Array.isArray(routes)) return definition;
  const resolved = Object.entries(routes).map(([name, route]): [string, AnyRoute] => [
    name,
    route?.webhook ? withSender(route) : route?.schedule ? withTickOptions(route, definition) : route,
  ]);
  return { ...definition, routes: Object.fromEntries(resolved) };
}

function withSender(route: AnyRoute): AnyRoute {
  const chosen = senderIn(route.webhook);
  return chosen
    ? { ...route, format: route.format ?? chosen.format, validate: route.validate ?? anyJson }
    : route;
}
