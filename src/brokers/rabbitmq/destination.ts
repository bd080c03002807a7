import { invalidOption } from "../../errors.ts";
import { refused } from "../../relay/answer.ts";
import type { PlainOption, SourceOption } from "../../relay/cloud-event.ts";
import type { DeliveryOptions, Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { fitTrace, sendFitting } from "../../relay/fit-trace.ts";
import { within } from "../../util/within.ts";
import type { RabbitmqClient } from "./amqplib.ts";
import { checkClient, RabbitmqConnection } from "./connection.ts";
import { outgoingMessage, type Envelope, type OutgoingMessage } from "./outgoing-message.ts";
import { wireProperties, type RabbitmqProperties } from "./properties.ts";
import { Publisher } from "./publisher.ts";
import { tuned } from "../../util/tuning.ts";
import { destinationRules, repeatableAnyTime } from "../../relay/destination-rules.ts";
import { sendsKeyAs } from "../../message/key-forms.ts";
import { aFlag, aListOfTexts, anything, checkOptions, mustBe } from "../../util/options/option-rules.ts";

type Target = string | ((effect: Effect) => string);

const aTarget = mustBe(
  "a text or a function",
  (value) => typeof value === "string" || typeof value === "function",
);

export interface RabbitmqDestinationOptions extends SourceOption, PlainOption, DeliveryOptions {
  /**
   * Connects with `amqplib`: `() => connect(url)`. Set credentials, TLS and heartbeat there. The relay closes the connection
   * when it ends.
   */
  readonly client: RabbitmqClient;
  /** The queue to send to. Set either this or `exchange`. */
  readonly queue?: Target | undefined;
  /** The exchange to send to. Set either this or `queue`. The destination does not declare or bind anything. */
  readonly exchange?: Target | undefined;
  /** With `exchange`. Default `""`. */
  readonly routingKey?: Target | undefined;
  /**
   * With `exchange`: whether a queue must take each message. Set it to false for events that may have no subscriber. The broker
   * then drops such an event, and it counts as sent. Default true.
   *
   * @remarks
   * If it is true, and the exchange and the routing key are fixed, a missing binding makes the relay back off instead of
   * sending effects to quarantine. A missing exchange is always an error, and so is a missing `queue`.
   */
  readonly mandatory?: boolean | undefined;
  /**
   * AMQP properties, or a function that returns them for each effect: `correlationId`, `replyTo`, `priority`, `expiration` in
   * milliseconds, `appId`, `contentEncoding` and `messageId`. Default: none, but a dead letter keeps its message's `correlationId` and `replyTo`.
   *
   * @remarks
   * If the function throws or returns a wrong value, the effect goes to quarantine.
   */
  readonly properties?: RabbitmqProperties | ((effect: Effect) => RabbitmqProperties) | undefined;
  /** Headers to publish as numbers, such as `["x-delay"]`. Request them as strings: `"5000"`. Any other text sends the effect to quarantine. Default: none. */
  readonly numberHeaders?: readonly string[] | undefined;
}

/**
 * Publishes effects to RabbitMQ as CloudEvents, with the effect's id as `message_id`. An effect is sent when the broker has
 * confirmed it. An effect that chose a missing exchange or queue is refused. If a fixed one is missing, the destination
 * is paused. Default `concurrency`: 256. Throws `invalid-option`.
 *
 * @remarks
 * The relay also backs off while a permission is missing. An effect that is too large goes to quarantine. With `plain`,
 * messages are still persistent, and keep their content type.
 */
export function rabbitmqDestination(options: RabbitmqDestinationOptions): Destination {
  checkOptions("rabbitmqDestination: ", options, {
    ...destinationRules,
    client: anything,
    queue: aTarget,
    exchange: aTarget,
    routingKey: aTarget,
    mandatory: aFlag,
    properties: anything,
    numberHeaders: aListOfTexts,
    uriSource: aFlag,
    plain: aFlag,
  });
  const { connectTimeoutMs } = tuned(options, { connectTimeoutMs: 10_000 });
  const {
    client,
    queue,
    exchange,
    routingKey = "",
    properties = {},
    mandatory = true,
    plain = false,
  } = options;
  checkClient(client);
  if ((queue === undefined) === (exchange === undefined)) {
    throw invalidOption("Set either queue, or exchange with routingKey.");
  }
  // A receiver that compares ids would drop every message but the first.
  if (typeof properties !== "function" && wireProperties(properties).messageId !== undefined && !plain)
    throw invalidOption("properties.messageId would give all messages one id. Make properties a function.");
  const effectChooses = {
    exchange: typeof exchange === "function",
    route: [queue, exchange, routingKey].some((target) => typeof target === "function"),
  };
  const publisher = new Publisher(new RabbitmqConnection(client, connectTimeoutMs), effectChooses);

  // The default exchange, "", routes to the queue that the routing key names.
  const envelopeOf = (effect: Effect): Envelope => ({
    exchange: textOf(exchange ?? "", effect),
    routingKey: textOf(queue ?? routingKey, effect),
    mandatory,
    ...wireProperties(typeof properties === "function" ? properties(effect) : properties),
  });

  let hasOwnId = false;
  return {
    concurrency: 256,
    ...repeatableAnyTime(options),
    sendsIdAsKey: !plain,
    ...sendsKeyAs(() => (plain || hasOwnId ? "none" : "amqp")),
    async deliver(effect) {
      try {
        const envelope = envelopeOf(effect);
        hasOwnId ||= envelope.messageId !== undefined;
        const build = (one: Effect): OutgoingMessage => outgoingMessage(one, envelope, options);
        return await sendFitting(effect, (fitted) => publisher.publish(fitTrace(fitted, build)));
      } catch (error) {
        // `publish` never rejects, so nothing was sent.
        return refused(error);
      }
    },
    close: async () => void (await within(publisher.close(), connectTimeoutMs)),
  };
}

const textOf = (target: Target, effect: Effect): string =>
  typeof target === "function" ? target(effect) : target;
