/** Marks the options that `defineConsumer` gives to an inbox, a receiver or a relay. The command line may be another copy of this package. */
export const declared: unique symbol = Symbol.for("transactional-inbox.declared") as never;

/** Whether options come from a declared consumer. Then nothing is inferred, and the safe defaults apply. */
export const isDeclared = (options: object | undefined): boolean =>
  (options as { readonly [declared]?: boolean } | undefined)?.[declared] === true;
