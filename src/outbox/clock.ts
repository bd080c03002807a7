/** The time from which a consumer counts `notBefore`. Only the test kit moves it. */
export interface Clock {
  /** How far it is ahead of `Date.now()`, in milliseconds. */
  aheadMs: number;
}

/** The key of the clock in a consumer's definition. The copies from `with` share the clock of their original. */
export const ownClock: unique symbol = Symbol.for("transactional-inbox.clock") as never;

/** Returns the clock in a consumer's definition. */
export const clockOf = (definition: object): Clock => Reflect.get(definition, ownClock) as Clock;
