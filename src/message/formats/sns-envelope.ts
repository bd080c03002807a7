import { readJson, type JsonDocument } from "../json-document.ts";
import { property, propertyText } from "../property.ts";
import { orElse } from "./first-of.ts";
import type { Format, RawDelivery } from "./format.ts";
import { eachHeader } from "./header-value.ts";

/** The envelope that SNS adds unless raw delivery is on. */
export interface SnsNotification {
  readonly messageId: string;
  readonly topicArn: string;
  readonly message: string;
  readonly timestamp: string | undefined;
  /** The member `MessageAttributes`, unchecked. */
  readonly attributes: unknown;
}

/** Reads an SNS envelope. Returns `undefined` if there is none. */
export function snsNotification(document: JsonDocument): SnsNotification | undefined {
  if (document.text(["Type"]) !== "Notification") return undefined;
  const messageId = document.text(["MessageId"]);
  const topicArn = document.text(["TopicArn"]);
  const message = document.text(["Message"]);
  if (messageId === undefined || topicArn === undefined || message === undefined) return undefined;
  return {
    messageId,
    topicArn,
    message,
    timestamp: document.text(["Timestamp"]),
    attributes: property(document.value, "MessageAttributes"),
  };
}

/** Returns the headers that raw delivery would have given: the message attributes in the envelope, after any of SQS. */
export function snsHeaders({ headers }: RawDelivery, { attributes }: SnsNotification): unknown {
  const all: [string, unknown][] = [];
  eachHeader(headers, (name, value) => void all.push([name, value]));
  for (const [name, attribute] of Object.entries(typeof attributes === "object" ? (attributes ?? {}) : {})) {
    const value = propertyText(attribute, "Value");
    if (value === undefined) continue;
    all.push([name, property(attribute, "Type") === "Binary" ? Buffer.from(value, "base64") : value]);
  }
  return all;
}

/** Makes a format look inside an SNS envelope if it finds no id outside. `sqs` and `s3` open envelopes themselves. */
export function alsoInsideSns(format: Format): Format {
  if (format.name === "sqs" || format.name === "s3") return format;
  const read: Format["read"] = (delivery, maxMessages) =>
    orElse(format.read(delivery, maxMessages), (outside) => {
      const document = readJson(delivery.body);
      const sns = typeof document === "string" ? undefined : snsNotification(document);
      if (sns === undefined) return outside;
      return format.read({ ...delivery, body: sns.message, headers: snsHeaders(delivery, sns) }, maxMessages);
    });
  return { ...format, name: format.name, read };
}
