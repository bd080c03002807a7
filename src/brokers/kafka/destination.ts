import { ignore, InboxError, invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { again, refused, sent, withDoubt, type Answer } from "../../relay/answer.ts";
import { brokerEvent, type PlainOption, type SourceOption } from "../../relay/cloud-event.ts";
import type { DeliveryOptions, Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { overLimit, sendAllFitting } from "../../relay/fit-trace.ts";
import { hasResultRoute } from "../../relay/kept-result.ts";
import { answerWithin, within } from "../../util/within.ts";
import { isTopic } from "./kafka-options.ts";
import type { KafkaProducer, OutgoingRecord, SendFailure } from "./kafka-producer.ts";
import { sendInOrder, type Outgoing } from "./send-in-order.ts";
import { destinationRules, repeatableAnyTime } from "../../relay/destination-rules.ts";
import {
  aFlag,
  aFunction,
  anything,
  checkOptions,
  mustBe,
  required,
} from "../../util/options/option-rules.ts";

export interface KafkaDestinationOptions extends SourceOption, PlainOption, DeliveryOptions {
  /** `confluentProducer(...)` or `kafkajsProducer(...)`. Use one for each destination. */
  readonly producer: KafkaProducer;
  /** The topic to send to. It must exist. */
  readonly topic: string | ((effect: Effect) => string);
  /**
   * Returns the record's key, or `undefined` for none. It chooses the partition, and makes no effect wait for another. Effects with
   * one `key` keep their order only if their records have one key too. If it throws, the effect goes to quarantine. Default: the effect's `key`,
   * or for a dead letter its message's.
   */
  readonly key?: ((effect: Effect) => string | undefined) | undefined;
}

// By default, brokers accept 1,048,588 bytes for the records of one partition. A larger record is sent alone.
const maxRequestBytes = 900_000;
const connectTimeoutMs = 10_000;
/** A generous estimate of what a record takes besides its key, value and headers. */
const overheadBytes = 80;

/**
 * Sends effects to Kafka in batches, as CloudEvents with the effect's key as the record's key. An effect is sent when all
 * replicas in sync have confirmed it. Throws `invalid-option`.
 *
 * @remarks
 * The key chooses the partition with the hash `murmur2`. If your function for `topic` returns a name that does not
 * exist, the effect is tried again later. An effect that is too large goes to quarantine.
 */
export function kafkaDestination(options: KafkaDestinationOptions): Destination {
  checkOptions("kafkaDestination: ", options, {
    ...destinationRules,
    producer: anything,
    topic: required(
      mustBe("the name of a topic, or a function", (value) => typeof value === "function" || isTopic(value)),
    ),
    key: aFunction,
    uriSource: aFlag,
    plain: aFlag,
  });
  const { producer, topic } = options;
  if (typeof producer?.send !== "function" || typeof producer.connect !== "function") {
    throw invalidOption("producer must be made by confluentProducer(...) or kafkajsProducer(...).");
  }
  const topicOf = (effect: Effect): string => (typeof topic === "function" ? topic(effect) : topic);

  async function sendBatch(
    effects: readonly Effect[],
    context: object,
  ): Promise<readonly (Answer | undefined)[]> {
    const answers = new Map<Effect, Answer>();
    const outgoing: Outgoing[] = [];
    const failedKeys = new Set<string | undefined>();
    for (const effect of effects) {
      if (effect.key !== undefined && failedKeys.has(effect.key)) continue;
      try {
        outgoing.push({ effect, record: outgoingRecord(effect, topicOf(effect), options) });
      } catch (error) {
        answers.set(effect, refused(error));
        failedKeys.add(effect.key);
      }
    }
    try {
      await answerWithin(producer.connect(), connectTimeoutMs, "connecting");
    } catch (error) {
      for (const { effect } of outgoing) answers.set(effect, again(error, { fault: "destination" }));
      return effects.map((effect) => answers.get(effect));
    }
    for (const [effect, failure] of await sendInOrder(producer, outgoing, maxRequestBytes)) {
      const answer = failure ? answerOf(failure, typeof topic === "function") : sent();
      answers.set(
        effect,
        failure && hasResultRoute(context) && mayFollowArrival(failure) ? withDoubt(answer) : answer,
      );
    }
    return effects.map((effect) => answers.get(effect));
  }

  return {
    ...repeatableAnyTime(options),
    deliverBatch: (effects, context) => sendAllFitting(effects, (list) => sendBatch(list, context)),
    async close() {
      await within(producer.close(), connectTimeoutMs).catch(ignore);
    },
  };
}

/** Turns an effect into a record. Throws `invalid-effect`. */
function outgoingRecord(effect: Effect, topic: string, options: KafkaDestinationOptions): OutgoingRecord {
  if (!isTopic(topic)) {
    throw new InboxError("invalid-effect", `${showValue(topic)} is not a valid name for a topic.`);
  }
  const event = brokerEvent(effect, options);
  const headers: [string, string][] = [...event.headers];
  for (const [name, value] of event.attributes) headers.push([`ce_${name}`, value]);
  if (event.contentType !== undefined) headers.push(["content-type", event.contentType]);
  const { payload } = effect;
  const keyText =
    (options.key ? options.key(effect) : (effect.key ?? effect.headers["dead-letter-key"])) ?? null;
  if (keyText !== null && typeof keyText !== "string")
    throw new InboxError("invalid-effect", "key must return a string or undefined.");
  const key = keyText === null ? null : Buffer.from(keyText);
  const value = payload === null ? null : Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  let bytes = overheadBytes + (key?.byteLength ?? 0) + (value?.byteLength ?? 0);
  for (const [name, text] of headers) bytes += Buffer.byteLength(name) + Buffer.byteLength(text) + 4;
  return { topic, key, value, headers: Object.fromEntries(headers), bytes };
}

/** `effectChooses`: the effect determined the topic, so it is at fault if the broker refuses that. */
function answerOf({ error, kind }: SendFailure, effectChooses: boolean): Answer {
  switch (kind) {
    case "too-large":
      return overLimit(error);
    case "invalid":
      return refused(error);
    case "forbidden":
      return effectChooses ? refused(error) : again(error, { fault: "destination" });
    case "no-topic":
      return again(error, { fault: effectChooses ? "effect" : "destination" });
    case "not-sent":
    case "behind":
      return again(error, { fault: "destination" });
    case "unclear":
      return again(error, { fault: "destination", ambiguous: true });
  }
}

/** Whether another request can have delivered the record. One that is too large or invalid would have been refused each time. */
const mayFollowArrival = ({ kind, mayBeStored }: SendFailure): boolean =>
  mayBeStored === true && kind !== "too-large" && kind !== "invalid";
