import { ignore, invalidOption } from "../../errors.ts";
import { isLongerThan } from "../../message/text-rules.ts";
import { checkNames } from "../../options/known-options.ts";
import { wholeNumber } from "../../options/whole-number.ts";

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

/** Checks the properties, and returns them as the clients take them. Throws `invalid-option`. */
export function wireProperties(given: RabbitmqProperties): WireProperties {
  checkNames("properties.", given, {
    correlationId: true,
    replyTo: true,
    priority: true,
    expiration: true,
    appId: true,
    contentEncoding: true,
    messageId: true,
  });
  if (given instanceof Promise) {
    given.catch(ignore);
    throw invalidOption("properties must return an object, not a promise.");
  }
  const { correlationId, replyTo, priority, expiration, appId, contentEncoding, messageId } = given;
  const texts = { correlationId, replyTo, appId, contentEncoding, messageId };
  for (const [name, text] of Object.entries(texts)) {
    if (text === undefined || (typeof text === "string" && !isLongerThan(text, 255))) continue;
    // The value may come from a payload, so the error does not show it.
    throw invalidOption(`properties.${name} must be a string of at most 255 bytes.`);
  }
  wholeNumber("properties.priority", priority, 0, 0, 255);
  wholeNumber("properties.expiration", expiration, 0, 0, longestExpirationMs);
  return { ...texts, priority, expiration: expiration?.toString() };
}
