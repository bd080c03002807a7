/** The time from which a consumer counts `notBefore`. Only the test kit moves it. */
export interface Clock {
  /** How far it is ahead of `Date.now()`, in milliseconds. */
  aheadMs: number;
}

/** The key of the clock in a consumer's definition. The copies from `with` share the clock of their original. */
export const ownClock: unique symbol = Symbol.for("transactional-inbox.clock") as never;

/** Returns the clock in a consumer's definition. */
export const clockOf = (definition: object): Clock => Reflect.get(definition, ownClock) as Clock;

/**
 * Returns a function that reads the time at its first call, and then repeats it. The delays of effects that are stored together count from one moment
 * in the database. If each had its own reading, the second of two effects with the same `notBefore` would get a shorter delay, and overtake the first.
 */
export function oneReading(clock: Clock | undefined): () => number {
  let time: number | undefined;
  return () => (time ??= Date.now() + (clock?.aheadMs ?? 0));
}
