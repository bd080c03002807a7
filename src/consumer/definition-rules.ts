// The rules of each options object in a consumer's definition. They are checked when its module is imported. A build may do that without
// the environment's variables, so numbers and the like are only checked when the consumer opens: see `namesOnly`.
import { invalidOption } from "../errors.ts";
import { checkHandler } from "../inbox/handler.ts";
import { aConsumerName, anOutbox, engineRules } from "../inbox/option-rules.ts";
import { sourceRules, workerRules } from "../inbox/run/run-rules.ts";
import { refuseInvisible } from "../message/check-name.ts";
import { pointerTree } from "../message/json-pointer.ts";
import { aSchema } from "../inbox/handlers/by-type.ts";
import {
  aFlag,
  aFunction,
  aListOfTexts,
  anObjectWith,
  anyOf,
  anything,
  aText,
  mustBe,
  namesOnly,
  required,
  type OptionRules,
  type Rule,
} from "../util/options/option-rules.ts";
import { destinationRules } from "../relay/destination-rules.ts";
import { shapeOf } from "../store/drivers/shapes.ts";
import { keptPartsRules, webhookRules } from "../webhooks/webhook-rules.ts";
import type { ConsumerDefinition } from "./definition.ts";
import type { MadeDestination, OwnDestination, RouteDestination } from "./destination-definition.ts";
import { destinationWindow } from "./history-window.ts";
import { identityParts } from "./identity/route-identity.ts";
import type { RouteOverrides, Webhook } from "./route-definition.ts";
import { aSchedule } from "./schedules/schedule-option.ts";
import { arePayloadKeys } from "../store/sealer.ts";

/** A route, whatever its types. */
export type AnyRoute = ConsumerDefinition["routes"][string];

/** Whether the option `pool` makes a pool. The client of `postgres` is a function too. */
export const makesPool = (
  pool: ConsumerDefinition["pool"],
): pool is Extract<typeof pool, (url: string) => unknown> => typeof pool === "function" && !("end" in pool);

/** Makes a rule whose error does not show the value, which may hold a password. */
const unshown =
  (what: string, holds: (value: never) => boolean): Rule =>
  (value, field) => {
    if (!holds(value as never)) throw invalidOption(`${field} must be ${what}.`);
  };

const byName = unshown(
  "an object that has them by name",
  (parts: unknown) => typeof parts === "object" && parts !== null && !Array.isArray(parts),
);

const { transactions, ...ofEngine } = engineRules;

export const consumerRules: OptionRules<ConsumerDefinition> = {
  name: required(aConsumerName),
  pool: required(
    unshown(
      "a pool, or a function such as (url) => new pg.Pool({ connectionString: url })",
      (pool: ConsumerDefinition["pool"]) =>
        makesPool(pool) || ["pg pool", "postgres.js"].includes(shapeOf(pool)),
    ),
  ),
  ...namesOnly({ ...ofEngine, ...workerRules }),
  orm: unshown(
    "a function that makes your ORM, such as (pool) => drizzle(pool)",
    (orm: unknown) => typeof orm === "function" && shapeOf(orm) === "other",
  ),
  // `consumer.outbox` works without opening the consumer.
  outbox: anOutbox,
  schema: anything,
  schemas: anything,
  payloadKeys: unshown("an object with two functions, current() and byId(id)", arePayloadKeys),
  redact(pointers, field) {
    aListOfTexts(pointers, field);
    pointerTree(pointers as readonly string[], field);
  },
  redactHeaders: aListOfTexts,
  prepare: anything,
  routes: required(byName),
  destinations: byName,
};

/** The options of `consumer.with`. Their values are checked as part of the definition that they make. */
export const changeRules = namesOnly({ ...consumerRules, url: anything });

/** The options of a consumer that a route can replace for itself. */
export const routeOverrideRules: OptionRules<RouteOverrides> = {
  ...namesOnly({ retry: ofEngine.retry }),
  handlerVersion: anything,
  protect: anything,
  keepResults: anything,
  order: anything,
  isolation: anything,
  handlerTimeoutMs: anything,
  lanes: anything,
};

const isFunction = (value: unknown): boolean => typeof value === "function";

export const routeRules: OptionRules<AnyRoute> = {
  handler: required(checkHandler),
  validate: aSchema,
  ignore: mustBe('a function, such as (message) => message.type === "ping"', isFunction),
  decodeJsonValues: aFlag,
  transactions,
  tenant(tenant) {
    if (typeof tenant !== "string")
      throw invalidOption(
        "tenant must be a name. If it differs between messages, give the format tenantFrom.",
      );
    refuseInvisible("tenant", tenant);
  },
  formerNames: aListOfTexts,
  acceptChangeFrom: anObjectWith(
    Object.fromEntries(
      identityParts.map((part) => [part, mustBe("a text", (text) => typeof text === "string")]),
    ),
  ),
  source: unshown("a function, such as (route) => rabbitmq({ ...route, client, queue })", isFunction),
  webhook: unshown(
    "an object. Call a sender with its options, as in stripe({ secret })",
    (webhook: unknown) => !isFunction(webhook),
  ),
  ...namesOnly({ schedule: aSchedule }),
  format: anything,
  keyless: anyOf("parallel"),
  sharesEvents: mustBe("false", (value) => value === false),
  history: anything,
  notSecret: aListOfTexts,
  deadLetters: anything,
  ...routeOverrideRules,
  ...namesOnly(sourceRules),
};

/** The options of a `webhook` that has a receiver of its own. */
export const ownReceiverRules: OptionRules<Pick<Webhook, "path" | "receiver" | "keepHeaders" | "keepUrl">> = {
  ...keptPartsRules,
  path: aText,
  receiver: aFunction,
};

export const routeWebhookRules: OptionRules<Webhook> = { ...namesOnly(webhookRules), ...ownReceiverRules };

const reportRules: OptionRules<Omit<RouteDestination, "route">> = {
  failureRoute: aText,
  resultRoute: (name, field) => (name === false ? undefined : aText(name, field)),
};

export const routeDestinationRules: OptionRules<RouteDestination> = { route: aText, ...reportRules };

export const madeDestinationRules: OptionRules<MadeDestination> = {
  ...reportRules,
  via: aFunction,
  validate: aSchema,
  history: (history) => void destinationWindow(history),
};

const { maxBatch: _, ...ofDelivery } = destinationRules;

export const ownDestinationRules: OptionRules<OwnDestination> = {
  deliver: aFunction,
  recipientOf: aFunction,
  ...reportRules,
  validate: aSchema,
  history: madeDestinationRules.history,
  ...namesOnly(ofDelivery),
};
