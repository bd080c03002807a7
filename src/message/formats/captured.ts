import { parseJson } from "../../util/parse-json.ts";
import type { Fault } from "../check-message.ts";
import { decodeUtf8, withoutByteOrderMark } from "../utf8.ts";
import { readJson } from "../json-document.ts";
import { jsonSequence } from "../json-parts.ts";
import { maxMessagesPerDelivery } from "../limits.ts";
import { property, propertyText } from "../property.ts";
import { fault, refused, type Format, type RawDelivery, type ReadItem, readAsync } from "./format.ts";
import { readExported } from "./exported.ts";
import { ownOutputOf, viewText, type OwnOutput } from "./own-output.ts";
import { formatNames, type FormatName } from "./formats.ts";
import { kcatDelivery, lambdaDeliveries } from "./tool-captures.ts";
import { publishedTo } from "../origin.ts";

/**
 * Returns the deliveries in a file: a capture from a Kafka, SQS, NATS or HTTP tool, several documents or captures in an array
 * or one after another, or the file as one body. `channel` is the default for captures that do not name one. A document with a
 * value at the format's `idTokens` is always a message, unless one of our commands has printed it.
 */
export function capturedDeliveries(
  file: Uint8Array,
  channel: string,
  format?: Format,
): readonly RawDelivery[] {
  const whole: readonly RawDelivery[] = [{ body: file, channel }];
  const text = withoutByteOrderMark(decodeUtf8(file) ?? "");
  if (!/^\s*[[{]/.test(text)) return whole;
  // The user's own format may expect an array, or Lambda's event.
  const unpacks = format === undefined || (formatNames as readonly string[]).includes(format.name);
  const needsCapture = withIdOutsideBody.includes(format?.name ?? "");
  const deliveriesOf = (
    written: string,
    value: unknown,
    isItem = false,
  ): readonly RawDelivery[] | undefined => {
    const own = ownDeliveries(written, value, channel);
    if (own !== undefined) return own;
    if (format?.idTokens?.reduce<unknown>(property, value) !== undefined) return undefined;
    const record = needsCapture ? withTextBodies(written, value) : value;
    const capture = fromDocument(record, channel);
    if (capture !== undefined || !unpacks) return capture;
    const items = isItem ? undefined : listItems(written, value);
    if (items !== undefined) return readParts(items, written, true);
    return lambdaDeliveries(value, channel) ?? kcatDelivery(record, needsCapture ? "headers" : "tstype");
  };
  const readParts = (parts: readonly string[], body: string, areItems = false): readonly RawDelivery[] =>
    parts.length > maxMessagesPerDelivery
      ? tooMany(body, channel)
      : parts.flatMap((part) => readPart(part, areItems));
  const readPart = (part: string, isItem = false): readonly RawDelivery[] =>
    deliveriesOf(part, parseJson(part), isItem) ?? [{ body: part, channel }];
  const document = parseJson(text);
  if (document !== undefined) return deliveriesOf(text, document) ?? whole;
  const lines = text
    .split(/\r?\n(?:\s*\n)?/, maxMessagesPerDelivery + 2)
    .filter((line) => line.trim() !== "");
  const parts = parseJson(lines[0]!) === undefined ? documentsIn(text) : lines;
  return parts === undefined ? (ownDeliveries(text, undefined, channel) ?? whole) : readParts(parts, text);
}

/** Stands for a document that one of our commands has printed. */
interface OwnDelivery extends RawDelivery {
  readonly own: OwnOutput;
}

/** Whether `forCaptures` reads this delivery itself. */
export const isOwnDelivery = (delivery: RawDelivery): delivery is OwnDelivery => "own" in delivery;

/** The deliveries of our own output, also in an array. `value` is `undefined` for a text that is not JSON, such as an export that was cut. */
function ownDeliveries(written: string, value: unknown, channel: string): readonly RawDelivery[] | undefined {
  if (Array.isArray(value) && value.some((item) => ownOutputOf(item) !== undefined)) {
    const document = readJson(written);
    const items = typeof document === "string" ? undefined : document.items([], maxMessagesPerDelivery + 1);
    if (items === undefined || items.length > maxMessagesPerDelivery) return tooMany(written, channel);
    return items.flatMap((item, at) => ownDeliveries(item, value[at], channel) ?? { body: item, channel });
  }
  const own: OwnOutput | undefined =
    value === undefined && written.includes('"inboxparts"') ? { is: "export" } : ownOutputOf(value);
  return own && [{ body: written, channel, own } satisfies OwnDelivery as RawDelivery];
}

/** `capturedDeliveries` for a file or a line that a run takes as one delivery, and so with the limit of one. */
export function documentDeliveries(
  file: Uint8Array,
  channel: string,
  format: Format,
): readonly RawDelivery[] {
  const deliveries = capturedDeliveries(file, channel, format);
  return deliveries.length > maxMessagesPerDelivery ? tooMany(file, channel) : deliveries;
}

/** Stands for a document or a line that is over a limit. */
interface OverLimit extends RawDelivery {
  readonly overLimit: Fault;
}

/** A delivery that `forCaptures` refuses without reading it. */
export const overLimit = (delivery: RawDelivery, why: Fault): readonly OverLimit[] => [
  { ...delivery, overLimit: why },
];

const isOverLimit = (delivery: RawDelivery): delivery is OverLimit => "overLimit" in delivery;

const tooMany = (body: RawDelivery["body"], channel: string): readonly OverLimit[] =>
  overLimit({ body, channel }, tooManyFault);

const tooManyFault = fault(
  "too-large",
  `The document holds more than ${maxMessagesPerDelivery} messages. None of them was handled. ` +
    "Put each on a line of its own. For an array, run: jq -c '.[]' FILE",
);

/** The format for the result of `capturedDeliveries`. It refuses a document with too many messages, and reads our own output itself. */
export const forCaptures = (format: Format): Format => ({
  ...format,
  name: format.name,
  read: (delivery, most) => readItself(delivery, format) ?? format.read(delivery, most),
  readAsync: async (delivery, most) => readItself(delivery, format) ?? readAsync(format, delivery, most),
});

function readItself(delivery: RawDelivery, format: Format): readonly ReadItem[] | undefined {
  if (isOverLimit(delivery)) return refused(delivery, delivery.overLimit);
  if (!isOwnDelivery(delivery)) return undefined;
  const { own, ...plain } = delivery;
  if (own.is === "export") return readExported(plain, format);
  if (own.is === "view") return refused(plain, fault("invalid-identity", viewText(own.command)));
  const items = format.read(plain);
  const hasEnvelope = items.some(
    (item) => item.kind === "message" && Buffer.from(item.received.bytes ?? []).includes('"data_base64"'),
  );
  return hasEnvelope ? refused(plain, fault("invalid-identity", unmarkedText)) : items;
}

const unmarkedText =
  'This is a CloudEvent, as release 0.1.0 exported it, and the handler would get its envelope. Read it with the format "cloudevents".';

/** A format for whole files, which `deliveriesOf` cuts into deliveries. */
function cutting(format: Format, deliveriesOf: (file: RawDelivery) => readonly RawDelivery[]): Format {
  const inner = forCaptures(format);
  return {
    ...inner,
    read: (file, most) => deliveriesOf(file).flatMap((delivery) => inner.read(delivery, most)),
    async readAsync(file, most) {
      const items: ReadItem[] = [];
      for (const delivery of deliveriesOf(file)) items.push(...(await readAsync(inner, delivery, most)));
      return items;
    },
  };
}

const partsOfFile = ({ body, channel = "", tenant }: RawDelivery, format: Format): readonly RawDelivery[] =>
  documentDeliveries(Buffer.from(body ?? ""), channel, format).map((delivery) => ({ ...delivery, tenant }));

/** A format for documents that may be captures: what a tool wrote down of deliveries, with their headers. */
export const captured = (format: Format): Format => cutting(format, (file) => partsOfFile(file, format));

/** A format for documents that are read as they are, unless one of our commands has printed them. */
export const exceptOwnOutput = (format: Format): Format =>
  cutting(format, (file) => {
    const parts = partsOfFile(file, format);
    const isOwn = parts.some((part) =>
      isOverLimit(part) ? Buffer.from(file.body ?? "").includes('"inboxparts"') : isOwnDelivery(part),
    );
    return isOwn ? parts : [file];
  });

/** A bare document is never a message of these formats, so whatever has headers and a body is a capture. */
const withIdOutsideBody: readonly string[] = [
  "debezium-outbox",
  "github",
  "header",
  "nats",
  "rabbitmq",
  "shopify",
  "standard-webhooks",
] satisfies FormatName[];

/** Gives a capture, or a list of them, the text of each body that is a JSON object or array. So large numbers keep their digits. */
function withTextBodies(written: string, value: unknown, isItem = false): unknown {
  const name = ["body", "value", "data", "payload"].find((one) => isStructure(property(value, one)));
  const list = isItem ? undefined : listNames.find((one) => Array.isArray(property(value, one)));
  const document = (name ?? list) === undefined ? "" : readJson(written);
  if (typeof document === "string") return value;
  if (list === undefined) return { ...(value as object), [name!]: document.raw([name!]) };
  const items = document.items([list], Infinity)?.map((item) => withTextBodies(item, JSON.parse(item), true));
  return { ...(value as object), [list]: items };
}

const isStructure = (value: unknown): boolean =>
  typeof value === "object" && value !== null && !isBufferJson(value);

const listNames = ["deliveries", "messages", "Messages"] as const;

/** The JSON documents that follow each other in a text, up to one over the limit. `undefined` unless all of them are valid. */
export function documentsIn(text: string): readonly string[] | undefined {
  const parts = jsonSequence(text, maxMessagesPerDelivery + 1);
  return parts?.every((part) => parseJson(part) !== undefined) ? parts : undefined;
}

/** The objects of an array, or of a list from Stripe's API, as they are written. CloudEvents have batches of their own. */
function listItems(written: string, value: unknown): readonly string[] | undefined {
  const keys = property(value, "object") === "list" ? ["data"] : [];
  const list = keys.reduce<unknown>(property, value);
  if (!Array.isArray(list) || list.length === 0) return undefined;
  if (list.some((item) => typeof item !== "object" || property(item, "specversion") !== undefined))
    return undefined;
  const document = readJson(written);
  return typeof document === "string" ? undefined : document.items(keys, maxMessagesPerDelivery + 1);
}

/** Returns the deliveries of a capture, or `undefined` for another document. */
function fromDocument(document: unknown, channel: string): readonly RawDelivery[] | undefined {
  const list = listNames.map((name) => property(document, name)).find((value) => Array.isArray(value)) as
    readonly unknown[] | undefined;
  const outer = textOf(document, ["topic", "queue", "path"]);
  const deliveries = (list ?? [document]).map((item) => toDelivery(item, outer ?? channel));
  return deliveries.every((delivery) => delivery !== undefined) && deliveries.length > 0
    ? deliveries
    : undefined;
}

function toDelivery(item: unknown, channel: string): RawDelivery | undefined {
  const body = bodyOf(item);
  if (body === undefined) return undefined;
  const topic = textOf(item, hasHeaders(item) ? ["topic", "subject"] : ["topic"]);
  return {
    body,
    ...(topic !== undefined && { origin: publishedTo(topic) }),
    headers: revive(property(item, "headers") ?? attributeValues(property(item, "MessageAttributes"))),
    properties: property(item, "Body") === undefined ? property(item, "properties") : item,
    key: revive(property(item, "key")),
    channel:
      textOf(item, ["topic", "queue", "path"]) ??
      (hasHeaders(item) ? textOf(item, ["subject"]) : undefined) ??
      channel,
  };
}

/** Takes the values of SQS message attributes out of their objects. */
function attributeValues(attributes: unknown): unknown {
  if (typeof attributes !== "object" || attributes === null) return undefined;
  return Object.fromEntries(
    Object.entries(attributes).map(([name, value]) => [name, property(value, "StringValue")]),
  );
}

const hasHeaders = (item: unknown): boolean => typeof property(item, "headers") === "object";

function bodyOf(item: unknown): RawDelivery["body"] | undefined {
  const base64 = property(item, "valueB64") ?? property(item, "bodyBase64");
  if (typeof base64 === "string") return Buffer.from(base64, "base64");
  const names = ["rawBody", "Body", "valueUtf8", ...(hasHeaders(item) ? ["body", "value", "data"] : [])];
  for (const name of names) {
    const value = property(item, name);
    if (value === null || typeof value === "string") return value;
    if (isBufferJson(value)) return Buffer.from(value.data);
  }
  return undefined;
}

const textOf = (item: unknown, names: readonly string[]): string | undefined =>
  names.map((name) => propertyText(item, name)).find((text) => text !== undefined);

const isBufferJson = (value: unknown): value is { readonly data: number[] } =>
  property(value, "type") === "Buffer" && Array.isArray(property(value, "data"));

/** Turns the JSON form of a Buffer back into bytes, a few levels deep. */
function revive(value: unknown, depth = 0): unknown {
  if (typeof value !== "object" || value === null || depth > 4) return value;
  if (isBufferJson(value)) return Buffer.from(value.data);
  if (Array.isArray(value)) return value.map((item) => revive(item, depth + 1));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, revive(item, depth + 1)]));
}
