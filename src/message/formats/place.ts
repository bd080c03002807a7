import type { Fault } from "../check-message.ts";
import { inField, inHeader } from "./identified-by.ts";
import type { JsonDocument } from "../json-document.ts";
import { parsePointer } from "../json-pointer.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { showValue } from "../../util/show-value.ts";
import { isFault, type RawDelivery } from "./format.ts";
import { headerValue, numberHeader } from "./header-value.ts";
import { jsonField } from "./json-field.ts";
import { fieldNames, headerNames } from "./no-id.ts";
import { decodeJsonValue, isJsonNull } from "./json-value.ts";

/** What a place is looked for in. */
export interface Content {
  /** The payload, or the reason why it is not JSON. */
  document(): JsonDocument | string;
  /** The headers of the message, with those that its format took out of an envelope. */
  readonly headers: Readonly<Record<string, string>>;
  /** See `Origin.topic`. */
  readonly topic: string | undefined;
  /** Missing for a stored message. */
  readonly delivery: RawDelivery | undefined;
}

/** A field or a header that holds a part of each message. */
export interface Place {
  /** Such as `the field /type`. */
  readonly name: string;
  /** The name for errors. */
  readonly quoted: string;
  /** The name of the header, if it is one. */
  readonly header?: string;
  /** See `IdentifiedBy`. */
  readonly recordedAs?: string;
  text(content: Content): string | undefined | Fault;
  /** The time as it is written. `undefined` if it is missing or empty, and `""` if it is ambiguous. */
  time(content: Content): string | undefined;
  /** The names that the message has instead. */
  neighbours(content: Content): readonly string[] | undefined;
}

/** A field of the payload. A payload that is not JSON has no fields. Throws `invalid-option`. */
export function fieldPlace(pointer: string, option: string): Place {
  const tokens = parsePointer(pointer, option);
  const inDocument =
    <Found>(read: (document: JsonDocument) => Found) =>
    (content: Content): Found | undefined => {
      const document = content.document();
      return typeof document === "string" ? undefined : read(document);
    };
  return {
    name: `the field ${pointer}`,
    recordedAs: inField(pointer),
    quoted: `the field ${showValue(pointer)}`,
    text: inDocument((document) => jsonField(document, tokens, pointer)),
    time: inDocument((document) => {
      const raw = document.raw(tokens);
      if (raw === undefined) return document.ambiguous(tokens) ? "" : undefined;
      return raw === "null" || raw === '""' ? undefined : (document.text(tokens) ?? raw);
    }),
    neighbours: inDocument((document) => fieldNames(document.value, tokens)),
  };
}

/** A header, by its name in any case. Throws `invalid-option`. */
export function headerPlace(name: string, option: string): Place {
  if (typeof name !== "string") refuseOption(`${option} must be the name of a header`, name);
  // The delivery comes first, because only its values show bytes that are not UTF-8, and a header that is repeated.
  const text: Place["text"] = ({ delivery, headers }) =>
    headerValue(delivery?.headers, name, "text or number") ?? headerValue(headers, name);
  return {
    name: `the header ${name}`,
    recordedAs: inHeader(name),
    quoted: `the header ${showValue(name)}`,
    header: name,
    text,
    time(content) {
      // AMQP headers can be numbers, which the message has as text.
      const found =
        headerValue(content.headers, name) ?? numberHeader(content.delivery?.headers, name) ?? text(content);
      if (isFault(found)) return "";
      return found === undefined || isJsonNull(found) ? undefined : decodeJsonValue(found) || undefined;
    },
    neighbours: ({ delivery, headers }) => headerNames(delivery?.headers ?? headers),
  };
}

/** The topic, routing key or subject that a message was published to. */
export const topicPlace: Place = {
  name: "the topic",
  quoted: "the topic",
  text: ({ topic }) => topic || undefined,
  time: () => undefined,
  neighbours: () => undefined,
};
