import { readAs, type Format, type RawDelivery, type Why } from "../../message/formats/format.ts";
import { toFormat, type FormatChoice } from "../../message/formats/formats.ts";
import { partRules, withParts, type PartOptions } from "../../message/formats/parts.ts";
import { producerReader, type RequiredProducer } from "../../message/formats/producer.ts";
import { propertyText } from "../../message/property.ts";
import { noteSystem } from "../../observe/messaging-system.ts";
import { keyedByGroup } from "../../message/formats/in-group.ts";
import { checkOptions, mustBe, required } from "../../util/options/option-rules.ts";

/** A message of Pub/Sub, pulled or pushed. */
export interface PubsubMessage {
  readonly messageId: string | null | undefined;
  readonly body: RawDelivery["body"];
  readonly attributes: unknown;
  readonly orderingKey: string | null | undefined;
}

/** Returns a message as formats read it. Its attributes are the headers. `channel` is the subscription's name. */
export function pubsubDelivery(
  { messageId, body, attributes, orderingKey }: PubsubMessage,
  { channel, tenant }: Pick<RawDelivery, "channel" | "tenant">,
): RawDelivery {
  const origin = messageId && channel ? { source: channel, position: messageId } : undefined;
  if (origin !== undefined) noteSystem(origin.source, "gcp_pubsub");
  return {
    body,
    headers: attributes,
    properties: { messageId },
    key: orderingKey || undefined,
    broker: "pubsub",
    channel,
    tenant,
    origin,
  };
}

/** Returns the chosen format. An ordering key replaces the key that it finds. Throws `invalid-option`. */
export const pubsubFormat = (identity: FormatChoice): Format => keyedByGroup(toFormat(identity));

const why: Why = {
  identity: "Pub/Sub's message id",
  payload: "the data",
  key: "the ordering key",
  time: "none",
};

/**
 * Messages that are known by the id that Pub/Sub gave them. It stays the same in a redelivery and after a seek. A message that is
 * published again, or forwarded to a dead-letter topic, gets a new one. Message ids are unique only within a topic, so
 * name a different `producer` for each topic. Throws `invalid-option`.
 */
export function pubsubMessageId(options: RequiredProducer & PartOptions): Format {
  checkOptions("pubsubMessageId: ", options, {
    ...partRules,
    producer: required(
      mustBe(
        'the name of the application that chose the ids, such as "shop"',
        (value) => typeof value === "string",
      ),
    ),
  });
  const producerOf = producerReader(options);
  return withParts(options, {
    name: "pubsub-message-id",
    identifiedBy: { id: "(the message id of Pub/Sub)" },
    read(delivery) {
      const { body: payload, key, properties, channel } = delivery;
      const id = propertyText(properties, "messageId");
      return readAs(delivery, why, { producer: producerOf(channel), id, payload, key });
    },
  });
}
