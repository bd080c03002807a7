/** Limits that fit every relay, so they are not options. Tests change them. */
export interface RelayLimits {
  /** How often an idle relay looks for effects, in milliseconds: one small query for all of its destinations. */
  readonly pollMs: number;
  /** How many different effects in a row must fail before their destination is paused. */
  readonly pauseAfter: number;
  /** How many effects one statement moves into the lines of tenants that are over their rate limit. Other tenants may wait for it. */
  readonly holdAtOnce: number;
}

export const relayLimits: RelayLimits = Object.freeze({ pollMs: 25, pauseAfter: 5, holdAtOnce: 2_000 });
