import { isDeepStrictEqual } from "node:util";
import { jsonOf } from "../../message/json-document.ts";
import { property } from "../../message/property.ts";
import { isError } from "../../util/is-error.ts";
import { saysNo } from "../../webhooks/verify/says-no.ts";
import { isResponse } from "../../webhooks/answer/stored-response.ts";
import { dataOf, fieldsOf, refusesRequest, type Field } from "../../webhooks/verify/verdict-fields.ts";

const paymentStatus = /^(?:failed|failure|expired|refused|rejected|denied)$/i;
const namesSomething = /(?:id|ref|reference|^jti|^iat|amount|order|payment|invoice|transaction|^data)$/i;
const aboutSignature = /signature|hmac|^(?:sig|sign|hash|mac|checksum)$/i;
const aboutAccess = /^(?:40[13]|unauthori[sz]ed|forbidden|unverified|mismatch)$/i;
/** An unsigned request must not make us decode without end. */
const mostParts = 32;

/**
 * Whether a result of `verifiedBy`'s check that reads like a no is the event of a failed payment. The body must hold the same
 * object. Anyone can send a body that equals a refusal such as `{ id, success: false }`, so with only an id, only a `status` may say no.
 */
export function isDecodedEvent(result: unknown, body: Uint8Array): boolean {
  const parts: readonly unknown[] = Array.isArray(result) ? result : [result];
  const failed = parts.filter((part) => saysNo([part]));
  if (failed.length === 0 || !failed.every(isFailedPayment)) return false;
  const sent = objectsIn(body);
  if (Array.isArray(result) && sent.some((one) => isDeepStrictEqual(one, result))) return true;
  // The body alone must not decide how much work this is.
  return failed.length <= mostParts && failed.every((event) => isSent(event, sent));
}

function isFailedPayment(result: unknown): result is object {
  if (!isObject(result) || isError(result) || isResponse(result)) return false;
  const fields = fieldsOf(result);
  const rest = fields.filter(
    ([name, value]) => !(/^status$/i.test(name) && typeof value === "string" && paymentStatus.test(value)),
  );
  if (!rest.some(isId) || rest.some(blamesRequest)) return false;
  return dataOf(rest).length > 1 || !saysNo(Object.fromEntries(rest));
}

/** Every object with the event's id must be the event. Otherwise a forged payment could carry a copy of the refusal. */
function isSent(event: object, sent: readonly object[]): boolean {
  const [name, id] = fieldsOf(event).find(isId)!;
  const inner = new Set<unknown>();
  let isFound = false;
  for (const one of sent) {
    if (!inner.has(one)) {
      if (!isDeepStrictEqual(property(one, name), id)) continue;
      if (!isDeepStrictEqual(unsigned(one), unsigned(event))) return false;
      isFound = true;
    }
    for (const value of Object.values(one)) inner.add(value);
  }
  return isFound;
}

/** Returns the objects in a body of JSON, a form or a JWT, outer ones first. That includes JSON in a text, also as base64. */
function objectsIn(body: Uint8Array): readonly object[] {
  const text = Buffer.from(body).toString();
  const json = jsonOf(body);
  const values: unknown[] =
    json === undefined ? [Object.fromEntries(new URLSearchParams(text)), text] : [json];
  let partsLeft = mostParts;
  for (const value of values) {
    if (isObject(value)) for (const inner of Object.values(value)) values.push(inner);
    if (typeof value !== "string") continue;
    for (const part of value.match(/^[[{].*|(?:ey|W3)[\w+/-]{6,}/gs) ?? [])
      if (partsLeft-- > 0) values.push(jsonOf(part) ?? jsonOf(Buffer.from(part, "base64")));
  }
  return values.filter(isObject);
}

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

const isId = ([name, value]: Field): boolean => namesSomething.test(name) && Boolean(value) && value !== true;

function blamesRequest(field: Field): boolean {
  const [name, value] = field;
  if (refusesRequest(field)) return true;
  if (!/reason|message|code|detail|^err|^status$/i.test(name)) return false;
  return [isObject(value) ? Object.values(value) : value]
    .flat()
    .some((one) => !isObject(one) && [aboutSignature, aboutAccess].some((no) => no.test(String(one))));
}

/** A check may take the signature out of the event. */
const unsigned = (event: object): object =>
  Object.fromEntries(Object.entries(event).filter(([name]) => !aboutSignature.test(name)));
