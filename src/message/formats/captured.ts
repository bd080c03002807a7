import { decodeUtf8, withoutByteOrderMark } from "../utf8.ts";
import { readJson } from "../json-document.ts";
import { jsonSequence } from "../json-parts.ts";
import { maxMessagesPerDelivery } from "../limits.ts";
import { property } from "../property.ts";
import type { Format, RawDelivery } from "./format.ts";
import { formatNames } from "./formats.ts";
import { kcatDelivery, lambdaDeliveries } from "./tool-captures.ts";

/**
 * Returns the deliveries in a file: a capture from a Kafka, SQS, NATS or HTTP tool, several documents or captures in an array
 * or one after another, or the file as one body. `channel` is the default for captures that do not name one. A document with a
 * value at the format's `idTokens` is always a message.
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
  const deliveriesOf = (
    written: string,
    value: unknown,
    isItem = false,
  ): readonly RawDelivery[] | undefined => {
    if (format?.idTokens?.reduce<unknown>(property, value) !== undefined) return undefined;
    const capture = fromDocument(value, channel);
    if (capture !== undefined || !unpacks) return capture;
    const items = isItem ? undefined : listItems(written, value);
    return (
      items?.flatMap((item) => readPart(item, true)) ??
      lambdaDeliveries(value, channel) ??
      kcatDelivery(value)
    );
  };
  const readPart = (part: string, isItem = false): readonly RawDelivery[] =>
    deliveriesOf(part, parse(part)?.value, isItem) ?? [{ body: part, channel }];
  const document = parse(text);
  if (document !== undefined) return deliveriesOf(text, document.value) ?? whole;
  const lines = text.split(/\r?\n/).filter((line) => line.trim() !== "");
  const parts = parse(lines[0]!) === undefined ? documentsIn(text) : lines;
  return parts?.flatMap((part) => readPart(part)) ?? whole;
}

/** The JSON documents that follow each other in a text. `undefined` unless all of them are valid. */
export function documentsIn(text: string): readonly string[] | undefined {
  const parts = jsonSequence(text, maxMessagesPerDelivery);
  return parts?.every((part) => parse(part) !== undefined) ? parts : undefined;
}

/** The objects of an array, or of a list from Stripe's API, as they are written. CloudEvents have batches of their own. */
function listItems(written: string, value: unknown): readonly string[] | undefined {
  const keys = property(value, "object") === "list" ? ["data"] : [];
  const list = keys.reduce<unknown>(property, value);
  if (!Array.isArray(list) || list.length === 0 || list.length > maxMessagesPerDelivery) return undefined;
  if (list.some((item) => typeof item !== "object" || property(item, "specversion") !== undefined))
    return undefined;
  const document = readJson(written);
  return typeof document === "string" ? undefined : document.items(keys, list.length);
}

function parse(text: string): { readonly value: unknown } | undefined {
  try {
    return { value: JSON.parse(text) };
  } catch {
    return undefined;
  }
}

/** Returns the deliveries of a capture, or `undefined` for another document. */
function fromDocument(document: unknown, channel: string): readonly RawDelivery[] | undefined {
  const list = ["deliveries", "messages", "Messages"]
    .map((name) => property(document, name))
    .find((value) => Array.isArray(value)) as readonly unknown[] | undefined;
  const outer = textOf(document, ["topic", "queue", "path"]);
  const deliveries = (list ?? [document]).map((item) => toDelivery(item, outer ?? channel));
  return deliveries.every((delivery) => delivery !== undefined) && deliveries.length > 0
    ? deliveries
    : undefined;
}

function toDelivery(item: unknown, channel: string): RawDelivery | undefined {
  const body = bodyOf(item);
  if (body === undefined) return undefined;
  return {
    body,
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
    const value = revive(property(item, name));
    if (value === null || typeof value === "string" || value instanceof Uint8Array) return value;
  }
  return undefined;
}

function textOf(item: unknown, names: readonly string[]): string | undefined {
  for (const name of names) {
    const value = property(item, name);
    if (typeof value === "string") return value;
  }
  return undefined;
}

/** Turns the JSON form of a Buffer back into bytes, a few levels deep. */
function revive(value: unknown, depth = 0): unknown {
  if (typeof value !== "object" || value === null || depth > 4) return value;
  const data = property(value, "data");
  if (property(value, "type") === "Buffer" && Array.isArray(data)) return Buffer.from(data as number[]);
  if (Array.isArray(value)) return value.map((item) => revive(item, depth + 1));
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, revive(item, depth + 1)]));
}
