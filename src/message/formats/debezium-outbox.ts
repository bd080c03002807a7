import { parseJson } from "../../util/parse-json.ts";
import { inHeader } from "./identified-by.ts";
import { producerReader, producerRules, type NamedProducer } from "./producer.ts";
import { ignored, isFault, readAs, refused, type Format, type RawDelivery, type Why } from "./format.ts";
import { headerTexts, headerValue, keyText, optionalHeader, type IdRule } from "./header-value.ts";
import { headerNames, noId } from "./no-id.ts";
import { showValue } from "../../util/show-value.ts";
import { decodeUtf8 } from "../utf8.ts";
import { anyOf, aText, checkOptions } from "../../util/options/option-rules.ts";
import { isHeartbeat, unwrapSchema } from "./debezium-schema.ts";
import { withParts, type PartOptions } from "./parts.ts";

export interface DebeziumOutboxOptions extends NamedProducer, PartOptions {
  /** How the id is read. Use `uuid` if the converter may change between text and bytes. Default `text`. */
  readonly idRule?: IdRule | undefined;
  /** The header with the id of the outbox row. Default `id`. */
  readonly idHeader?: string | undefined;
}

/**
 * Events from Debezium's outbox event router, with the id of the outbox row in a header and the aggregate's id as the key.
 * Depending on the connector's settings, the value is JSON, or JSON inside a string, with or without a schema around it. The
 * payload is always the inner JSON, so that you can change these settings without causing conflicts. Tombstones and
 * heartbeats are ignored.
 */
export function debeziumOutbox(options: DebeziumOutboxOptions = {}): Format {
  checkOptions("debeziumOutbox: ", options, {
    ...producerRules,
    idRule: anyOf("text", "uuid"),
    idHeader: aText,
  });
  const producerOf = producerReader(options);
  const { idHeader = "id", idRule = "text" } = options;
  const why: Why = {
    identity: `the header ${idHeader}, the outbox row's id${idRule === "uuid" ? ", as a UUID in lower case" : ""}`,
    payload: "the event's JSON, taken out of the string or schema that a converter may put round it",
    key: "the Kafka key, which is the aggregate's id",
    time: "none: the router's timestamp is a setting of the topic",
  };
  return withParts(options, {
    name: "debezium-outbox",
    readsHeaders: [idHeader, "eventType"],
    identifiedBy: { id: inHeader(idHeader, idRule) },
    lacksProducer: options.producer === undefined,
    read(delivery) {
      if (isHeartbeat(delivery)) return ignored("a Debezium heartbeat");
      const producer = producerOf(delivery.channel);
      const id = headerValue(delivery.headers, idHeader, idRule);
      if (isFault(id)) return refused(delivery, id, { producer });
      if (delivery.body === null && id === undefined)
        return ignored("a tombstone, which only lets Kafka compact its log");
      if (!id) {
        const place = `the header ${showValue(idHeader)}`;
        return refused(delivery, noId(place, id, headerNames(delivery.headers)), { producer });
      }
      const headers = headerTexts(delivery.headers);
      if (idRule === "uuid") headers["inbox-id-rule"] = "uuid";
      return readAs(delivery, why, {
        producer,
        id,
        payload: unwrap(delivery.body),
        key: keyText(delivery.key),
        type: optionalHeader(delivery.headers, "eventType"),
        headers,
      });
    },
  });
}

/** Returns the inner JSON, or anything else as it came. */
function unwrap(body: RawDelivery["body"]): RawDelivery["body"] {
  if (body === null) return null;
  const text = typeof body === "string" ? body : decodeUtf8(body);
  if (text === undefined) return body;
  const inner = unwrapSchema(text) ?? text;
  return jsonInString(inner) ?? (inner === text ? body : inner);
}

/** The JSON object or array inside a JSON string. */
function jsonInString(text: string): string | undefined {
  if (!/^\s*"/.test(text)) return undefined;
  const inner = (parseJson(text) ?? "") as string;
  return /^\s*[[{]/.test(inner) && parseJson(inner) !== undefined ? inner : undefined;
}
