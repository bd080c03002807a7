import { causes, hasCode } from "../errors.ts";
import type { Learner, Lesson } from "../queue/breaker-memory.ts";
import { Breaker, type BreakerState, type Recalled } from "../queue/breaker.ts";
import { isRateLimited } from "../queue/rate-limited.ts";
import { RecentTimeouts, type TimeoutTimes } from "../queue/recent-timeouts.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import { delayAfter, type Delays } from "../util/back-off.ts";
import { statesOwnFault, type Again } from "./answer.ts";
import { isTimeout } from "./failure.ts";

export const firstPauseMs = 1_000;

/** How long new effects wait at most between two rounds of probes, while the effects themselves may be at fault. */
const longestBetweenRoundsMs = 3_000;

/** The failures of so many tenants pause no destination, if it has accepted an effect of another one within `provenMs`. */
const fewTenants = 3;
const provenMs = 60_000;

/** What a pause needs to know about an effect. */
export type Tried = Pick<TakenMessage, "digest" | "attempts" | "deferrals"> &
  Partial<Pick<TakenMessage, "tenant">>;

/** Whether an effect has not failed yet. */
export const isFresh = ({ attempts, deferrals }: Tried): boolean => attempts + deferrals === 0;

/** What follows from a failed call. */
export interface Consequence {
  /** Whether the effect uses up an attempt. */
  readonly counts: boolean;
  /** The length of the pause that begins now, if one does. */
  readonly pausedForMs: number | undefined;
}

/** Until when a destination has asked to get nothing. With many schemas, it holds for all. */
export interface AskedPause {
  until: number;
}

/** What a pause passes on to the next process. Times count from when it was saved. */
interface PauseLesson extends Lesson {
  readonly breaker: BreakerState;
  readonly beganAt?: number | undefined;
  readonly until: { readonly fresh: number; readonly failed: number; readonly asked?: number | undefined };
  readonly pauses: number;
  readonly timeouts?: TimeoutTimes | undefined;
  readonly tenant?: string | undefined;
  readonly round: { readonly size: number; readonly failed: number };
}

/**
 * Pauses a destination or a recipient when its breaker opens or it asks for a pause. After the pause one effect is sent as a
 * probe. Its answer ends the pause or begins a longer one. Times come from `performance.now()`.
 *
 * Failures that are the effects' own fault may be an outage, or a run of bad effects with good ones behind it. So each round of
 * probes tries twice as many new effects as the last: a short outage meets few effects, and 300 bad ones are passed in 8 rounds.
 */
export class Pause implements Learner {
  /** For a recipient: the tenant of its last effect. It is saved, so that the doctor can tell which effects wait for it. */
  tenant: string | undefined;
  readonly #breaker = new Breaker(Infinity);
  readonly #timeouts = new RecentTimeouts();
  /** Whose effect was accepted last, and whose have failed since. */
  #accepted: { readonly tenant: string | undefined; readonly at: number } | undefined;
  readonly #failing = new Set<string | undefined>();
  /** Whether a pause is due, but the failures may be those of a few tenants. Their retries need another limit then. */
  isPartial = false;
  readonly #pauseAfter: number;
  readonly #delays: Delays;
  /** `undefined` while there is no pause. */
  #beganAt: number | undefined;
  readonly #asked: AskedPause;
  /** If so, whoever shares `#asked` also saves it. */
  readonly #sharesAsked: boolean;
  /** Until when nothing is sent: at all, and of what has failed before. */
  #until = { fresh: 0, failed: 0 };
  #pauses = 0;
  /** How many new effects this round of probes may try, and how many of them have failed. */
  #round = { size: 1, failed: 0 };

  /** `pauseAfter`: how many different effects in a row must fail. */
  constructor(pauseAfter: number, longestPauseMs: number, asked?: AskedPause) {
    this.#asked = asked ?? { until: 0 };
    this.#sharesAsked = asked !== undefined;
    this.#pauseAfter = pauseAfter;
    this.#delays = { delayMs: firstPauseMs, factor: 2, maxDelayMs: longestPauseMs, jitter: 0.4 };
  }

  /** Whether only probes are sent. */
  get isOn(): boolean {
    return this.#beganAt !== undefined;
  }

  /** How many new effects may be sent as probes before the next pause. */
  get freshProbes(): number {
    return this.#round.size - this.#round.failed;
  }

