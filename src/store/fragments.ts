import { InboxError } from "../errors.ts";
import { isPending } from "../util/is-thenable.ts";

// Known to every copy of this package in a process: a statement that was taken for a plain result would be a claim
// without its effect.
export const statementMark: unique symbol = Symbol.for("transactional-inbox.statement") as never;

/** A value may contain itself. The search ends altogether at this depth, so that it never goes round a cycle twice. */
const deepestValue = 100;

function findWork(value: unknown, depth: number): "statement" | "promise" | "too-deep" | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (statementMark in value) return "statement";
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype)
    return isPending(value) ? "promise" : undefined;
  if (depth === deepestValue) return "too-deep";
  for (const part of Array.isArray(value) ? value : Object.values(value)) {
    const found = findWork(part, depth + 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Throws `invalid-handler` if there is a statement or a promise among these values. The driver would send its JSON, and a text column would store that. */
export function refuseStatementsIn(values: unknown): void {
  const found = findWork(values, 0);
  if (found === "promise")
    throw new InboxError("invalid-handler", "A statement has a promise among its values. Add await.");
  if (found !== "statement") return;
  throw new InboxError(
    "invalid-handler",
    "A statement was given as a value, or inside an array or an object. Write it directly into another template: sql`… ${fragment} …`. " +
      "To join a list of fragments, write list.reduce((all, one) => sql`${all}, ${one}`).",
  );
}
