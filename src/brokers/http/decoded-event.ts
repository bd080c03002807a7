import { isDeepStrictEqual } from "node:util";
import { readJson } from "../../message/json-document.ts";
import { fieldSaysNo } from "./says-no.ts";
import { isResponse } from "./stored-response.ts";
import { dataOf, fieldsOf, isError, refusesRequest, type Field } from "./verdict-fields.ts";

const namesSomething = /(?:id|ref|reference|^jti|^iat|amount|order|payment|invoice|transaction)$/i;
const namesCall = /^(?:request|trace|correlation|debug|key|k)_?id$/i;
/** An unsigned request must not make us decode without end. */
const mostParts = 32;

/**
 * Whether a result of `verifiedBy`'s check that reads like a no is a decoded event. It is one if it is all that the body says. A part of
 * an event looks like a refusal with an id, which anyone could copy into a body. So in a part, only a payment's `status` may say no,
 * and the part must have more of the body than its id.
 */
export function isDecodedEvent(result: unknown, body: Uint8Array): boolean {
  if (!isObject(result) || isError(result) || isResponse(result)) return false;
  const events = Array.isArray(result) ? (result as unknown[]).filter((one) => one !== null) : [result];
  if (!events.every(mayBeEvent)) return false;
  const text = Buffer.from(body).toString();
  const json = jsonOf(body);
  const sent = json ?? Object.fromEntries(new URLSearchParams(text));
  if (isDeepStrictEqual(result, sent)) return true;

  const inClear = new Set(wordsOf(sent));
  const parts = [text, ...inClear].flatMap((word) => word.match(/^[[{].*|(?:ey|W3)[\w+/-]{6,}/gs) ?? []);
  const decoded = parts
    .slice(0, mostParts)
    .map((part) => jsonOf(part) ?? jsonOf(Buffer.from(part, "base64")));
  const fields = events.flatMap((one) => fieldsOf(one as object));
  const repeatsBody = fields.some((field) => hasName(field) && inClear.has(String(field[1])));
  if (!repeatsBody && decoded.some((part) => isDeepStrictEqual(result, part))) return true;

  const noes = fields.filter(fieldSaysNo);
  // Without a field that says no, it is an HTTP client's answer with a refusal in its body.
  if (noes.length === 0 || !fields.some(hasName)) return false;
  const words = new Set([...inClear, ...wordsOf(decoded)]);
  const data = dataOf(fields);
  const isSent = [...data, ...noes].every(([, value]) => wordsOf(value).every((word) => words.has(word)));
  const mayBeEncrypted = json === undefined && !repeatsBody;
  const isOnlyStatus = noes.every(([name, value]) => /^status$/i.test(name) && typeof value === "string");
  return isOnlyStatus && (mayBeEncrypted || (isSent && (data.length > 1 || !repeatsBody)));
}

function mayBeEvent(one: unknown): boolean {
  if (!isObject(one) || isError(one)) return false;
  const fields = fieldsOf(one);
  if (dataOf(fields).length === 0 || fields.some(refusesRequest)) return false;
  return !fields.filter(fieldSaysNo).some(([, value]) => /signature|hmac/i.test(wordsOf(value).join()));
}

function jsonOf(source: Uint8Array | string): unknown {
  const document = readJson(source);
  return typeof document === "string" ? undefined : document.value;
}

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

const hasName = ([name, value]: Field): boolean =>
  (namesSomething.test(name) && !namesCall.test(name) && typeof value !== "boolean") ||
  (name === "data" && isObject(value) && dataOf(fieldsOf(value)).some(hasName));

/** Returns all names and values in a value, as text. */
function wordsOf(value: unknown): string[] {
  const words: string[] = [];
  const objects = new Set<object>();
  const add = (one: unknown): unknown => (isObject(one) ? objects.add(one) : words.push(String(one)));
  add(value);
  for (const object of objects) {
    for (const [name, one] of Object.entries(object)) {
      if (!Array.isArray(object)) add(name);
      add(one);
    }
  }
  return words;
}
