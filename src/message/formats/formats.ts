import { invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { cloudevents } from "./cloudevents-format.ts";
import { debeziumChange } from "./debezium-change.ts";
import { debeziumOutbox } from "./debezium-outbox.ts";
import { eventbridge } from "./eventbridge.ts";
import type { Format } from "./format.ts";
import { header, nats } from "./header.ts";
import { json } from "./json.ts";
import { rabbitmq } from "./rabbitmq.ts";
import { s3 } from "./s3.ts";
import { sqs } from "./sqs.ts";
import { githubFormat as github } from "../senders/github.ts";
import { shopifyFormat as shopify } from "../senders/shopify.ts";
import { standardWebhooksFormat as standardWebhooks } from "../senders/standard-webhooks.ts";
import { stripeFormat as stripe } from "../senders/stripe.ts";
import { carryingFingerprint } from "./notes.ts";

const formats = {
  cloudevents,
  "debezium-change": debeziumChange,
  "debezium-outbox": debeziumOutbox,
  eventbridge,
  github,
  header,
  json,
  nats,
  rabbitmq,
  s3,
  shopify,
  sqs,
  "standard-webhooks": standardWebhooks,
  stripe,
};

export type FormatName = keyof typeof formats;

/** Formats of documents. `transactional-inbox/edi` exports them, so that other services do not load their parsers. */
export const documentFormatNames = ["as4", "edifact", "x12"] as const;

export type DocumentFormatName = (typeof documentFormatNames)[number];

/** The formats by name, with their options. */
export type FormatOptions = {
  readonly [Name in FormatName]: NonNullable<Parameters<(typeof formats)[Name]>[0]>;
};

/** The names, in alphabetical order. */
export const formatNames: readonly FormatName[] = Object.keys(formats).sort() as FormatName[];

// Messages in these formats do not name their producer, so the option `producer` must.
const withoutProducer = [
  "debezium-outbox",
  "header",
  "json",
  "nats",
  "rabbitmq",
  "sqs",
] as const satisfies readonly FormatName[];

type NeedsOptions = "header" | "json" | "sqs";

/** Whether a format needs the option `producer`. */
export const needsProducer = (name: FormatName | DocumentFormatName): boolean =>
  (withoutProducer as readonly string[]).includes(name);

/**
 * The option `identity`: the name of a format that needs no options (`"cloudevents"`), or a format such as
 * `json({ idPath: "/id", producer: "shop" })`.
 */
export type FormatChoice = Exclude<FormatName, NeedsOptions> | Format;

/** How a source finds the ids of its messages. */
export interface SourceIdentity {
  /** The route's `format`. It comes with `...route`. */
  readonly identity: FormatChoice;
}

/** Creates the format with this name. Throws `invalid-option`. */
export function formatByName<Name extends Exclude<FormatName, NeedsOptions>>(
  name: Name,
  options?: FormatOptions[Name],
): Format;
export function formatByName<Name extends FormatName>(name: Name, options: FormatOptions[Name]): Format;
export function formatByName(name: FormatName, options?: unknown): Format {
  if (!Object.hasOwn(formats, name)) {
    const isDocument = (documentFormatNames as readonly string[]).includes(name);
    throw invalidOption(
      isDocument
        ? `Give ${name}() instead of its name: import { ${name} } from "transactional-inbox/edi".`
        : `There is no format ${showValue(name)}. Use one of: ${formatNames.join(", ")}.`,
    );
  }
  const make = formats[name] as (options: unknown) => Format;
  return make(options ?? {});
}

/** Returns the chosen format. Throws `invalid-option`. */
export function toFormat(choice: FormatChoice): Format {
  if (typeof choice === "string") return formatByName(choice);
  if (typeof (choice as Partial<Format> | undefined)?.read === "function") return carryingFingerprint(choice);
  throw invalidOption(
    `A format is made by formats, or is a name such as "cloudevents", not ${showValue(choice)}.`,
  );
}
