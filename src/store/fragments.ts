import { InboxError } from "../errors.ts";

// Known to every copy of this package in a process: a statement that was taken for a plain result would be a claim
// without its effect.
export const statementMark: unique symbol = Symbol.for("transactional-inbox.statement") as never;

/** A value may contain itself. */
const deepestValue = 4;

function holdsStatement(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  if (statementMark in value) return true;
  if (depth === deepestValue) return false;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return false;
  const parts: readonly unknown[] = Array.isArray(value) ? value : Object.values(value);
  return parts.some((part) => holdsStatement(part, depth + 1));
}

/** Throws `invalid-handler` if there is a statement among these values. The driver would send its JSON, and a text column would store that. */
export function refuseStatementsIn(values: unknown): void {
  if (!holdsStatement(values, 0)) return;
  throw new InboxError(
    "invalid-handler",
    "A statement was given as a value, or inside an array or an object. Write it directly into another template: sql`… ${fragment} …`. " +
      "To join a list of fragments, write list.reduce((all, one) => sql`${all}, ${one}`).",
  );
}
