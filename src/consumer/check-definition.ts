import type { StandardSchemaV1 } from "@standard-schema/spec";
import { destinationNames } from "../relay/destination-names.ts";
import { webhookOptionNames } from "../webhooks/option-names.ts";
import { InboxError, invalidOption } from "../errors.ts";
import { checkHandler } from "../inbox/handler.ts";
import { inboxOptionNames, retentionFrom } from "../inbox/options.ts";
import { storedName } from "../inbox/routing/source-names.ts";
import { checkConsumer, refuseInvisible } from "../message/check-name.ts";
import { toFormat } from "../message/formats/formats.ts";
import { refuseOption } from "../message/refuse-option.ts";
import { senderIn } from "../message/senders/sender.ts";
import { showValue } from "../message/show-value.ts";
import { checkNames, oneOf, type OptionNames } from "../options/known-options.ts";
import { shapeOf } from "../store/drivers/shapes.ts";
import { readDeadLetters } from "./dead-letters.ts";
import type { ConsumerDefinition } from "./definition.ts";
import type { DestinationDefinition, MadeDestination, OwnDestination } from "./destination-definition.ts";
import { destinationWindow, historyWindow } from "./history-window.ts";
import type { RouteOverrides, Webhook } from "./route-definition.ts";

/** A route, whatever its types. */
export type AnyRoute = ConsumerDefinition["routes"][string];

const { store: _1, consumer: _2, payloadSchema: _3, transactions: _4, ...ofInbox } = inboxOptionNames;

const consumerNames: OptionNames<ConsumerDefinition> = {
  ...ofInbox,
  name: true,
  pool: true,
  schema: true,
  schemas: true,
  payloadKeys: true,
  prepare: true,
  stopTimeoutMs: true,
  workerLeaseMs: true,
  stalledAfterMs: true,
  listen: true,
  routes: true,
  destinations: true,
};

/** The options of a consumer that a route can replace for itself. */
export const routeOverrideNames: OptionNames<RouteOverrides> = {
  handlerVersion: true,
  protect: true,
  keepResults: true,
  retry: true,
  order: true,
  isolation: true,
  handlerTimeoutMs: true,
  lanes: true,
};

const routeNames: OptionNames<AnyRoute> = {
  source: true,
  webhook: true,
  format: true,
  tenant: true,
  validate: true,
  ignore: true,
  decodeJsonValues: true,
  history: true,
  deadLetters: true,
  handler: true,
  transactions: true,
  formerNames: true,
  ...routeOverrideNames,
  mode: true,
  maxInHand: true,
  maxInHandBytes: true,
  kept: true,
};

/** The options of a route's `webhook`. */
export const webhookNames: OptionNames<Webhook> = { ...webhookOptionNames, path: true, receiver: true };

const { maxBatch: _9, ...ofDelivery } = destinationNames;
const ownNames: OptionNames<OwnDestination> = {
  history: true,
  validate: true,
  deliver: true,
  recipientOf: true,
  ...ofDelivery,
};

/** Other names could be those of the lower-level calls, such as `process` or `kafka:payments`. */
export const isRouteName = (name: string): boolean => /^[a-z][\w-]{0,63}$/i.test(name) && name !== "process";

/** The path at which a route takes its webhooks. */
export const pathOf = (name: string, webhook: Webhook): string => webhook.path ?? `/webhooks/${name}`;

/** Whether the option `pool` makes a pool. The client of `postgres` is a function too. */
export const makesPool = (
  pool: ConsumerDefinition["pool"],
): pool is Extract<typeof pool, (url: string) => unknown> => typeof pool === "function" && !("end" in pool);

/** Puts the name of a route or a destination before the errors of its options. */
export function named(part: string, error: unknown): unknown {
  const isOfOption = error instanceof InboxError && error.code === "invalid-option";
  return isOfOption ? invalidOption(`${part}: ${error.message}`) : error;
}

