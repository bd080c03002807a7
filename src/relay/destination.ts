import type { RetryOptions } from "../queue/retry.ts";
import type { Answer } from "./answer.ts";
import type { Effect } from "./effect.ts";
import type { RateLimit } from "./rate-limit.ts";

export interface DeliveryContext {
  /** Aborted when the time for the call is over, or the relay must stop now. */
  readonly signal: AbortSignal;
}

/** When a failed effect is tried again. */
export interface DeliveryRetryOptions extends Omit<RetryOptions, "maxOutageMs"> {
  /**
   * For how long an effect is repeated after its first attempt that may have arrived, in milliseconds. It then goes to quarantine. Give a little
   * less than the time for which your provider keeps an idempotency key, or 0 if it has no such keys. Default: 50 minutes for `deliver` and
   * `httpDestination`. For `deliverBatch`, it is `maxElapsedMs`, or else 23 hours. A broker, an inbox, a route and `webhookDestination` have no limit.
   *
   * @remarks
   * With the default of 50 minutes, the relay refuses to start if `delayMs`, or `everyMs` of `runDue`, leaves no retry within that time.
   * A retry from quarantine does not extend the window. If you retry the effect after the window has ended, it gets a new one.
   */
  readonly idempotencyWindowMs?: number | undefined;
}

/** How effects are sent to one destination. */
export interface DeliveryOptions {
  /** Calls at the same time, for each relay. Default 16; 2 for destinations that take batches, 256 for RabbitMQ and NATS, and 64 for HTTP with a function as `url`. */
  readonly concurrency?: number | undefined;
  /** The most effects in one call of a destination that takes batches. Default 500. */
  readonly maxBatch?: number | undefined;
  /** How long one call may take, in milliseconds. After that the result is unknown, and the effect is sent again. Default 30,000, or 10,000 for HTTP with a function as `url`. */
  readonly timeoutMs?: number | undefined;
  /**
   * When a failed effect is sent again, and when it goes to quarantine: after 20 attempts by default. Attempts do not count while
   * the destination is down. The longest wait is then a minute, or five for one of several recipients. Even then, `maxElapsedMs` ends
   * the retries, and so does `idempotencyWindowMs` for an effect that may have arrived.
   *
   * @remarks
   * A backoff is kept in PostgreSQL with the failures that led to it, for each destination and recipient. So a restarted
   * relay and the next scheduled call continue from there. Other relays learn of a `Retry-After` or a `pauseMs` in about
   * a second. To end a backoff, press "Try now" in the console, or use `inbox waiting --retry-now`. With many schemas, a
   * backoff that the destination asked for holds for all of them, so end it in the default schema.
   *
   * If only the effects of up to three tenants fail, and another tenant's effect has succeeded in the last minute, the
   * relay only limits their retries.
   *
   * Many bad effects, such as 300 emails with a broken template, look like an outage at first. After a 500, or an error
   * that your function threw, the relay searches for an effect that succeeds. It tries the 2 newest effects that have
   * not failed, then 4 more, then 8 more, at most three seconds apart. A good email among the 300 goes out in about half
   * a minute. In a real outage, this search tries every waiting effect once, unless you return `again(error, { fault:
   * "destination", ambiguous: true })`.
   *
   * A timeout, a 403 or a 429 uses up an attempt only if it is the first failure after a success. So such effects can be
   * tried more often than `maxAttempts` says. Unless you set `maxAttempts`, a 429, a refused connection and the timeouts
   * of several effects use up none, so only `maxElapsedMs` or a lifetime ends them. A 429 with a stated `fault:
   * "effect"` does use one.
   *
   * After five different effects in a row get a timeout or a 403, the relay tries one effect at a time, with pauses of
   * up to a minute. It prefers the effect that has failed least often. If ten bad effects come before a good one, the
   * good effect waits for several minutes.
   */
  readonly retry?: DeliveryRetryOptions | undefined;
  /**
   * What happens to later effects with the key of one that went to quarantine: they `wait` for the decision about it, or `go-on`.
   * Default `wait`.
   */
  readonly afterRefusal?: "wait" | "go-on" | undefined;
  /** How many effects all relays together may send in a period, such as `{ max: 100 }` for 100 a second. Give all relays the same. Default: no limit. */
  readonly rateLimit?: RateLimit | undefined;
}

/** Where effects go. Has either `deliver` or `deliverBatch`. Answer `sent` only if the other side has confirmed the effect. */
export interface Destination<Json = unknown> extends DeliveryOptions {
  /** Sends one effect. If it throws, the error says how it failed. */
  deliver?(effect: Effect<Json>, context: DeliveryContext): Promise<Answer>;
  /**
   * Sends many effects and answers in the same order. Effects with the same key must arrive in the order given. Answer
   * `undefined` for an effect that you did not try because an earlier one with its key failed.
   */
  deliverBatch?(
    effects: readonly Effect<Json>[],
    context: DeliveryContext,
  ): Promise<readonly (Answer | undefined)[]>;
  /**
   * Names the recipient of an effect, if one destination has many, such as customers with their own URLs. A recipient that does
   * not answer is paused alone, for 5 minutes at most, or for up to a day if it asks for that. Each has a sixteenth of the calls at a time. Only with `deliver`.
   */
  readonly recipientOf?: ((effect: Effect<Json>) => string) | undefined;
  /**
   * Set it if the other side drops copies by `id` alone. The relay then finds effects whose id another producer has used, and
   * sets their `sharesId`. This costs one more row for each effect with an id of yours.
   */
  readonly sendsIdAsKey?: boolean | undefined;
  /** Called before the first effect is sent. */
  open?(): Promise<void>;
  /** Called when no call is running any more. */
  close?(): Promise<void>;
}

/**
 * A function of yours as a destination. Return `sent()` once the other side has confirmed the effect, or `again(error)` or
 * `refused(error)`. If it throws, the effect is sent again, and a PermanentError sends it to quarantine. Any other value sends it to
 * quarantine too. See docs/advanced/destinations.md.
 */
export type DeliverFunction<Json = unknown> = (
  effect: Effect<Json>,
  context: DeliveryContext,
) => Answer | Promise<Answer>;
