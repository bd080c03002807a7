import { createHash } from "node:crypto";
import type { TakenMessage } from "../store/queue/take.ts";
import { isAgain, type Answer } from "./answer.ts";
import type { DestinationSettings } from "./destination-settings.ts";
import type { Destination } from "./destination.ts";
import type { Effect } from "./effect.ts";
import { firstPauseMs, isFresh, Pause } from "./pause.ts";

/** Running calls of one tenant to recipients that did not answer the last call, or were never called. */
interface Trials {
  running: number;
  callMs: number;
  nextAt: number;
}

const longestPauseMs = 300_000;
/** For so long, a request to try a tenant ends the pause of each of its recipients once. */
const askedForMs = 60_000;
const mostKnown = 10_000;
const longestName = 300;
/** A scheduled call waits so long for the turn of an effect. */
const soonMs = 1_000;

/** A recipient's name may be a URL with a secret, so the database gets only a hash. */
const rowNameOf = (name: string): string => createHash("sha256").update(name).digest("hex").slice(0, 32);

/** Limits the pause that a recipient has asked for, by default to a day. */
export const withShortPause = (answer: Answer, longestMs = 86_400_000): Answer =>
  isAgain(answer) && answer.pauseMs !== undefined
    ? { ...answer, pauseMs: Math.min(answer.pauseMs, longestMs) }
    : answer;

/** Limits the calls to recipients that may hang: however many do, half of all calls stay free for the others. */
class TrialLimit {
  readonly #most: number;
  readonly #byTenant = new Map<string, Trials>();
  #running = 0;

  constructor(most: number) {
    this.#most = most;
  }

  /** Begins a trial and returns 0, or returns how long to wait. */
  begin(now: number, tenant: string): number {
    const trials = this.#byTenant.get(tenant) ?? { running: 0, callMs: 100, nextAt: 0 };
    // A tenant leaves the others as many trials as it has itself.
    if (trials.running < this.#most - this.#running) {
      trials.running++;
      this.#running++;
      this.#byTenant.set(tenant, trials);
      return 0;
    }
    const paceMs = trials.running === 0 ? firstPauseMs : trials.callMs / trials.running;
    trials.nextAt = Math.min(Math.max(trials.nextAt, now) + paceMs, now + longestPauseMs);
    return trials.nextAt - now;
  }

  end(tenant: string, tookMs: number): void {
    const trials = this.#byTenant.get(tenant)!;
    trials.callMs = tookMs;
    trials.running--;
    this.#running--;
    if (trials.running === 0) this.#byTenant.delete(tenant);
  }
}

/** One of the recipients of a destination. */
export class Recipient {
  readonly name: string;
  /** Its pause is saved under this name. */
  readonly rowName: string;
  readonly pause: Pause;
  readonly #trials: TrialLimit;
  /** How many calls it may have at a time. */
  readonly #share: number;
  #running = 0;
  #answers = false;
  #callMs = 100;
  /** When the last effect that was put off returns. Those that have failed do not delay the others. */
  #nextAt = { fresh: 0, failed: 0 };
  #trialFor: string | undefined;

  constructor(name: string, pause: Pause, trials: TrialLimit, share: number) {
    this.name = name;
    this.rowName = rowNameOf(name);
    this.pause = pause;
    this.#trials = trials;
    this.#share = share;
  }

  get running(): number {
    return this.#running;
  }

