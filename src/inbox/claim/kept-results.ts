import { InboxError } from "../../errors.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Known } from "./known.ts";
import type { LaneContext } from "../lane-context.ts";

const maxResultBytes = 64 * 1024;

/** Returns a handler's result as JSON. Throws `invalid-result` if JSON would change it, or if it is too large. */
export function resultJson(result: unknown): Uint8Array {
  let json: string;
  try {
    json = JSON.stringify(result, keepExact);
  } catch (error) {
    if (error instanceof InboxError) throw error;
    throw new InboxError(
      "invalid-result",
      "With keepResults, a handler must not return an object that contains itself.",
    );
  }
  const bytes = Buffer.from(json);
  if (bytes.byteLength <= maxResultBytes) return bytes;
  const text = `The handler's result is ${bytes.byteLength} bytes of JSON. With keepResults, ${maxResultBytes} are allowed.`;
  throw new InboxError("invalid-result", text);
}

/** JSON.stringify drops or changes these without a word. */
function keepExact(this: unknown, key: string, written: unknown): unknown {
  const value = (this as Record<string, unknown>)[key];
  const kind = lossOf(value, Array.isArray(this));
  if (kind === undefined) return written;
  const where = key === "" ? "" : ` as ${JSON.stringify(key.slice(0, 64))}`;
  const text = `With keepResults, a handler must return what JSON can hold. It returned ${kind}${where}. Turn it into text, or return nothing.`;
  throw new InboxError("invalid-result", text);
}

function lossOf(value: unknown, inList: boolean): string | undefined {
  if (typeof value === "number") return Number.isFinite(value) ? undefined : String(value);
  if (value === undefined) return inList ? "undefined in a list" : undefined;
  if (typeof value === "bigint" || typeof value === "function" || typeof value === "symbol")
    return `a ${typeof value}`;
  if (typeof value !== "object" || value === null || Array.isArray(value)) return undefined;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype
    ? undefined
    : "an object of a class, such as a Date";
}

/** Adds to duplicates what their first handler returned, if the consumer keeps results. */
export async function withResults(
  { settings }: LaneContext,
  tx: Pick<LaneTransaction, "findResults">,
  known: readonly Known[],
): Promise<readonly Known[]> {
  const duplicates = known.filter(({ as }) => as === "duplicate");
  if (!settings.keepResults || duplicates.length === 0) return known;
  const results = await tx.findResults(duplicates.map(({ item }) => item.digest));
  return known.map((one) =>
    one.as === "duplicate" ? { ...one, result: results.get(one.item.digest) } : one,
  );
}
