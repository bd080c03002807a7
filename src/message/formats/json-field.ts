import type { Fault } from "../check-message.ts";
import type { JsonDocument } from "../json-document.ts";
import { showValue } from "../../util/show-value.ts";
import { fault, isFault } from "./format.ts";
import { fieldNames, noId } from "./no-id.ts";

/**
 * Reads a field that holds an id: text, or a whole number exactly as it is written, because `JSON.parse` would merge
 * numbers above 2^53. `null` counts as missing. `pointer` names the field in errors.
 */
export function jsonField(
  document: JsonDocument,
  keys: readonly string[],
  pointer: string,
): string | undefined | Fault {
  const raw = document.raw(keys);
  if (raw === undefined && document.ambiguous(keys)) {
    return fault("malformed", `The document has a key twice on the way to ${showValue(pointer)}.`);
  }
  if (raw === undefined || raw === "null") return undefined;
  if (raw.startsWith('"')) return JSON.parse(raw) as string;
  if (/^-?\d+$/.test(raw)) return raw;
  // Name the kind only: the value is payload.
  const kind = raw.startsWith("{") ? "an object" : raw.startsWith("[") ? "a list" : "something else";
  return fault(
    "invalid-identity",
    `The field ${showValue(pointer)} must be text or a whole number, not ${kind}.`,
  );
}

/** `jsonField` for an id, which must exist. */
export function idField(document: JsonDocument, keys: readonly string[], pointer: string): string | Fault {
  const id = jsonField(document, keys, pointer);
  if (id || isFault(id)) return id;
  return noId(`the field ${showValue(pointer)}`, id, fieldNames(document.value, keys));
}

/** Reads the field `id` of an event whose format allows only text there. `null` counts as missing. */
export function eventId(document: JsonDocument): string | Fault {
  const raw = document.raw(["id"]) ?? "null";
  const id = document.text(["id"]);
  if (id) return id;
  if (id === undefined && raw !== "null") return fault("malformed", "The event's id must be text.");
  return noId('the field "id"', id, fieldNames(document.value));
}
