import { isAsyncFunction } from "node:util/types";
import type { Fault } from "../check-message.ts";
import { someAliases, withStoredProducer, type ProducerAliases } from "../producer-aliases.ts";
import { computedKey, type KeyFrom } from "./computed-key.ts";
import { identifiedBy } from "./identified-by.ts";
import { addNotes, changeMessage } from "../create-message.ts";
import { readJson, type JsonDocument } from "../json-document.ts";
import { isRejected, type Message, type Received, type RejectedMessage } from "../message.ts";
import { property } from "../property.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { timeRule } from "../read-time.ts";
import { rejectMessage } from "../reject-message.ts";
import { fault, isFault, type Format, type RawDelivery, type ReadItem, type Why } from "./format.ts";
import { noId } from "./no-id.ts";
import { fieldPlace, headerPlace, topicPlace, type Content, type Place } from "./place.ts";
import { noTimeWarning, withTime } from "./timed.ts";
import { afterDecoding, isUndecoded, mapFormat, mapReceived, onceDecoded } from "./undecoded.ts";
import { carryingFingerprint } from "./notes.ts";
import { invalidOption } from "../../errors.ts";
import { anObjectWith, anyOf, anything, mustBe, type OptionRules } from "../../util/options/option-rules.ts";
import { keepingBrokerHeaders } from "./broker-headers.ts";

/** Where any format finds the type, key, tenant and time. A path is a JSON pointer (RFC 6901) into the payload. */
export interface PartOptions<Event = unknown> {
  /** The field with the type, such as `/type`. Default: the format's own type, if it has one. */
  readonly typePath?: string | undefined;
  /** The header with the type. */
  readonly typeHeader?: string | undefined;
  /** `"topic"`: the type is where the message was published: Kafka's topic, RabbitMQ's routing key, or NATS's subject. */
  readonly typeFrom?: "topic" | undefined;
  /**
   * The field with the key. Default: the format's own key, or the broker's.
   *
   * @remarks
   * A key of over 1,024 bytes is replaced by its hash.
   */
  readonly keyPath?: string | undefined;
  /** The header with the key. */
  readonly keyHeader?: string | undefined;
  /**
   * Computes the key from the payload's JSON: `(event: Refund) => event.payment`. If it returns `undefined`, the format's own key holds.
   * It runs before `validate`, and must depend only on the message. Default: the format's own key, or the broker's.
   *
   * @remarks
   * It returns a text or a whole number. `null` and `""` count as `undefined`. If it throws or returns anything else, the message goes to
   * quarantine as `malformed`, and a retry computes the key again. A call such as `process` rejects instead.
   *
   * The second argument is the message, with its headers and the format's own key. `event` is `undefined` if the payload is not JSON, and
   * `null` if there is no payload. A key is not part of the identity, so you can change it. A stored message keeps the key that it has.
   */
  readonly keyFrom?: KeyFrom<Event> | undefined;
  /**
   * The field or header with the tenant, which each message must have. Use only one that other tenants cannot write. Default: the tenant
   * of the source. Adding it later makes stored ids new.
   */
  readonly tenantFrom?: { readonly path: string } | { readonly header: string } | undefined;
  /**
   * The field with the time: ISO 8601, an HTTP date or a Unix time. A message with anything else there is rejected.
   *
   * @remarks
   * A Unix time may have any unit from seconds to nanoseconds. A time without a zone is read as UTC, and may really be 14
   * hours older. So with a retention of 30 days, such a message is `late` after 29 days and 10 hours.
   */
  readonly timePath?: string | undefined;
  /** The header with the time. */
  readonly timeHeader?: string | undefined;
  /**
   * For a producer that renames itself: its old name by its new name, such as `{ checkout: "payments" }`. An event then has the old name
   * everywhere, whichever name it was sent with. Default: none.
   *
   * @remarks
   * An id that was stored under the new name is recognized too. So each message of that producer costs one more lookup.
   */
  readonly producerAliases?: ProducerAliases | undefined;
}

