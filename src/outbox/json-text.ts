import { isDate } from "node:util/types";
import { asParsed } from "../message/large-integers.ts";
import { isPending } from "../util/is-thenable.ts";
import { showValue } from "../util/show-value.ts";

/** Thrown for a value that JSON cannot hold. The message says where it is, but not what it contains. */
export class NotJsonError extends Error {
  override readonly name = "NotJsonError";
}

/**
 * Writes a value as JSON. A large integer in an object from `message.json()` becomes a number again, as its sender wrote it. Throws
 * `NotJsonError` if `JSON.stringify` would leave something out or replace it by null.
 */
export function jsonText(json: unknown): string {
  const paths = new WeakMap<object, string>();

  function check(this: object, key: string, value: unknown): unknown {
    const holder = paths.get(this);
    const path = holder === undefined ? "" : `${holder}/${key}`;
    const optional = holder !== undefined && !Array.isArray(this);
    const given = (this as Record<string, unknown>)[key];
    if (!(isJson(value) || (value === undefined && optional)) || (value === null && isDate(given))) {
      throw new NotJsonError(`JSON cannot hold ${kindOf(given)}, which is at ${showValue(path, 200)}.`);
    }
    if (typeof value === "object" && value !== null) paths.set(value, path);
    return asParsed(this, key, value);
  }

  try {
    return JSON.stringify(json, check);
  } catch (error) {
    if (error instanceof NotJsonError) throw error;
    // The error may quote a value.
    throw new NotJsonError("It contains itself, is nested too deeply, or has a toJSON that throws.");
  }
}

function isJson(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value !== "object") return typeof value === "string" || typeof value === "boolean";
  return value === null || Array.isArray(value) || isPlain(value);
}

/** Also true for a plain object from another realm, which has another `Object.prototype`. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function kindOf(value: unknown): string {
  if (isPending(value)) return "a promise without await";
  if (isDate(value)) return "an invalid date";
  return typeof value === "object"
    ? "an object of a class (a Map, a Set, …) without toJSON"
    : showValue(value);
}
