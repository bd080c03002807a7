import { InboxError, invalidOption } from "../errors.ts";
import { retentionFrom } from "../inbox/options.ts";
import { storedName } from "../inbox/routing/source-names.ts";
import { toFormat } from "../message/formats/formats.ts";
import { senderIn } from "../message/senders/sender.ts";
import { showValue } from "../util/show-value.ts";
import { checkOptions, checkValues } from "../util/options/option-rules.ts";
import { nearName, refuseUnknownNames } from "../util/options/unknown-names.ts";
import { sendersOf } from "../webhooks/http-options.ts";
import { checkIgnoredStatus } from "./check-ignored-status.ts";
import { readDeadLetters } from "./dead-letters.ts";
import {
  consumerRules,
  madeDestinationRules,
  ownDestinationRules,
  ownReceiverRules,
  routeDestinationRules,
  routeRules,
  routeWebhookRules,
  type AnyRoute,
} from "./definition-rules.ts";
import type { ConsumerDefinition } from "./definition.ts";
import type { DestinationDefinition, MadeDestination, OwnDestination } from "./destination-definition.ts";
import { historyWindow } from "./history-window.ts";
import { checkRouteNames, isRouteDestination } from "./own-routes.ts";
import type { Webhook } from "./route-definition.ts";
import { checkScheduledRoute } from "./schedules/schedule-option.ts";
import { refuseSharedTypes } from "./shared-types.ts";

export { makesPool, type AnyRoute } from "./definition-rules.ts";

/** Other names could be ones under which earlier releases have stored messages, such as `process` or `kafka:payments`. */
export const isRouteName = (name: string): boolean => /^[a-z][\w-]{0,63}$/i.test(name) && name !== "process";

/** The path at which a route takes its webhooks. */
export const pathOf = (name: string, webhook: Webhook): string => webhook.path ?? `/webhooks/${name}`;

/** Puts the name of a route or a destination before the errors of its options. */
export function named(part: string, error: unknown): unknown {
  const isOfOption = error instanceof InboxError && error.code === "invalid-option";
  return isOfOption ? invalidOption(`${part}: ${error.message}`) : error;
}

/** Checks all that needs neither a secret nor a connection, because a build may import the module without them. Throws `invalid-option`. */
export function checkDefinition(definition: ConsumerDefinition): void {
  checkOptions("", definition, consumerRules);
  const { routes, destinations = {} } = definition;
  if (Object.keys(routes).length === 0) {
    if (Object.keys(destinations).length === 0)
      throw invalidOption("routes needs at least one route, unless the consumer has a destination.");
    retentionFrom(definition.retention);
  }
  checkEach("routes", routes, checkRoute);
  checkEach("routes", routes, (name, route) => {
    if (route.schedule !== undefined) checkScheduledRoute(name, route, definition);
  });
  checkEach("routes", routes, (_, route) => checkIgnoredStatus(route, definition));
  checkEach("routes", routes, (_, { history }) => void historyWindow(history, definition.retention));
  checkEach("destinations", destinations, checkDestination);
  checkEach("destinations", destinations, (_, destination) => checkRouteNames(definition, destination));
  checkEach("routes", routes, (_, { deadLetters }) => void readDeadLetters(deadLetters, destinations));
  refuseShared("name", routes, (own, { formerNames = [] }) => [own, ...formerNames].map(storedName));
  refuseShared("path", routes, (own, { webhook }) => (webhook === undefined ? [] : [pathOf(own, webhook)]));
  refuseSharedTypes(definition);
}

function checkEach<Part>(
  option: string,
  parts: Readonly<Record<string, Part>>,
  check: (name: string, part: Part) => void,
): void {
  for (const [name, part] of Object.entries(parts)) {
    try {
      check(name, part);
    } catch (error) {
      throw named(`${option}.${name}`, error);
    }
  }
}

