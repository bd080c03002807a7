import { joinNameWithin } from "../message/formats/join-name.ts";
import { maxProducerBytes } from "../message/limits.ts";
import type { Effect } from "./effect.ts";

/** An effect as a CloudEvent in binary mode. Each transport writes the attributes in its own way. */
export interface BinaryEvent {
  /** Attributes by their plain names: `id`, `source`, `type`, `specversion`, … */
  readonly attributes: ReadonlyMap<string, string>;
  /** The effect's other headers, without the content type. */
  readonly headers: ReadonlyMap<string, string>;
  /** `undefined` for an effect without a body, unless its headers name one. */
  readonly contentType: string | undefined;
}

/** For transports that do not encode attributes. */
export interface SourceOption {
  /**
   * Percent-encodes a `source` that is not a URI reference, such as `tenant|producer`, for receivers that check it. The source is
   * part of an event's identity, so change this only while no effect can be sent again. Default false.
   */
  readonly uriSource?: boolean | undefined;
}

/** For destinations that can send without CloudEvents. */
export interface PlainOption {
  /**
   * Sends only the payload and your own headers, not a CloudEvent. The header `content-type: application/json`, which `json` adds,
   * goes only over HTTP and AMQP. To send it elsewhere, spell it `Content-Type`. Default false.
   *
   * @remarks
   * The trace headers of a `traced` handler and of `outbox: { headers }` count as your own.
   *
   * Without `plain`, the effect's `key` becomes the attribute `partitionkey`. With a tenant, the attribute `source` is
   * `tenant|producer`, encoded as a URI reference. Kafka and RabbitMQ get that encoding only with `uriSource`. A
   * receiving inbox can read such events with `"cloudevents"`, or with `formats.rabbitmq`, `formats.nats` or
   * `formats.sqs` and the sender's name as `producer`.
   */
  readonly plain?: boolean | undefined;
}

const attributeName = /^(?:ce[-_]|cloudEvents[:_])([a-z0-9]+)$/i;

/**
 * Makes the attributes and headers of an effect's event. Headers of the effect that look like attributes become extensions, unless
 * the effect itself sets the attribute: two different values would make the event unreadable.
 */
export function binaryEvent(
  effect: Effect,
  { uriSource = false, plain = false }: SourceOption & PlainOption = {},
): BinaryEvent {
  const { id, type, time, key, payload } = effect;
  const attributes = new Map<string, string>();
  const headers = new Map<string, string>();
  let contentType: string | undefined;
  for (const [name, value] of Object.entries(effect.headers)) {
    const attribute = plain ? undefined : attributeName.exec(name)?.[1]?.toLowerCase();
    if (attribute !== undefined) attributes.set(attribute, value);
    else if (name.toLowerCase() === "content-type") contentType ??= value;
    else headers.set(name, value);
  }
  if (plain) return { attributes, headers, contentType };
  attributes.set("specversion", "1.0");
  attributes.set("id", id);
  attributes.set("source", uriSource ? uriReference(eventSource(effect)) : eventSource(effect));
  attributes.set("type", type === undefined || type === "" ? "transactional-inbox.effect" : type);
  // A handler may pass on the headers of its message. Their time and key do not belong to this effect.
  setOrDelete(attributes, "time", time?.toISOString());
  setOrDelete(attributes, "partitionkey", key);
  if (payload !== null) contentType ??= "application/octet-stream";
  return { attributes, headers, contentType };
}

/** `binaryEvent` for transports that have no content type of their own. A plain message leaves out only the one that `json` has added. */
export function brokerEvent(effect: Effect, options: SourceOption & PlainOption): BinaryEvent {
  if (options.plain !== true) return binaryEvent(effect, options);
  const headers = new Map(Object.entries(effect.headers));
  if (headers.get("content-type") === "application/json" && !headers.has("dead-letter-code"))
    headers.delete("content-type");
  return { attributes: new Map(), headers, contentType: undefined };
}

/** The producer, with the tenant before it, so that the same id of two tenants is not the same event. */
export const eventSource = ({ tenant, producer }: Pick<Effect, "tenant" | "producer">): string =>
  tenant === "" ? producer : joinNameWithin([tenant, producer], maxProducerBytes);

function setOrDelete(map: Map<string, string>, name: string, value: string | undefined): void {
  if (value === undefined) map.delete(name);
  else map.set(name, value);
}

/** Writes a value as CloudEvents require for HTTP and NATS: everything but printable ASCII is percent-encoded, and so are space, quote and percent. */
export const percentEncoded = (text: string): string => text.replace(/[^\x21\x23\x24\x26-\x7e]+/gu, escaped);

/** `percentEncoded` for an attribute. It decodes to the same value, and `source` is also valid for SDKs that do not decode it. */
export const encodedAttribute = (name: string, value: string): string =>
  name === "source" ? uriReference(value) : percentEncoded(value);

// RFC 3986: a scheme or no colon in the first segment, and at most one fragment.
const uriForm = /^(?:[a-z][a-z\d+.-]*:|(?![^/?#]*:))[\w.~!$&'()*+,;=:@/?%-]*(?:#[\w.~!$&'()*+,;=:@/?%-]*)?$/i;

function uriReference(text: string): string {
  const encoded = percentEncoded(text);
  return uriForm.test(encoded) ? encoded : text.replace(/[^\w.~-]+/gu, escaped);
}

const escaped = (part: string): string =>
  Array.from(Buffer.from(part), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, "0")}`).join("");
