/** Whether `await` would wait for a value. A wrapper of a handler must not make a promise of anything else, or messages stop sharing transactions. */
export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === "object" && value !== null && "then" in value && typeof value.then === "function";

/** Whether a value is a promise, or a lazy query of an ORM. The parameters of postgres.js have a `then` too, but no tag. */
export const isPending = (value: unknown): boolean => isThenable(value) && Symbol.toStringTag in value;