function checkRoute(name: string, route: AnyRoute): void {
  if (!isRouteName(name))
    throw invalidOption(
      'The name of a route has letters, digits, "-" and "_", begins with a letter, and is not "process".',
    );
  if (typeof route !== "object")
    throw invalidOption("A route must be an object, such as { format, handler }.");
  checkOptions("", route, routeRules);
  refuseOptionsIn(route.handler);
  const { source, webhook, format } = route;
  if (route.ignore !== undefined && format === "idempotency-key")
    throw invalidOption(
      'ignore is not for the format "idempotency-key", because each such request needs an answer.',
    );
  if (source !== undefined && webhook !== undefined)
    throw invalidOption("A route has a source or a webhook. For both, give two routes the same handler.");
  const hasFormat = format !== undefined && (format !== "idempotency-key" || webhook === undefined);
  if (hasFormat && toFormat(format as never).findsTenant === true && route.tenant !== undefined)
    throw invalidOption(
      "The format reads the tenant from each message, so tenant would be ignored. Give only one of them.",
    );
  if (webhook !== undefined) checkWebhook(route, webhook);
  for (const option of ["mode", "maxInHand", "maxInHandBytes", "kept"] as const)
    if (route[option] !== undefined && webhook !== undefined)
      throw invalidOption(`${option} is for a route with a source.`);
}

/** An option beside `handleBatch` would be ignored. The object may have helpers and state, and an instance of a class may have any member. */
function refuseOptionsIn(handler: object): void {
  if (Object.getPrototypeOf(handler) !== Object.prototype) return;
  for (const [name, value] of Object.entries(handler)) {
    const option = nearName(name, { ...consumerRules, ...routeRules });
    if (option !== undefined && (option === "retry" || /number|string|boolean/.test(typeof value)))
      throw invalidOption(
        `There is no option handler.${name}. Give ${option} to the route or the consumer, or rename your own member.`,
      );
  }
}

function checkWebhook({ format, handler }: AnyRoute, webhook: Webhook): void {
  checkOptions("webhook.", webhook, routeWebhookRules);
  const chosen = senderIn(webhook);
  if (chosen !== undefined && format !== chosen.format && chosen.formatOptions.length > 0)
    throw invalidOption(
      `The route's format replaces the sender's, so the sender's ${chosen.formatOptions.join(" and ")} would be ignored. Leave one of them out.`,
    );
  if (format === undefined)
    throw invalidOption(
      "A route with a webhook needs a format, which says where a message has its id. Use a sender, as in webhook: stripe({ secret }), or write format: formats.json({ producer, idPath }).",
    );
  if (typeof handler !== "function")
    throw invalidOption("The handler of a webhook takes one message, so it cannot have handleBatch.");
  if (webhook.receiver !== undefined) refuseUnknownNames("webhook.", webhook, ownReceiverRules);
  else if ((webhook.verify ?? webhook.principal ?? chosen) === undefined)
    throw invalidOption(
      "A webhook needs verify. Otherwise anyone could send messages. Set verify: false if a proxy in front of it checks requests.",
    );
  if (format === "idempotency-key" || webhook.receiver !== undefined || webhook.keepFailed !== undefined)
    return;
  const read = toFormat(format);
  if (read.name !== "as4" && sendersOf(webhook, read).length === 0)
    throw invalidOption(
      "Without a sender preset, only you know what must become of a request that fails. Add one of these lines to webhook:\n" +
        "  keepFailed: true, // Store it, and apply it later. For a notification, as of a payment.\n" +
        "  keepFailed: false, // Never apply it later. For a caller that acts on your answer, such as a sign-in hook.",
    );
}

function checkDestination(_name: string, destination: DestinationDefinition): void {
  if (typeof destination === "function") return;
  if (isRouteDestination(destination)) return checkOptions<object>("", destination, routeDestinationRules);
  const { via, deliver } = (destination ?? {}) as Partial<OwnDestination & MadeDestination>;
  if (typeof (via ?? deliver) !== "function")
    throw invalidOption(
      "A destination needs the function deliver, or via: () => httpDestination({ url }) or the like, or the name of a route.",
    );
  const rules = via === undefined ? ownDestinationRules : madeDestinationRules;
  try {
    refuseUnknownNames("", destination, rules);
  } catch (error) {
    const advice =
      "A built-in destination and all its options go into via: () => httpDestination({ url, rateLimit }).";
    throw invalidOption(`${(error as Error).message} ${advice}`);
  }
  checkValues("", destination, rules);
}

function refuseShared(
  what: string,
  routes: ConsumerDefinition["routes"],
  valuesOf: (name: string, route: AnyRoute) => readonly string[],
): void {
  const owners = new Map<string, string>();
  for (const [name, route] of Object.entries(routes)) {
    for (const value of valuesOf(name, route)) {
      const other = owners.get(value) ?? name;
      if (other !== name)
        throw invalidOption(
          `The routes ${other} and ${name} both have the ${what} ${showValue(value)}, so their messages could not be told apart.`,
        );
      owners.set(value, name);
    }
  }
}