/** A path or a header is checked when its place is made. */
export const partRules: OptionRules<PartOptions> = {
  typePath: anything,
  typeHeader: anything,
  typeFrom: anyOf("topic"),
  keyPath: anything,
  keyHeader: anything,
  keyFrom: mustBe(
    "a function that is not async, such as (event) => event.order",
    (keyFrom) => typeof keyFrom === "function" && !isAsyncFunction(keyFrom),
  ),
  tenantFrom: anObjectWith({ path: anything, header: anything }),
  timePath: anything,
  timeHeader: anything,
  producerAliases: someAliases,
};

type Part = "type" | "key" | "tenant" | "time";
type Places = Readonly<Record<Part, Place | undefined>> & Pick<PartOptions, "keyFrom">;

/** Returns the JSON document of a payload. A format that has parsed it already gives its own. */
export type DocumentOf = (received: Pick<Received, "bytes">) => JsonDocument | string;

const parsePayload: DocumentOf = ({ bytes }) => readJson(bytes);

export interface OwnParts {
  readonly documentOf?: DocumentOf;
  /** Where an option of this format alone finds the tenant. */
  readonly ownTenant?: Place | undefined;
  /** Whether the format makes a message's headers from the body. Those of the broker are then added. */
  readonly makesOwnHeaders?: boolean;
}

/** Makes a format take the parts that the options name from there, and carry its fingerprint. Throws `invalid-option`. */
export function withParts(
  options: PartOptions | undefined,
  plain: Format,
  { documentOf = parsePayload, ownTenant, makesOwnHeaders = false }: OwnParts = {},
): Format {
  const producer = property(options, "producer") as Format["producer"];
  const named = producer === undefined ? plain : { ...plain, read: plain.read.bind(plain), producer };
  const format = withAliases(
    carryingFingerprint(makesOwnHeaders ? keepingBrokerHeaders(named) : named),
    options?.producerAliases,
  );
  const given = options ?? {};
  const places: Places = {
    type: typePlace(given),
    key: placeOf("key", given),
    tenant: tenantPlace(given.tenantFrom) ?? ownTenant,
    time: placeOf("time", given),
    keyFrom: given.keyFrom,
  };
  const { type, key, tenant, time, keyFrom } = places;
  if (key && keyFrom) throw invalidOption("Give only one of keyFrom, keyPath and keyHeader.");
  if ((type ?? key ?? tenant ?? time ?? keyFrom) === undefined) return format;
  const contentOf = (
    received: Pick<Received, "bytes" | "headers"> & Partial<Pick<Received, "origin">>,
    delivery?: RawDelivery,
  ): Content => {
    let document: JsonDocument | string | undefined;
    const topic = (delivery ?? received).origin?.topic;
    return {
      headers: received.headers,
      topic,
      delivery,
      document: () => (document ??= documentOf(received)),
    };
  };
  const place = (items: readonly ReadItem[], delivery: RawDelivery): readonly ReadItem[] =>
    mapReceived(explained(items, places), (one) =>
      isUndecoded(one)
        ? afterDecoding(one, (decoded) => place(decoded, delivery))
        : readParts(one, contentOf(one, delivery), places),
    );
  return {
    ...mapFormat(format, place),
    settings: format.settings ?? ((tenant ?? time) && JSON.stringify([tenant?.name, time?.name])),
    readsHeaders: [
      ...(format.readsHeaders ?? []),
      ...[type, key, tenant, time].flatMap((one) => one?.header ?? []),
    ],
    ...(tenant && {
      findsTenant: true,
      identifiedBy: { ...identifiedBy(format), tenant: tenant.recordedAs },
    }),
    ...((key ?? keyFrom) && { findsKey: true }),
    ...(type && {
      typeOf: (stored) => textOf(type.text({ ...contentOf(stored), document: () => parsePayload(stored) })),
    }),
  };
}

function withAliases(format: Format, aliases: ProducerAliases | undefined): Format {
  if (aliases === undefined) return format;
  const rename = (items: readonly ReadItem[]): readonly ReadItem[] =>
    onceDecoded(
      mapReceived(items, (one) => withStoredProducer(one, aliases)),
      rename,
    );
  return { ...mapFormat(format, rename), producerAliases: aliases };
}

function typePlace(options: PartOptions): Place | undefined {
  const named = placeOf("type", options);
  if (options.typeFrom === undefined) return named;
  if (named !== undefined) throw invalidOption("Give only one of typeFrom, typePath and typeHeader.");
  return topicPlace;
}

