import type { Fault, MessageCandidate } from "../check-message.ts";
import type { ProducerAliases } from "../producer-aliases.ts";
import type { IdentifiedBy } from "./identified-by.ts";
import { receiveMessage, storeText } from "../create-message.ts";
import type { FingerprintOptions } from "../fingerprint.ts";
import type { Modes } from "./modes.ts";
import type { Origin } from "../origin.ts";
import { isRejected, type Message, type Received, type RejectedMessage } from "../message.ts";
import { maxMessagesPerDelivery } from "../limits.ts";
import { rejectMessage } from "../reject-message.ts";
import { headerTexts, keyText } from "./header-value.ts";

/** One delivery as the transport's client gave it. */
export interface RawDelivery {
  /** `null` for a delivery without a body (a Kafka tombstone). */
  readonly body: Uint8Array | string | null;
  /**
   * Headers of HTTP, Kafka, NATS or AMQP as the client gave them, or the values of SQS message attributes. An object, a Map,
   * or a list of pairs or of objects. Values are strings, bytes, or lists of them.
   */
  readonly headers?: unknown;
  /** AMQP basic properties, or the fields of an SQS message. */
  readonly properties?: unknown;
  /** The broker's key: a Kafka key, an SQS message group. */
  readonly key?: unknown;
  /** The topic, queue, subject or file name. */
  readonly channel?: string | undefined;
  /** Default `""`. Take it from the connection, never from the message. */
  readonly tenant?: string | undefined;
  /** The broker's record that brought it. */
  readonly origin?: Origin | undefined;
  /** Set for the brokers whose group or ordering key replaces the key that a format finds. */
  readonly broker?: "sqs" | "pubsub" | undefined;
  /** Whether `headers` are those of an HTTP request. */
  readonly isRequest?: boolean | undefined;
  /** Resolves when `readAsync` may decompress this delivery to a large size. One such request of a route is in memory at a time. */
  readonly waitForMemory?: (() => Promise<void>) | undefined;
}

/** Says where each part of a message was found, for `inbox identify`. */
export interface Why {
  /** Where the id comes from. */
  readonly identity: string;
  /** What the payload is. */
  readonly payload: string;
  /** Where the key comes from. */
  readonly key: string;
  /** Where the time comes from. */
  readonly time: string;
}

/** What a format found: a message, which may be rejected, or something that needs no handling. */
export type ReadItem =
  | {
      /** Whether this part of the delivery is a message. */
      readonly kind: "message";
      /** With `message`: the message, which may be a rejected one. */
      readonly received: Received;
      /** With `message`: where its parts were found. */
      readonly why: Why;
    }
  | {
      readonly kind: "ignored";
      /** With `ignored`: why it is not a message. */
      readonly reason: string;
    };

/**
 * Reads the messages out of deliveries. It never throws, and needs time and memory in proportion to the delivery. Most
 * deliveries hold one message; a batch holds several.
 */
export interface Format {
  /** The format's name. */
  readonly name: string;
  /** How payloads are compared, if some of their parts change when a message is sent again. Default `{ by: "json" }`. */
  readonly fingerprint?: FingerprintOptions | undefined;
  /** The headers that hold the identity. An HTTP request that repeats one of them is refused. */
  readonly identityHeaders?: readonly string[] | undefined;
  /** The other headers that it reads. A route stores them with a webhook. A pattern gets the name in lower case. */
  readonly readsHeaders?: readonly (string | RegExp)[] | undefined;
  /** Where it finds the id, the producer and the tenant. A route compares this at the start. Default: by a function, which cannot be compared. */
  readonly identifiedBy?: IdentifiedBy | undefined;
  /** The option `producerAliases` that it was made with, if any. */
  readonly producerAliases?: ProducerAliases | undefined;
  /** The option `producer` that it was made with, if any. */
  readonly producer?: string | ((channel: string) => string | undefined) | undefined;
  /** Whether the sender gives an event another identity for each endpoint, so that two webhooks never get the same one. */
  readonly idsPerEndpoint?: boolean | undefined;
  /** The keys that lead to the id in a JSON document. In a file, a document with a value there is a message, not a capture. */
  readonly idTokens?: readonly string[] | undefined;
  /** The options that decide what the format reads, as a text. If it changes, files that were done are read again. */
  readonly settings?: string | undefined;
  /** Whether it reads the tenant from each message, as with `tenantFrom`. */
  readonly findsTenant?: boolean | undefined;
  /** Whether it names a key, as with `keyPath`. Requests and calls whose messages lack that key then run one at a time too. */
  readonly findsKey?: boolean | undefined;
  /** Whether its messages name no producer, and its options name none either. Then it can only read messages from your own code. */
  readonly lacksProducer?: boolean | undefined;
  /** How it tells test events from live ones, and its option `livemode`. */
  readonly modes?: Modes | undefined;
  /** Finds the type of a message that was stored without one, in its payload and headers. */
  typeOf?(stored: Pick<Message, "bytes" | "headers">): string | undefined;
  /** A delivery with more than `maxMessages` (default 10,000) is rejected as a whole (`too-large`). */
  read(delivery: RawDelivery, maxMessages?: number): readonly ReadItem[];
  /** Like `read`, but decompresses without blocking the process. */
  readAsync?(delivery: RawDelivery, maxMessages?: number): Promise<readonly ReadItem[]>;
}

