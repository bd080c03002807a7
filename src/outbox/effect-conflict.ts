import { isDeepStrictEqual } from "node:util";
import { InboxError } from "../errors.ts";
import type { NewEffect } from "../store/effects/effect.ts";
import { showList, showValue } from "../util/show-value.ts";

type Payload = Uint8Array | null | undefined;

/** Any other name may be data, such as an email address or a customer's number. */
const fieldName = /^[a-z_]{1,40}\d?$/i;

/** Returns a sentence with the top-level fields in which two JSON objects differ, or "". Deeper names may belong to a redacted part. */
export function differingFields(first: Payload, second: Payload): string {
  try {
    const [a, b] = [fieldsOf(first), fieldsOf(second)];
    const names = [...new Set([...a.keys(), ...b.keys()])]
      .filter((name) => !isDeepStrictEqual(a.get(name), b.get(name)))
      .map((name) => (fieldName.test(name) ? name : "***"));
    return names.length === 0 ? "" : `These fields differ: ${showList([...new Set(names)])}. `;
  } catch {
    return "";
  }
}

/** Throws unless the payload is a JSON object of at most 1 MiB. */
function fieldsOf(payload: Payload): ReadonlyMap<string, unknown> {
  const value: unknown = payload!.length <= 2 ** 20 && JSON.parse(Buffer.from(payload!).toString());
  if (typeof value !== "object" || Array.isArray(value)) throw new TypeError("Not an object.");
  return new Map(Object.entries(value!));
}

/** The effect of each conflict, so that its first payload can be read after the rollback. */
export const conflicting: WeakMap<object, NewEffect> = new WeakMap();

/** The error for a request whose id is taken. `first`: the payload that has the id, if it is known. */
export function effectConflict(effect: NewEffect | undefined, first?: Uint8Array | null): InboxError {
  const error = new InboxError(
    "effect-conflict",
    `The effect ${showValue(effect?.id)} to ${showValue(effect?.destination)} was cancelled or discarded, has expired, or was asked for before with another payload. ` +
      differingFields(first, effect?.payload) +
      'If this is a new effect, put what makes it new into its id, as in "reminder/17/2". ' +
      "If it is the same effect, keep the current time and random values out of its payload.",
  );
  if (effect !== undefined && first === undefined) conflicting.set(error, effect);
  return error;
}