function placeOf(part: Exclude<Part, "tenant">, options: PartOptions): Place | undefined {
  const path = options[`${part}Path`] ?? undefined;
  const header = options[`${part}Header`] ?? undefined;
  if (header === undefined) return path === undefined ? undefined : fieldPlace(path, `${part}Path`);
  if (path === undefined) return headerPlace(header, `${part}Header`);
  throw invalidOption(`Give either ${part}Path or ${part}Header.`);
}

/**
 * The option is not called `tenantPath` or `tenantHeader`, because most formats ignored those names up to 0.12.0. A tenant is part of the
 * identity, so a program that has passed one would apply its old messages again.
 */
function tenantPlace(from: PartOptions["tenantFrom"]): Place | undefined {
  if (from === undefined) return undefined;
  const [path, header] = [property(from, "path"), property(from, "header")];
  if (typeof path === "string" && header === undefined) return fieldPlace(path, "tenantFrom.path");
  if (typeof header === "string" && path === undefined) return headerPlace(header, "tenantFrom.header");
  return refuseOption("tenantFrom must be either { path } or { header }", from);
}

function explained(items: readonly ReadItem[], { key, time, keyFrom }: Places): readonly ReadItem[] {
  if ((key ?? time ?? keyFrom) === undefined) return items;
  const keyOf = (why: Why): string => (keyFrom ? `keyFrom, or else ${why.key}` : (key?.name ?? why.key));
  const named = (why: Why): Why => ({ ...why, key: keyOf(why), time: time?.name ?? why.time });
  return items.map((item) => (item.kind === "ignored" ? item : { ...item, why: named(item.why) }));
}

const textOf = (found: string | undefined | Fault): string | undefined =>
  isFault(found) ? undefined : found;

function readParts(received: Received, content: Content, places: Places): Received {
  const type = places.type === undefined ? received.type : places.type.text(content);
  const key = places.key === undefined ? received.key : places.key.text(content);
  const tenant = places.tenant?.text(content);
  const found = { type: textOf(type), key: textOf(key), tenant: textOf(tenant) || undefined };
  // A repair gives it an id later, and keeps these parts.
  if (isRejected(received)) return withFound(received, found);
  const wrong = [key, type, tenant].find(isFault) ?? missingTenant(places.tenant, tenant, content);
  if (wrong !== undefined) return withFound(reject(received, wrong), found);
  const message = changeMessage(received, { ...found, tenant: found.tenant ?? received.tenant });
  if (isRejected(message)) return message;
  const timed = places.time === undefined ? message : readSentTime(message, content, places.time);
  return places.keyFrom === undefined || isRejected(timed) ? timed : withComputedKey(timed, places.keyFrom);
}

function withComputedKey(message: Message, keyFrom: KeyFrom): Received {
  const key = computedKey(keyFrom, message);
  if (isFault(key)) return reject(message, key);
  return key === message.key ? message : changeMessage(message, { key });
}

const missingTenant = (place: Place | undefined, found: unknown, content: Content): Fault | undefined =>
  place === undefined || found ? undefined : noId(place.quoted, found, place.neighbours(content), "tenant");

function readSentTime(message: Message, content: Content, place: Place): Received {
  const written = place.time(content);
  if (written === undefined) {
    if (message.time === undefined) addNotes(message, { warning: noTimeWarning(place.name) });
    return message;
  }
  const text = `The time in ${place.quoted} must be ${timeRule}.`;
  return withTime(message, written, place.name) ?? reject(message, fault("malformed", text));
}

function reject(message: Message, why: Fault): RejectedMessage {
  const { tenant, producer, id, key, type, headers, bytes } = message;
  return rejectMessage({
    ...why,
    identity: { tenant: tenant || undefined, producer, id },
    key,
    type,
    headers,
    bytes,
  });
}

const withFound = (
  rejected: RejectedMessage,
  { type, key, tenant }: Readonly<Record<"type" | "key" | "tenant", string | undefined>>,
): RejectedMessage => ({
  ...rejected,
  type,
  key,
  identity: tenant === undefined ? rejected.identity : { ...rejected.identity, tenant },
});
