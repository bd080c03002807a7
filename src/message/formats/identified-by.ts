// The database keeps these texts, and compares them at each start. A text that is reworded refuses every route that has it.
import type { Format } from "./format.ts";

/**
 * Where a format finds each part of a message's identity. A fixed name stands for itself, and any other text has parentheses, as in
 * `(the field /id)`. Two formats that read the same values have the same texts.
 */
export interface IdentifiedBy {
  /** Where the id is. */
  readonly id: string;
  /** The producer, or where it is. Default: the option `producer`. */
  readonly producer?: string | undefined;
  /** Where the tenant is, if each message has its own. */
  readonly tenant?: string | undefined;
}

/** The text of a function says nothing about its result, because a bundler or a comment changes it. */
export const byFunction = "(a function)";

/** Stands between the places that are tried in turn. */
export const or = " (or) ";

/** Names a field by its JSON pointer. */
export const inField = (pointer: string): string => `(the field ${pointer})`;

/** Names a header. With the rule `uuid`, the same header gives another id. */
export const inHeader = (name: string, rule?: string): string =>
  `(the header ${name.toLowerCase()}${rule === "uuid" ? ", as a UUID" : ""})`;

/** Whether a text is the value itself. */
export const isFixed = (text: string): boolean => !text.includes("(");

/** Returns where a format finds the parts of an identity. A format of the user finds them by a function. */
export function identifiedBy(format: Format): IdentifiedBy & { readonly producer: string } {
  const {
    id = byFunction,
    producer,
    tenant = format.findsTenant ? byFunction : undefined,
  } = format.identifiedBy ?? {};
  return {
    id,
    producer: producer ?? (typeof format.producer === "string" ? format.producer : byFunction),
    tenant,
  };
}

/** `identifiedBy` for formats that are tried in turn. */
export function identifiedByFirst(formats: readonly Format[]): IdentifiedBy {
  const all = formats.map(identifiedBy);
  const inTurn = (part: keyof IdentifiedBy): string =>
    [...new Set(all.map((one) => one[part] ?? ""))].join(or);
  return { id: inTurn("id"), producer: inTurn("producer"), tenant: inTurn("tenant") || undefined };
}
