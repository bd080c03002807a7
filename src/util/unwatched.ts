/** Where a watched method keeps the one that it has replaced. */
export const replaced: unique symbol = Symbol.for("transactional-inbox.replaced") as never;

/** Returns a method as it was before the inbox watched it. The inbox takes its own connections with that. */
export const unwatched = <Given extends object>(method: Given): Given =>
  (method as { readonly [replaced]?: Given })[replaced] ?? method;
