import type { Fault } from "../check-message.ts";
import { printable, showList, showValue } from "../../util/show-value.ts";
import { eachHeader, headerValue, type IdRule } from "./header-value.ts";

const maxNames = 20;
const maxNameCharacters = 64;

/**
 * Says where the id was expected, and which names were there instead. Only names, because values may be secrets. `found` is
 * `""` if the place was empty.
 */
export function noId(place: string, found: unknown, names?: readonly string[], what = "id"): Fault {
  const state = found === "" ? "empty" : "missing";
  return {
    code: "no-identity",
    text: `No ${what}: ${place} is ${state}.${names === undefined ? "" : listed(names)}`,
  };
}

function listed(names: readonly string[]): string {
  if (names.length === 0) return " The message has none.";
  const shown = names
    .slice(0, maxNames)
    .map((name) =>
      printable(name.length > maxNameCharacters ? `${name.slice(0, maxNameCharacters)}...` : name),
    );
  return ` The message has: ${showList(shown, maxNames, names.length)}.`;
}

/** Returns a fault for a CloudEvent without an id or source. */
export function missingAttribute(
  { id, producer }: { readonly id?: unknown; readonly producer?: unknown },
  names: () => readonly string[],
): Fault | undefined {
  if (!id) return noId("the attribute id of the CloudEvent", id, names());
  return producer ? undefined : noId("the attribute source of the CloudEvent", producer, names(), "producer");
}

/** `headerValue` for an id, which must exist. */
export function idHeader(headers: unknown, name: string, rule?: IdRule): string | Fault {
  const id = headerValue(headers, name, rule);
  if (id || typeof id === "object") return id;
  return noId(`the header ${showValue(name)}`, id, headerNames(headers));
}

/** The names of headers, each once. */
export function headerNames(headers: unknown): readonly string[] {
  const names = new Set<string>();
  eachHeader(headers, (name) => names.add(name));
  return [...names];
}

/** The names in the object that should have held a field, or in the last object that exists on the way to it. */
export function fieldNames(document: unknown, tokens: readonly string[] = []): readonly string[] {
  let object = document;
  for (const token of tokens.slice(0, -1)) {
    const next = isObject(object) && Object.hasOwn(object, token) ? object[token] : undefined;
    if (!isObject(next)) break;
    object = next;
  }
  if (Array.isArray(object)) return [`an array of ${object.length} items instead of fields`];
  return isObject(object) ? Object.keys(object) : [];
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;
