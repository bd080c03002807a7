/** A joined object has its plain counterpart under this key. It is registered, because another copy of this package may have joined it. */
export const plainKey: unique symbol = Symbol.for("transactional-inbox.joined") as never;

const markOf = (given: unknown): unknown =>
  (given as { readonly [plainKey]?: unknown } | undefined)?.[plainKey];

/** Whether an object sends a handler's statements in that handler's transaction. */
export const isJoined = (given: unknown): boolean => markOf(given) !== undefined;

/** Returns the pool or client behind a joined one, and any other value as it is. */
export const plainOf = <Given>(given: Given): Given => (markOf(given) as Given | undefined) ?? given;

/** Marks an object that is joined in place. Returns false if it was marked before. */
export function markJoined(given: object): boolean {
  if (isJoined(given)) return false;
  Object.defineProperty(given, plainKey, { value: given, configurable: true });
  return true;
}
