import { InboxError } from "../errors.ts";
import { callPlace } from "../util/call-place.ts";

/** Any object but an array or a promise. */
type Single = object & { readonly [Symbol.unscopables]?: never } & NotAPromise;
type NotAPromise = { readonly then?: never } | { readonly [Symbol.toStringTag]?: never };

type AwaitedValue = null | string | number | boolean | bigint | symbol | Single | readonly AwaitedValue[];

/** What a value of this type must also be, to become a parameter. `unknown`, `any` and arrays of them are only checked at run time. */
export type SqlValue<Value> = Value &
  ([unknown] extends [Value]
    ? unknown
    : [unknown[][]] extends [Value]
      ? NonNullable<unknown> | null
      : AwaitedValue);

/** PostgreSQL's arrays have up to six dimensions, and a JavaScript array may contain itself. */
const holdsUndefined = (value: unknown, depth = 0): boolean =>
  value === undefined ||
  Number.isNaN(value) ||
  (Array.isArray(value) && depth < 6 && value.findIndex((item) => holdsUndefined(item, depth + 1)) >= 0);

/** Throws `invalid-handler` if a value is `undefined` or `NaN`, or an array with one. A missing field would wipe a balance. The error says where `called` was called. */
export function refuseUndefined(values: readonly unknown[], called: (...args: never[]) => unknown): void {
  const at = values.findIndex((value) => holdsUndefined(value));
  if (at < 0) return;
  throw new InboxError(
    "invalid-handler",
    `Value ${at + 1} of the statement at ${callPlace(called)()} ${Array.isArray(values[at]) ? "contains undefined or NaN" : `is ${String(values[at])}`}. ` +
      "Check the name of the field. If it is optional and you mean NULL, write value ?? null.",
  );
}
