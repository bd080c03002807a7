import { InboxError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { isLongerThan } from "../../message/text-rules.ts";
import { binaryEvent, type PlainOption, type SourceOption } from "../../relay/cloud-event.ts";
import type { Effect } from "../../relay/effect.ts";
import { messageId } from "../../message/wire-id.ts";
import type { WireProperties } from "./properties.ts";

/** The part of a message that the destination's options decide. */
export interface Envelope extends WireProperties {
  readonly exchange: string;
  readonly routingKey: string;
  readonly mandatory?: boolean;
}

/** A message to publish. */
export interface OutgoingMessage extends Envelope {
  readonly body: Buffer;
  readonly contentType: string | undefined;
  readonly type: string | undefined;
  /** In seconds since 1970. */
  readonly timestamp: number | undefined;
  readonly headers: Readonly<Record<string, string | number>>;
}

// AMQP writes the length of short texts in one byte.
const mostShortBytes = 255;
// amqplib encodes all headers in a buffer of this size. It cuts off the rest, and the broker then ends the connection.
const mostHeaderBytes = 65_536;

/**
 * Headers that the broker reads or writes itself. Copied from an incoming message, they would route copies elsewhere, or
 * tell the receiver about deliveries that never happened.
 */
const brokerHeader =
  /^(?:cc|bcc|x-(?:death|first-death|last-death|delivery-count|acquired-count|stream)\b.*)$/i;

/** Turns an effect into a message for an exchange. Throws `invalid-effect` if AMQP cannot carry it. */
export function outgoingMessage(
  effect: Effect,
  { exchange, routingKey, mandatory = true, ...properties }: Envelope,
  options: SourceOption & PlainOption & { readonly numberHeaders?: readonly string[] | undefined },
): OutgoingMessage {
  checkShort("The exchange", exchange);
  checkShort("The routing key", routingKey);
  const { payload } = effect;
  const { type, time }: Partial<Effect> = options.plain ? {} : effect;
  const { attributes, headers: own, contentType } = binaryEvent(effect, options);
  const headers = [
    ...[...own].filter(([name]) => !brokerHeader.test(name)),
    ...[...attributes].map(([name, value]) => [`cloudEvents:${name}`, value] as const),
  ];
  checkHeaders(headers);
  const replyTo = ifShort(own.get("dead-letter-amqp-reply-to"));
  return {
    ...properties,
    exchange,
    routingKey,
    // The default exchange has no subscribers. If it cannot route a message, a queue is missing.
    mandatory: mandatory || exchange === "",
    body: payload === null ? Buffer.alloc(0) : asBuffer(payload),
    messageId: properties.messageId ?? (options.plain ? undefined : messageId(effect)),
    contentType: ifShort(contentType),
    type: ifShort(type),
    correlationId: properties.correlationId ?? ifShort(own.get("dead-letter-amqp-correlation-id")),
    // The broker ends the channel of a publisher that uses this name without consuming from it.
    replyTo: properties.replyTo ?? (replyTo === "amq.rabbitmq.reply-to" ? undefined : replyTo),
    timestamp: time === undefined || time.getTime() < 0 ? undefined : Math.floor(time.getTime() / 1_000),
    headers: Object.fromEntries(
      headers.map(([name, text]) => [
        name,
        options.numberHeaders?.includes(name) ? numberIn(name, text) : text,
      ]),
    ),
  };
}

/** Counts the bytes of the frame that holds a message's properties and headers. AMQP cannot split that frame. */
export function headerFrameBytes(message: OutgoingMessage): number {
  const { exchange: _e, routingKey: _r, headers, priority, ...others } = message;
  // The frame's own fields, the table's length, the delivery mode and the timestamp.
  let bytes = 14 + 4 + 1 + 8 + (priority === undefined ? 0 : 1);
  for (const value of Object.values(others))
    if (typeof value === "string") bytes += 1 + Buffer.byteLength(value);
  for (const [name, value] of Object.entries(headers))
    bytes += 6 + Buffer.byteLength(name) + (typeof value === "number" ? 4 : Buffer.byteLength(value));
  return bytes;
}

function numberIn(header: string, text: string): number {
  if (/^-?\d+(\.\d+)?$/.test(text) && Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER) return Number(text);
  throw cannotSend(
    `The header ${showValue(header)} is in numberHeaders, so it must be a number, such as "5000".`,
  );
}

const isShort = (text: string): boolean => !isLongerThan(text, mostShortBytes);
const ifShort = (text: string | undefined): string | undefined => (isShort(text ?? "") ? text : undefined);

function checkShort(what: string, text: unknown): void {
  if (typeof text === "string" && isShort(text)) return;
  throw cannotSend(`${what} must be a text of at most ${mostShortBytes} bytes; got ${showValue(text)}.`);
}

function checkHeaders(headers: readonly (readonly [string, string])[]): void {
  let bytes = 0;
  for (const [name, value] of headers) {
    checkShort("The name of a header", name);
    bytes += Buffer.byteLength(name) + Buffer.byteLength(value) + 8;
  }
  if (bytes <= mostHeaderBytes) return;
  throw cannotSend(`The headers take ${bytes} bytes; the client carries at most ${mostHeaderBytes}.`);
}

const cannotSend = (text: string): InboxError => new InboxError("invalid-effect", text);

const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