  /** Begins a call and returns 0, or returns in how many milliseconds to try the effect again. */
  begin(now: number, taken: TakenMessage): number {
    const { tenant } = taken;
    this.pause.tenant = tenant;
    const pausedMs = this.pause.waitMs(now, isFresh(taken));
    // A call that hangs also holds its slot. So a recipient that did not answer the last call gets one call at a time.
    const isTrial = !this.#answers || this.pause.isOn;
    if (pausedMs === 0 && this.#running < (isTrial ? 1 : this.#share)) {
      const waitMs = isTrial ? this.#trials.begin(now, tenant) : 0;
      if (waitMs > 0) return waitMs;
      this.#trialFor = isTrial ? tenant : undefined;
      this.#running++;
      return 0;
    }
    // Effects return one by one, as fast as the recipient accepts them. If they all came at once, most would wait again.
    const line = isFresh(taken) ? "fresh" : "failed";
    const nextAt = Math.max(this.#nextAt[line], now + pausedMs) + this.#callMs / this.#share;
    this.#nextAt[line] = Math.min(nextAt, now + longestPauseMs);
    return this.#nextAt[line] - now;
  }

  skipPause(): void {
    this.pause.skip();
    this.#nextAt = { fresh: 0, failed: 0 };
  }

  /** The call that was begun is not made. */
  calledOff(): void {
    this.ended(this.#callMs, this.#answers);
  }

  ended(tookMs: number, answered: boolean): void {
    this.#running--;
    if (this.#trialFor !== undefined) this.#trials.end(this.#trialFor, tookMs);
    this.#trialFor = undefined;
    this.#answers = answered;
    if (answered) this.#callMs = tookMs;
  }
}

/**
 * Keeps the recipients of one destination apart, such as customers with their own URLs. Each has its own pauses and a small share
 * of the calls. An effect whose recipient cannot take it now goes back to its queue, so that it uses up no call, no slot and no
 * room in hand.
 */
export class Recipients {
  readonly #destination: Destination;
  readonly #pauseAfter: number;
  readonly #share: number;
  readonly #trials: TrialLimit;
  /** In the order of their last effects. */
  readonly #known = new Map<string, Recipient>();
  /** By `rowName`. Some are known only from other processes. */
  readonly #pauses = new Map<string, Pause>();
  /** The tenants that someone wants tried now. Only their effects tell which recipients they have. */
  readonly #asked = new Map<string, { readonly at: number; readonly skipped: Set<Recipient> }>();
  /** The longest short wait that may not be stored yet, and when the last stored one ends. */
  readonly #turn = { waitMs: 0, at: 0 };

  constructor({ destination, concurrency }: DestinationSettings, pauseAfter: number) {
    this.#destination = destination;
    this.#pauseAfter = pauseAfter;
    this.#share = Math.ceil(concurrency / 16);
    this.#trials = new TrialLimit(Math.ceil(concurrency / 2));
  }

  /** Whom an effect goes to. `undefined` if the destination has only one recipient. */
  of(effect: Effect): Recipient | undefined {
    if (this.#destination.recipientOf === undefined) return undefined;
    const name = this.#nameOf(effect);
    const one = this.#known.get(name) ?? this.#create(name);
    this.#known.delete(name);
    if (this.#known.size >= mostKnown) this.#forgetOne();
    this.#known.set(name, one);
    const asked = this.#asked.get(effect.tenant);
    if (asked !== undefined && performance.now() - asked.at > askedForMs) this.#asked.delete(effect.tenant);
    else if (asked?.skipped.has(one) === false) {
      asked.skipped.add(one);
      one.skipPause();
    }
    return one;
  }

  /** The pause that is saved under this name. `undefined` if there is no room for another. */
  pauseOf(rowName: string): Pause | undefined {
    return this.#pauses.get(rowName) ?? (this.#pauses.size < mostKnown ? this.#newPause(rowName) : undefined);
  }

  /** Whether an effect was put off for a moment only, because its recipient was busy. */
  get hasTurnSoon(): boolean {
    return performance.now() < this.#turn.at;
  }

  /** An effect must wait so long for its recipient. */
  putOff({ pause }: Recipient, waitMs: number): void {
    if (waitMs <= soonMs && pause.waitMs(performance.now(), false) === 0)
      this.#turn.waitMs = Math.max(this.#turn.waitMs, waitMs);
  }

  /** Verdicts are committed, and their waits begin. `areAll`: no other verdict is left. */
  settled(areAll: boolean): void {
    this.#turn.at = Math.max(this.#turn.at, performance.now() + this.#turn.waitMs);
    if (areAll) this.#turn.waitMs = 0;
  }

  /** How many are paused. */
  paused(): number {
    return [...this.#known.values()].filter(({ pause }) => pause.isOn).length;
  }

  /** Lets each paused one have its probe at once, or only those that get the effects of a tenant. */
  skipPauses(tenant?: string): void {
    if (tenant !== undefined)
      return void this.#asked.set(tenant, { at: performance.now(), skipped: new Set() });
    for (const one of this.#known.values()) one.skipPause();
    for (const pause of this.#pauses.values()) pause.skip();
  }

  #create(name: string): Recipient {
    const rowName = rowNameOf(name);
    const pause = this.#pauses.get(rowName) ?? this.#newPause(rowName);
    return new Recipient(name, pause, this.#trials, this.#share);
  }

  #newPause(rowName: string): Pause {
    const pause = new Pause(this.#pauseAfter, longestPauseMs);
    this.#pauses.set(rowName, pause);
    return pause;
  }

  #nameOf(effect: Effect): string {
    try {
      return String(this.#destination.recipientOf?.(effect)).slice(0, longestName);
    } catch {
      // `deliver` meets the same error and reports it.
      return "";
    }
  }

  #forgetOne(): void {
    for (const { name, rowName, running } of this.#known.values()) {
      if (running > 0) continue;
      this.#pauses.delete(rowName);
      return void this.#known.delete(name);
    }
  }
}