/** Reads a delivery with `readAsync` if the format has it. */
export const readAsync = async (
  format: Format,
  delivery: RawDelivery,
  most?: number,
): Promise<readonly ReadItem[]> => format.readAsync?.(delivery, most) ?? format.read(delivery, most);

/** For deliveries in which a format found nothing. */
const noWhy: Why = {
  identity: "none was found",
  payload: "the whole delivery",
  key: "none",
  time: "none",
};

export const ignored = (reason: string): readonly ReadItem[] => [{ kind: "ignored", reason }];

/** The only item of a delivery: its message. A rejected one keeps the whole delivery, not only its payload. */
export function readAs(delivery: RawDelivery, why: Why, candidate: MessageCandidate): readonly ReadItem[] {
  const { tenant = delivery.tenant, producer, id, payload, key, type, time } = candidate;
  const headers = candidate.headers ?? headerTexts(delivery.headers);
  const received = receiveMessage({ tenant, producer, id, payload, key, type, time, headers });
  if (!isRejected(received)) return [{ kind: "message", received, why }];
  return [{ kind: "message", received: { ...received, bytes: bodyBytes(delivery.body) }, why }];
}

/** Collects items up to the limit. */
export function collectItems(
  delivery: RawDelivery,
  items: Iterable<ReadItem>,
  maxMessages = maxMessagesPerDelivery,
): readonly ReadItem[] {
  const collected: ReadItem[] = [];
  for (const item of items) {
    if (collected.length === maxMessages) return tooManyMessages(delivery, maxMessages);
    collected.push(item);
  }
  return collected;
}

/** Rejects a delivery with more messages than the limit as a whole. */
export const tooManyMessages = (delivery: RawDelivery, maxMessages: number): readonly ReadItem[] =>
  refused(
    delivery,
    fault("too-large", `The delivery holds more than ${maxMessages} messages. None of them was handled.`),
  );

/** The only item of a delivery that cannot become a message. */
export const refused = (
  delivery: RawDelivery,
  fault: Fault,
  candidate: MessageCandidate = {},
): readonly ReadItem[] => [
  { kind: "message", received: rejectDelivery(delivery, fault, candidate), why: noWhy },
];

/** `refused` for a delivery that cannot be read. */
export const malformed = (
  delivery: RawDelivery,
  text: string,
  candidate?: MessageCandidate,
): readonly ReadItem[] => refused(delivery, fault("malformed", text), candidate);

/** A rejected message that keeps the whole delivery. */
export function rejectDelivery(
  delivery: RawDelivery,
  fault: Fault,
  candidate: MessageCandidate = {},
): RejectedMessage {
  const { producer, id, tenant = delivery.tenant } = candidate;
  return rejectMessage({
    ...fault,
    identity: { tenant, producer, id },
    key: keyText(candidate.key ?? delivery.key),
    type: typeof candidate.type === "string" ? candidate.type : undefined,
    headers: headerTexts(delivery.headers),
    bytes: bodyBytes(delivery.body),
    origin: delivery.origin,
  });
}

/**
 * The delivery for each of its many parts: without headers, and with the body as bytes. Otherwise each part would cost as
 * much as the whole delivery.
 */
export const partsOf = (delivery: RawDelivery): RawDelivery & { readonly body: Uint8Array | null } => ({
  ...delivery,
  headers: undefined,
  body: bodyBytes(delivery.body),
});

export const fault = (code: Fault["code"], text: string): Fault => ({ code, text });

/** Tells a fault from the text that a function returns otherwise. */
export const isFault = (value: string | undefined | Fault): value is Fault => typeof value === "object";

const bodyBytes = (body: RawDelivery["body"]): Uint8Array | null =>
  typeof body === "string" ? storeText(body) : body;
