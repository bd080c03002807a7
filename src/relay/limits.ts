/** Limits that fit every relay, so they are not options. Tests change them. */
export interface RelayLimits {
  /** How often a relay looks for effects, in milliseconds: one small query for all of its idle destinations. */
  readonly pollMs: number;
  /** How often it looks once nothing has happened for that long, in milliseconds. */
  readonly quietPollMs: number;
  /** How long effects that keep coming may wait for each other, in milliseconds. A statement costs little more for many than for one. */
  readonly gatherMs: number;
  /** How many different effects in a row must fail before their destination is paused. */
  readonly pauseAfter: number;
  /** How many effects one statement moves into the lines of tenants that are over their rate limit. Other tenants may wait for it. */
  readonly holdAtOnce: number;
  /** How long effects wait in hand for a rate limit, in milliseconds. After that they go back to their queue, where a cancellation is sure. */
  readonly longestInHandMs: number;
}

/**
 * With these limits, a relay finds an effect of another process within half a second.
 *
 * A handler's effect wakes the relay of its own process. A retry or a delayed effect may also wait up to half a second.
 * While effects keep coming, the relay gathers them for up to 100 ms.
 */
export const relayLimits: RelayLimits = Object.freeze({
  pollMs: 25,
  quietPollMs: 450,
  gatherMs: 100,
  pauseAfter: 5,
  holdAtOnce: 2_000,
  longestInHandMs: 1_100,
});
