import { isUint8Array } from "node:util/types";
import type { Fault } from "../check-message.ts";
import { showValue } from "../../util/show-value.ts";
import { decodeUtf8 } from "../utf8.ts";
import { decodeJsonValue } from "./json-value.ts";

/**
 * How an id is read. `text`: exactly as it is written. `uuid`: sixteen bytes or a UUID in any case become a UUID in lower
 * case, and anything else is refused.
 */
export type IdRule = "text" | "uuid";

/** Calls `visit` for every header, in whatever form the client gives headers. Skips names that are not text. */
export function eachHeader(headers: unknown, visit: (name: string, value: unknown) => void): void {
  if (typeof headers !== "object" || headers === null) return;
  if (headers instanceof Map) {
    for (const [name, value] of headers) visitNamed(name, value, visit);
  } else if (Array.isArray(headers)) {
    for (const item of headers as unknown[]) {
      if (Array.isArray(item)) visitNamed(item[0], item[1], visit);
      else if (typeof item === "object" && item !== null) {
        for (const name of Object.keys(item)) visit(name, (item as Record<string, unknown>)[name]);
      }
    }
  } else {
    for (const name in headers) {
      if (Object.hasOwn(headers, name)) visit(name, (headers as Record<string, unknown>)[name]);
    }
  }
}

function visitNamed(name: unknown, value: unknown, visit: (name: string, value: unknown) => void): void {
  const text = isUint8Array(name) ? decodeUtf8(name) : name;
  if (typeof text === "string") visit(text, value);
}

/**
 * Reads a value as text. Refuses a string with U+FFFD: the client has put that in place of bytes that are not UTF-8, so
 * different ids could become equal. `place` begins the text of the fault.
 */
export function valueText(value: unknown, place: string): string | Fault {
  const isText = typeof value === "string";
  if (!isText && !isUint8Array(value))
    return { code: "invalid-identity", text: `${place} must be a string, not ${showValue(value)}.` };
  const text = isText ? value : decodeUtf8(value);
  return text === undefined || (isText && text.includes("\ufffd"))
    ? { code: "invalid-identity", text: `${place} is not UTF-8.` }
    : text;
}

/** How errors name a header. */
export const headerPlace = (name: string): string => `The header ${showValue(name)}`;

/**
 * Finds a header by its name in any case. If it occurs more than once, all values must be equal, because choosing one would
 * be choosing an id.
 */
export function headerValue(
  headers: unknown,
  name: string,
  rule: IdRule | "text or number" = "text",
): string | undefined | Fault {
  const wanted = name.toLowerCase();
  const read = (value: unknown): string | undefined | Fault => {
    if (value === undefined || value === null) return undefined;
    const isWhole = Number.isSafeInteger(value) || typeof value === "bigint";
    if (rule === "text or number" && isWhole) return keyText(value);
    return rule === "uuid" ? uuidText(value, name) : valueText(value, headerPlace(name));
  };
  let found: string | undefined | Fault;
  eachHeader(headers, (header, value) => {
    if (header !== name && (header.length !== name.length || header.toLowerCase() !== wanted)) return;
    if (!Array.isArray(value)) found = sameValue(found, read(value), name);
    else for (const item of value) found = sameValue(found, read(item), name);
  });
  return found;
}

/** Returns a header that is a number as text, even if the client has rounded it. That does not matter for a time in nanoseconds. */
export function numberHeader(headers: unknown, name: string): string | undefined {
  let found: string | undefined;
  eachHeader(headers, (header, value) => {
    if (typeof value === "number" && header.toLowerCase() === name.toLowerCase()) found = String(value);
  });
  return found;
}

/** Like `headerValue`, for a header that decides nothing: `undefined` if it cannot be read. */
export function optionalHeader(headers: unknown, name: string): string | undefined {
  const value = headerValue(headers, name);
  return typeof value === "string" ? value : undefined;
}

/** Joins two values of one header. Returns a fault if they differ. */
export function sameValue(
  one: string | undefined | Fault,
  other: string | undefined | Fault,
  name: string,
): string | undefined | Fault {
  if (one === undefined || one === other || typeof one === "object") return one ?? other;
  if (other === undefined) return one;
  if (typeof other === "object") return other;
  return { code: "invalid-identity", text: `${headerPlace(name)} has several values that differ.` };
}

const uuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

/** Reads a UUID from sixteen bytes or from text, and returns it in lower case. */
function uuidText(value: unknown, name: string): string | Fault {
  if (isUint8Array(value) && value.byteLength === 16) {
    const hex = Buffer.from(value).toString("hex");
    return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
  }
  const text = valueText(value, headerPlace(name));
  if (typeof text === "object") return text;
  const decoded = decodeJsonValue(text);
  if (uuid.test(decoded)) return decoded.toLowerCase();
  return { code: "invalid-identity", text: `${headerPlace(name)} must be a UUID, not ${showValue(text)}.` };
}

/** Reads a key, or another value that decides nothing, as text. Bytes that are not UTF-8 become base64. */
export function keyText(key: unknown): string | undefined {
  if (typeof key === "string") return key;
  if (isUint8Array(key)) return decodeUtf8(key) ?? `base64:${Buffer.from(key).toString("base64")}`;
  return typeof key === "number" || typeof key === "bigint" ? String(key) : undefined;
}

/** Returns all headers as strings. They decide nothing, so other values are converted as well as possible. */
export function headerTexts(headers: unknown): Record<string, string> {
  const texts: Record<string, string> = {};
  eachHeader(headers, (name, value) => setHeader(texts, name, value));
  return texts;
}

/** Adds one header, if it can be written as a string and has all its digits. */
export function setHeader(texts: Record<string, string>, name: string, value: unknown): void {
  const text = isRounded(value) ? undefined : looseText(value);
  if (text !== undefined) setText(texts, name, text);
}

/** Sets a header, even one that is called `__proto__`. */
export function setText(texts: Record<string, string>, name: string, text: string): void {
  if (name === "__proto__") {
    Object.defineProperty(texts, name, { value: text, enumerable: true, configurable: true, writable: true });
  } else texts[name] = text;
}

/** An AMQP client reads a 64-bit integer as a number, which has lost its last digits if it is beyond 2^53. */
const isRounded = (value: unknown): boolean =>
  Array.isArray(value) ? value.some(isRounded) : Number.isInteger(value) && !Number.isSafeInteger(value);

function looseText(value: unknown): string | undefined {
  if (typeof value === "boolean") return String(value);
  if (!Array.isArray(value)) return keyText(value);
  const texts = value.map(looseText).filter((text) => text !== undefined);
  return new Set(texts).size === 1 ? texts[0] : JSON.stringify(texts);
}
