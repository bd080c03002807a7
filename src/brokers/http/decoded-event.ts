import { isDeepStrictEqual } from "node:util";
import { readJson } from "../../message/json-document.ts";
import { fieldSaysNo } from "./says-no.ts";
import { isResponse } from "./stored-response.ts";
import { dataOf, fieldsOf, isError, refusesRequest, type Field } from "./verdict-fields.ts";

const namesSomething = /(?:id|ref|reference|^jti|^iat|amount|order|payment|invoice|transaction)$/i;
const namesCall = /^(?:request|trace|correlation|debug|key|k)_?id$/i;

/**
 * Whether a result of `verifiedBy`'s check that reads like a no is a decoded event, such as `{ id, status: "failed" }`. A verdict names
 * nothing, or speaks of the signature, or adds its no to fields that it has copied from the body.
 */
export function isDecodedEvent(result: unknown, body: Uint8Array): boolean {
  if (!isObject(result) || isError(result) || isResponse(result)) return false;
  const document = readJson(body);
  const sent =
    typeof document === "string"
      ? Object.fromEntries(new URLSearchParams(Buffer.from(body).toString()))
      : document.value;
  const words = new Set(wordsOf(sent));
  const isWholeBody = isDeepStrictEqual(result, sent);
  const isSent = (value: unknown): boolean => wordsOf(value).every((word) => words.has(word));

  const isEvent = (one: unknown): boolean => {
    if (!isObject(one) || isError(one)) return false;
    const fields = fieldsOf(one);
    const [data, noes] = [dataOf(fields), fields.filter(fieldSaysNo)];
    if (data.length === 0 || fields.some(refusesRequest)) return false;
    if (noes.some(([, value]) => /signature|hmac/i.test(wordsOf(value).join()))) return false;
    if (isWholeBody) return true;
    const isAdded = ([name, value]: Field): boolean => !isSent(typeof value === "boolean" ? name : value);
    return data.some(hasName) && !(data.every(([, value]) => isSent(value)) && noes.some(isAdded));
  };
  if (Array.isArray(result)) return result.every((one) => one === null || isEvent(one));
  // Without a field that says no, it is an HTTP client's answer with a refusal in its body.
  return fieldsOf(result).some(fieldSaysNo) && isEvent(result);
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
