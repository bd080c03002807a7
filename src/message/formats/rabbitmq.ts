import { isDate } from "node:util/types";
import { valueText } from "./header-value.ts";
import { fieldNames, noId } from "./no-id.ts";
import { isFault, readAs, refused, type Format, type Why } from "./format.ts";
import { partitionKey } from "./partition-key.ts";
import { producerReader, producerRules, type NamedProducer } from "./producer.ts";
import { property, propertyText } from "../property.ts";
import { unixTime } from "../read-time.ts";
import { checkOptions } from "../../util/options/option-rules.ts";
import { withParts, type PartOptions } from "./parts.ts";

const why: Why = {
  identity:
    "the message_id property, which the publisher must set; the delivery tag is only a counter of the channel",
  payload: "the body",
  key: "the key the source was told to use, else the CloudEvents attribute partitionkey, if there is one",
  time: "the timestamp property",
};

/**
 * RabbitMQ messages with the property `message_id` (`messageId` in clients). A message without it has no id: the delivery
 * tag changes with each delivery, and two equal payments have the same hash.
 */
export function rabbitmq(options: NamedProducer & PartOptions = {}): Format {
  checkOptions("rabbitmq: ", options, producerRules);
  const producerOf = producerReader(options);
  return withParts(options, {
    name: "rabbitmq",
    identifiedBy: { id: "(the property message_id)" },
    lacksProducer: options.producer === undefined,
    read(delivery) {
      const producer = producerOf(delivery.channel);
      const { properties } = delivery;
      const id = property(properties, "messageId");
      if (id === undefined || id === null || id === "") {
        const names = fieldNames(properties).filter((name) => property(properties, name) !== undefined);
        return refused(delivery, noId("the property message_id", id, names), { producer });
      }
      const text = valueText(id, "The property message_id");
      if (isFault(text)) return refused(delivery, text, { producer, id });
      return readAs(delivery, why, {
        producer,
        id,
        payload: delivery.body,
        key: partitionKey(delivery),
        type: propertyText(properties, "type"),
        time: amqpTime(property(properties, "timestamp")),
      });
    },
  });
}

/** Reads a timestamp in seconds, or a Date from some clients. Many publishers write milliseconds instead. */
function amqpTime(timestamp: unknown): Date | undefined {
  if (isDate(timestamp)) return Number.isNaN(timestamp.getTime()) ? undefined : timestamp;
  if (typeof timestamp !== "number") return undefined;
  return (
    unixTime(timestamp) ?? (timestamp > 0 && timestamp < 8.64e12 ? new Date(timestamp * 1000) : undefined)
  );
}
