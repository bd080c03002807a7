import { isRejected } from "../message.ts";
import { readJson } from "../json-document.ts";
import { maxMessagesPerDelivery } from "../limits.ts";
import { propertyText } from "../property.ts";
import { decodeUtf8 } from "../utf8.ts";
import { checkOptions } from "../../util/options/option-rules.ts";
import { readCloudEvent } from "./cloudevents.ts";
import { readBinaryCloudEvent } from "./cloudevents-binary.ts";
import { fault, ignored, malformed, refused, tooManyMessages } from "./format.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { keyText, optionalHeader } from "./header-value.ts";
import { partRules, withParts, type PartOptions } from "./parts.ts";
import { withBrokerHeaders } from "./broker-headers.ts";

const why: Why = {
  identity: "the source and id attributes, which CloudEvents makes unique together",
  payload: "the event's data alone, so that a resend with a fresh traceparent or time is the same payload",
  key: "the partitionkey attribute, else the broker's key, else the subject attribute",
  time: "the time attribute",
};

/**
 * CloudEvents 1.0 over HTTP, Kafka, AMQP, NATS or from files. The content type decides the mode: structured
 * (`application/cloudevents+json`) or batch (`application/cloudevents-batch+json`). Otherwise the event is in binary mode
 * if it has attributes in headers, or else a structured event.
 *
 * The producer is the event's `source`. The key is its `partitionkey`, or else the broker's key, or else its `subject`.
 */
export function cloudevents(options: PartOptions = {}): Format {
  checkOptions("cloudevents: ", options, partRules);
  return withParts(options, {
    name: "cloudevents",
    identifiedBy: { id: "(the id of a CloudEvent)", producer: "(the source of a CloudEvent)" },
    identityHeaders: ["ce-id", "ce-source"],
    readsHeaders: [/^(?:ce[-_]|cloudevents_)/],
    read(delivery, maxMessages) {
      const mode = contentMode(delivery);
      if (mode === "undeclared")
        return (
          readBinaryCloudEvent(delivery) ?? withBrokerHeaders(delivery, readUndeclared(delivery, maxMessages))
        );
      if (mode === "other") {
        const text = "The content type names a CloudEvents format other than JSON, which is not supported.";
        return malformed(delivery, text);
      }
      if (delivery.body === null) {
        return malformed(delivery, "The CloudEvent cannot be read: there is no body.");
      }
      const items =
        mode === "batch" ? readBatch(delivery, maxMessages) : [readStructured(delivery, delivery.body)];
      return withBrokerHeaders(delivery, items);
    },
  });
}

type Mode = "structured" | "batch" | "other" | "undeclared";

function contentMode({ headers, properties }: RawDelivery): Mode {
  const contentType =
    optionalHeader(headers, "content-type") ?? propertyText(properties, "contentType") ?? "";
  if (!/^\s*application\/cloudevents/i.test(contentType)) return "undeclared";
  const type = contentType.split(";", 1)[0]!.trim().toLowerCase();
  if (type === "application/cloudevents+json" || type === "application/cloudevents") return "structured";
  return type === "application/cloudevents-batch+json" ? "batch" : "other";
}

function readStructured(delivery: RawDelivery, document: RawDelivery["body"]): ReadItem {
  const brokerKey = keyText(delivery.key);
  const received = readCloudEvent(document ?? "", { tenant: delivery.tenant, brokerKey });
  return { kind: "message", received, why };
}

function readBatch(delivery: RawDelivery, maxMessages = maxMessagesPerDelivery): readonly ReadItem[] {
  const unreadable = (reason: string): readonly ReadItem[] =>
    malformed(delivery, `The batch of CloudEvents cannot be read: ${reason}.`);
  const document = readJson(delivery.body);
  if (typeof document === "string") return unreadable(document);
  const events = document.items([], maxMessages + 1);
  if (events === undefined) return unreadable("it is not a JSON array");
  if (events.length > maxMessages) return tooManyMessages(delivery, maxMessages);
  if (events.length === 0) return ignored("a batch without events");
  return events.map((event) => readStructured(delivery, event));
}

function readUndeclared(delivery: RawDelivery, maxMessages?: number): readonly ReadItem[] {
  const { body } = delivery;
  const text = typeof body === "string" ? body : body === null ? undefined : decodeUtf8(body);
  if (text !== undefined && text.includes('"specversion"')) {
    return /^\ufeff?\s*\[/.test(text) ? readBatch(delivery, maxMessages) : [readStructured(delivery, body)];
  }
  const item = text === undefined ? undefined : readStructured(delivery, text);
  if (item?.kind === "message" && !isRejected(item.received)) return [item];
  const reason = "The delivery is not a CloudEvent: it has no ce- headers, and its body has no specversion.";
  return refused(delivery, fault("no-identity", reason));
}
