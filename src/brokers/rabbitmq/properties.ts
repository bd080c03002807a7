import { ignore, invalidOption } from "../../errors.ts";
import { isLongerThan } from "../../message/text-rules.ts";
import { aWholeNumber, checkOptions, type OptionRules, type Rule } from "../../util/options/option-rules.ts";

/** The AMQP properties that you can set. A string has at most 255 bytes. */
export interface RabbitmqProperties {
  /** The id of the request or conversation that the message belongs to. */
  readonly correlationId?: string | undefined;
  /** The queue for a reply. */
  readonly replyTo?: string | undefined;
  /** From 0 to 255. In a priority queue, a message can overtake earlier messages with the same key. */
  readonly priority?: number | undefined;
  /** How many milliseconds the message may wait in a queue, at most 10 years. */
  readonly expiration?: number | undefined;
  /** The name of your application. */
  readonly appId?: string | undefined;
  /** How you have encoded the payload, such as `gzip`. */
  readonly contentEncoding?: string | undefined;
  /** The message's id. Default: the idempotency key, or none with `plain`. Without `plain`, only a function may set it. */
  readonly messageId?: string | undefined;
}

/** The properties as AMQP carries them. */
export interface WireProperties extends Omit<RabbitmqProperties, "expiration"> {
  readonly expiration?: string | undefined;
}

// The broker closes the channel for a longer time, which fails all messages in flight.
const longestExpirationMs = 315_360_000_000;

// The value may come from a payload, so the error does not show it.
const aShortText: Rule = (value, field) => {
  if (typeof value !== "string" || isLongerThan(value, 255))
    throw invalidOption(`${field} must be a string of at most 255 bytes.`);
};

/** A function may take the number from a column that is null. */
const aNumberUpTo =
  (most: number): Rule =>
  (value, field) =>
    aWholeNumber(0, most)(value ?? 0, field);

const rules: OptionRules<RabbitmqProperties> = {
  correlationId: aShortText,
  replyTo: aShortText,
  priority: aNumberUpTo(255),
  expiration: aNumberUpTo(longestExpirationMs),
  appId: aShortText,
  contentEncoding: aShortText,
  messageId: aShortText,
};

/** Checks the properties, and returns them as amqplib takes them. Throws `invalid-option`. */
export function wireProperties(given: RabbitmqProperties): WireProperties {
  if (given instanceof Promise) {
    given.catch(ignore);
    throw invalidOption("properties must return an object, not a promise.");
  }
  checkOptions("properties.", given, rules);
  const { correlationId, replyTo, priority, expiration, appId, contentEncoding, messageId } = given;
  return {
    correlationId,
    replyTo,
    priority,
    appId,
    contentEncoding,
    messageId,
    expiration: expiration?.toString(),
  };
}
