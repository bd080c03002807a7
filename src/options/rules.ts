/** Marks the options that `defineConsumer` gives to an inbox, a receiver or a relay. The command line may be another copy of this package. */
export const declared: unique symbol = Symbol.for("transactional-inbox.declared") as never;

/** `warn`: the work goes on as it did in the release that allowed it, and the log says what may be wrong. */
type Strictness = "refuse" | "warn";

/** All that differs between a declared consumer and the lower-level calls, which keep the behaviour that they were released with. */
export interface Rules {
  /** A handler builds a statement or an answer, and neither runs nor returns it. */
  readonly droppedWork: Strictness;
  /** An effect expires before its delay is over. */
  readonly effectNeverDue: Strictness;
  /** `processInTransaction` cannot find out whether the consumer is paused. */
  readonly unknownPause: Strictness;
  /** A message has another tenant than the caller who sent it. */
  readonly otherTenant: Strictness;
  /** The pool's methods are wrapped, to warn of a handler that writes through them. */
  readonly watchesPool: boolean;
  /** An effect that names no tenant gets the tenant of its message. */
  readonly effectsInheritTenant: boolean;
  /** A handler that has applied a message in this process must fail more often to count as broken. */
  readonly breakerTrustsPast: boolean;
  /** A webhook that `keepFailed` has stored makes later ones with its key wait. */
  readonly keptWebhooksKeepOrder: boolean;
  /** A verified webhook of a known sender is stored if it fails, and is answered as delivered during a pause or while its handler is broken. */
  readonly keepsEveryWebhook: boolean;
  /** A receiver takes requests as large as its sender makes them, unless `maxBodyBytes` says otherwise. */
  readonly takesLargestRequest: boolean;
  /** What a check, a principal or a destination's function meant is inferred from its result. */
  readonly infersMeaning: boolean;
  /** A receiver asks its inbox whether another handler's messages may wait under its name. */
  readonly infersHandlers: boolean;
  /** An idle relay looks twice a second, because the handlers of its process wake it. */
  readonly relayIdlesQuietly: boolean;
}

const ofConsumers: Rules = {
  droppedWork: "refuse",
  effectNeverDue: "refuse",
  unknownPause: "refuse",
  otherTenant: "refuse",
  watchesPool: true,
  effectsInheritTenant: true,
  breakerTrustsPast: false,
  keptWebhooksKeepOrder: false,
  keepsEveryWebhook: true,
  takesLargestRequest: true,
  infersMeaning: false,
  infersHandlers: false,
  relayIdlesQuietly: true,
};

const ofLowerLevelCalls: Rules = {
  droppedWork: "warn",
  effectNeverDue: "warn",
  unknownPause: "warn",
  otherTenant: "warn",
  watchesPool: false,
  effectsInheritTenant: false,
  breakerTrustsPast: true,
  keptWebhooksKeepOrder: true,
  keepsEveryWebhook: false,
  takesLargestRequest: false,
  infersMeaning: true,
  infersHandlers: true,
  relayIdlesQuietly: false,
};

/** Chooses the rules for the options of an inbox, a receiver, an outbox or a relay. */
export const rulesOf = (options: object | undefined): Rules =>
  markIn(options)[declared] === true ? ofConsumers : ofLowerLevelCalls;

/** Returns the mark of options, to pass it on to other options. */
export const markIn = (options: object | undefined): { readonly [declared]: boolean | undefined } => ({
  [declared]: (options as { readonly [declared]?: boolean } | undefined)?.[declared],
});