/** Checks all that needs neither a secret nor a connection, because a build may import the module without them. Throws `invalid-option`. */
export function checkDefinition(definition: ConsumerDefinition): void {
  checkNames("", definition, consumerNames);
  const { name, pool, orm, routes, destinations = {} } = definition;
  checkConsumer("name", name);
  refuseInvisible("name", name);
  // Its value is not shown, because a connection string holds a password.
  if (!makesPool(pool) && shapeOf(pool) !== "pg pool" && shapeOf(pool) !== "postgres.js")
    throw invalidOption(
      "pool must be a pool, or a function such as (url) => new pg.Pool({ connectionString: url }).",
    );
  if (orm !== undefined && (typeof orm !== "function" || shapeOf(orm) !== "other"))
    throw invalidOption("orm must be a function that makes your ORM, such as (pool) => drizzle(pool).");
  if (entriesOf("routes", routes).length === 0) {
    if (entriesOf("destinations", destinations).length === 0)
      throw invalidOption("routes needs at least one route, unless the consumer has a destination.");
    retentionFrom(definition.retention);
  }
  checkEach("routes", routes, checkRoute);
  checkEach("routes", routes, (_, { history }) => void historyWindow(history, definition.retention));
  checkEach("destinations", destinations, checkDestination);
  checkEach("routes", routes, (_, { deadLetters }) => void readDeadLetters(deadLetters, destinations));
  refuseShared("name", routes, (own, { formerNames = [] }) => [own, ...formerNames].map(storedName));
  refuseShared("path", routes, (own, { webhook }) => (webhook === undefined ? [] : [pathOf(own, webhook)]));
}

function entriesOf<Part>(option: string, parts: Readonly<Record<string, Part>>): readonly [string, Part][] {
  if (typeof parts !== "object" || parts === null || Array.isArray(parts))
    throw invalidOption(`${option} must be an object that has them by name.`);
  return Object.entries(parts);
}

function checkEach<Part>(
  option: string,
  parts: Readonly<Record<string, Part>>,
  check: (name: string, part: Part) => void,
): void {
  for (const [name, part] of entriesOf(option, parts)) {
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
  checkNames("", route, routeNames);
  const { source, webhook, format, formerNames = [] } = route;
  checkHandler(route.handler);
  checkSchema(route.validate);
  if (route.ignore !== undefined && typeof route.ignore !== "function")
    refuseOption('ignore must be a function, such as (message) => message.type === "ping"', route.ignore);
  if (route.ignore !== undefined && format === "idempotency-key")
    throw invalidOption(
      'ignore is not for the format "idempotency-key", because each such request needs an answer.',
    );
  if (route.decodeJsonValues !== undefined && typeof route.decodeJsonValues !== "boolean")
    refuseOption("decodeJsonValues must be true or false", route.decodeJsonValues);
  oneOf("transactions", route.transactions, ["own", "shared", "auto"]);
  if (route.tenant !== undefined && typeof route.tenant !== "string")
    throw invalidOption("tenant must be a name. If it differs between messages, give the format tenantFrom.");
  refuseInvisible("tenant", route.tenant);
  if (!Array.isArray(formerNames) || formerNames.some((one) => typeof one !== "string"))
    refuseOption('formerNames must be a list of names, such as ["rabbitmq:payments"]', formerNames);
  if (source !== undefined && typeof source !== "function")
    throw invalidOption(
      "source must be a function, such as (route) => rabbitmq({ ...route, client, queue }).",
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

function checkWebhook({ format, handler }: AnyRoute, webhook: Webhook): void {
  if (typeof webhook === "function")
    throw invalidOption(
      "webhook must be an object. Call a sender with its options, as in stripe({ secret }).",
    );
  checkNames("webhook.", webhook, webhookNames);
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
  if (webhook.receiver !== undefined)
    checkNames("webhook.", webhook as object, { path: true, receiver: true });
  else if ((webhook.verify ?? webhook.principal ?? chosen) === undefined)
    throw invalidOption(
      "A webhook needs verify. Otherwise anyone could send messages. Set verify: false if a proxy in front of it checks requests.",
    );
}

function checkDestination(_name: string, destination: DestinationDefinition): void {
  if (typeof destination === "function") return;
  const { via, deliver, validate, history } = (destination ?? {}) as Partial<
    OwnDestination & MadeDestination
  >;
  destinationWindow(history);
  if (typeof (via ?? deliver) !== "function")
    throw invalidOption(
      "A destination needs the function deliver, or via: () => httpDestination({ url }) or the like.",
    );
  try {
    checkNames(
      "",
      destination as object,
      via === undefined ? ownNames : { via: true, validate: true, history: true },
    );
  } catch (error) {
    const advice =
      "A built-in destination and all its options go into via: () => httpDestination({ url, rateLimit }).";
    throw invalidOption(`${(error as Error).message} ${advice}`);
  }
  checkSchema(validate);
}

function checkSchema(schema: unknown): void {
  if (schema === undefined) return;
  if (typeof (schema as StandardSchemaV1 | null)?.["~standard"]?.validate !== "function")
    refuseOption("validate must be a Standard Schema, such as one of Zod", schema);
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