  /** How long an effect must wait before it may be sent. `fresh`: it has not failed yet. */
  waitMs(now: number, fresh: boolean): number {
    return Math.max(0, this.#asked.until - now, this.#until[fresh ? "fresh" : "failed"] - now);
  }

  /** Lets a probe go at once, whatever began the pause. */
  skip(): void {
    this.#asked.until = 0;
    this.#until = { fresh: 0, failed: 0 };
  }

  /** The destination accepted or refused an effect. Returns true if that ends a pause. */
  answered({ digest, tenant }: Tried, now: number): boolean {
    this.#accepted = { tenant, at: now };
    this.isPartial = false;
    if (this.#failing.size > 0) this.#failing.clear();
    this.#breaker.succeeded(digest);
    // Such a call began before the destination asked for the pause.
    if (!this.isOn || now < this.#asked.until) return false;
    this.#beganAt = undefined;
    this.#pauses = 0;
    this.#round = { size: 1, failed: 0 };
    this.skip();
    return true;
  }

  /** A call that began at `startedAt` has failed. */
  failed(taken: Tried, answer: Again, { startedAt, now }: { startedAt: number; now: number }): Consequence {
    const { isNew, followsSuccess } = this.#breaker.failed({
      digest: taken.digest,
      inARow: this.#pauseAfter,
      isKnownBad: taken.attempts > 0 && taken.deferrals === 0,
    });
    const { isOpen } = this.#breaker;
    if (this.#failing.size <= fewTenants) this.#failing.add(taken.tenant);
    // Each success puts the blame on one failure at most. So a rate limit or a short outage exhausts no effect.
    const counts = !isOpen && (answer.fault === "effect" || (followsSuccess && !isFresh(taken)));
    if (answer.pauseMs !== undefined) return { counts, pausedForMs: this.#ask(now, answer.pauseMs) };
    // Calls that were running when the pause began say nothing new.
    const isDue =
      this.#beganAt === undefined ? (isNew || this.isPartial) && isOpen : startedAt >= this.#beganAt;
    this.isPartial = isDue && !this.isOn && this.#isOfFewTenants(now);
    const pauses = isDue && !this.isPartial;
    if (!pauses) return { counts, pausedForMs: undefined };
    // An effect that fails again may be bad itself, so it does not keep new ones waiting.
    if (!isFresh(taken)) return { counts, pausedForMs: this.#lengthen(now) };
    return { counts, pausedForMs: this.#freshFailed(now, answer) };
  }

  /** Notes a failure, and returns whether it is an outage even if other effects are accepted: 429, a refused connection, or several timeouts. */
  isOutage({ digest }: Tried, answer: Again, now: number): boolean {
    const { error, status, fault } = answer;
    if (status === 429 || isRateLimited(error)) return !statesOwnFault(answer);
    if (status !== undefined || fault === "effect") return false;
    if ([...causes(error)].some((link) => hasCode(link, "ECONNREFUSED"))) return true;
    if (!isTimeout(error)) return false;
    this.#timeouts.note(digest, now);
    return !this.#timeouts.isLone(digest, now);
  }

  pausedForMs(now: number): number {
    return this.waitMs(now, false);
  }

  lesson(now: number): PauseLesson {
    const { fresh, failed } = this.#until;
    const asked = this.#sharesAsked ? undefined : this.#asked.until - now;
    return {
      breaker: this.#breaker.state(now),
      beganAt: this.#beganAt === undefined ? undefined : this.#beganAt - now,
      until: { fresh: fresh - now, failed: failed - now, asked },
      pauses: this.#pauses,
      timeouts: this.#timeouts.times(now),
      round: this.#round,
      ...(this.tenant !== undefined && { tenant: this.tenant }),
    };
  }

  learn({ breaker, beganAt, until, pauses, round, timeouts }: PauseLesson, recalled: Recalled): void {
    const { savedAt, replaces, isPaused } = recalled;
    const end = (time: number | undefined): number => (isPaused && time !== undefined ? savedAt + time : 0);
    this.#breaker.learn(breaker, recalled);
    this.#asked.until = Math.max(this.#asked.until, end(until.asked));
    this.#timeouts.learn(timeouts, savedAt);
    if (!replaces) return;
    this.#beganAt = beganAt === undefined ? undefined : savedAt + beganAt;
    this.#until = { fresh: end(until.fresh), failed: end(until.failed) };
    this.#pauses = pauses;
    this.#round = { ...round };
  }

  #isOfFewTenants(now: number): boolean {
    const { tenant, at = -Infinity } = this.#accepted ?? {};
    return now - at < provenMs && this.#failing.size <= fewTenants && !this.#failing.has(tenant);
  }

  #ask(now: number, pauseMs: number): number | undefined {
    this.#beganAt ??= now;
    if (this.#asked.until >= now + pauseMs) return undefined;
    this.#beganAt = now;
    this.#asked.until = now + pauseMs;
    return pauseMs;
  }

  #freshFailed(now: number, { fault }: Again): number | undefined {
    const mayBeBad = fault === "effect";
    if (mayBeBad && ++this.#round.failed < this.#round.size) return undefined;
    const pauseMs = this.#lengthen(now);
    this.#round = { size: mayBeBad ? 2 * this.#round.size : 1, failed: 0 };
    this.#until.fresh = now + (mayBeBad ? Math.min(pauseMs, longestBetweenRoundsMs) : pauseMs);
    return pauseMs;
  }

  #lengthen(now: number): number {
    // From three quarters to five quarters of the doubled pause.
    const pauseMs = 1.25 * delayAfter(this.#delays, ++this.#pauses, Math.random);
    this.#beganAt = now;
    this.#until.failed = now + pauseMs;
    return pauseMs;
  }
}
