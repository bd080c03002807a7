import { createHash } from "node:crypto";
import type { TakenMessage } from "../store/queue/take.ts";
import { isAgain, type Answer } from "./answer.ts";
import type { DestinationSettings } from "./destination-settings.ts";
import type { Destination } from "./destination.ts";
import { namedByTenant, type Effect } from "./effect.ts";
import { firstPauseMs, isFresh, Pause } from "./pause.ts";

const longestPauseMs = 300_000;
/** For so long, a request to try a tenant ends the pause of each of its recipients once. */
const askedForMs = 60_000;
const mostKnown = 10_000;
const longestName = 300;
/** Effects wait in hand for a busy recipient if it can begin them in this time. So it has no gap while the next ones are taken. */
const aheadMs = 200;
/** More effects than this are not called back, and return at their time. */
const mostPutOff = 100_000;
const mostAtStop = 1_000;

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
  readonly #ofTenant = new Map<string, number>();
  #running = 0;

  constructor(most: number) {
    this.#most = most;
  }

  /** How many more trials a tenant may begin. It leaves the others as many as it has itself. */
  room(tenant: string): number {
    return this.#most - this.#running - (this.#ofTenant.get(tenant) ?? 0);
  }

  count(tenant: string, change: 1 | -1): void {
    const running = (this.#ofTenant.get(tenant) ?? 0) + change;
    this.#running += change;
    if (running === 0) this.#ofTenant.delete(tenant);
    else this.#ofTenant.set(tenant, running);
  }
}

/** One of the recipients of a destination. */
export class Recipient {
  readonly name: string;
  /** Its pause is saved under this name. */
  readonly rowName: string;
  readonly pause: Pause;
  /** Whether it gets all effects of the tenant with its name, and no others. */
  isTenant = false;
  /** Whether takes pass over its tenant while it has no room. */
  hasBacklog = false;
  /** The positions of the effects to call back when it has room. */
  readonly putOff = new Set<string>();
  /** For each line that waits in hand for one of its calls, the function that goes on. */
  readonly waiting = new Set<() => void>();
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

  /** A recipient that did not answer the last call may hang, so it gets one call at a time. */
  get isOnTrial(): boolean {
    return !this.#answers || this.pause.isOn;
  }

  get isPaused(): boolean {
    return this.pause.isOn || this.pause.waitMs(performance.now(), false) > 0;
  }

  /** How many lines may wait in hand for it. */
  get mostWaiting(): number {
    return this.isOnTrial ? 0 : Math.min(4 * this.#share, Math.floor((this.#share * aheadMs) / this.#callMs));
  }

  /** How many more effects to take for it. 0 until that is worth a take. */
  get room(): number {
    const room = (this.isOnTrial ? 1 : this.#share) - this.#running + this.mostWaiting - this.waiting.size;
    return this.isPaused || room < this.mostWaiting / 2 ? 0 : room;
  }

  /** Begins a call, if the effect may have one now. */
  begin(now: number, taken: TakenMessage): boolean {
    const { tenant } = taken;
    const { isOnTrial } = this;
    this.pause.tenant = tenant;
    if (this.pause.waitMs(now, isFresh(taken)) > 0 || this.#running >= (isOnTrial ? 1 : this.#share))
      return false;
    if (isOnTrial && this.#trials.room(tenant) <= 0) return false;
    if (isOnTrial) this.#trials.count(tenant, 1);
    this.#trialFor = isOnTrial ? tenant : undefined;
    this.#running++;
    return true;
  }

  /** When an effect that goes back returns by itself, in milliseconds: after a pause, or if this process ends before it calls the effect back. */
  returnsInMs(now: number, taken: TakenMessage): number {
    if (this.putOff.size === 0 && !this.isPaused) this.#nextAt = { fresh: 0, failed: 0 };
    // Effects return one by one, as fast as the recipient accepts them. If they all came at once, most would wait again.
    const line = isFresh(taken) ? "fresh" : "failed";
    const leastMs = this.pause.waitMs(now, isFresh(taken)) || (this.pause.isOn ? 0 : firstPauseMs);
    const nextAt = Math.max(this.#nextAt[line], now + leastMs) + this.#callMs / this.#share;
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
    if (this.#trialFor !== undefined) this.#trials.count(this.#trialFor, -1);
    this.#trialFor = undefined;
    this.#answers = answered;
    if (answered) this.#callMs = tookMs;
    // Not before its pause has learned of this answer. Two answers may come together, so the line is chosen then.
    if (this.waiting.size > 0) queueMicrotask(() => this.waiting.values().next().value?.());
  }
}

/** What the next take must do for recipients that have effects in the queue. */
export interface Refill {
  /** The tenants that have no room. */
  readonly passOver: string[];
  /** The tenants that have room again. */
  readonly hungry: Recipient[];
  /** The positions to make due. */
  readonly callBack: string[];
}

/**
 * Keeps the recipients of one destination apart, such as customers with their own URLs. Each has its own pauses and a small share
 * of the calls. An effect whose recipient cannot take it soon goes back to its queue, so that it uses up no call and no room in hand.
 */
export class Recipients {
  readonly #destination: Destination;
  readonly #pauseAfter: number;
  readonly #share: number;
  readonly #trials: TrialLimit;
  readonly #isInHand: (position: string) => boolean;
  /** In the order of their last effects. */
  readonly #known = new Map<string, Recipient>();
  /** By `rowName`. Some are known only from other processes. */
  readonly #pauses = new Map<string, Pause>();
  /** The tenants that someone wants tried now. Only their effects tell which recipients they have. */
  readonly #asked = new Map<string, { readonly at: number; readonly skipped: Set<Recipient> }>();
  /** Those that have a backlog, or effects to call back. */
  readonly #behind = new Set<Recipient>();
  #putOff = 0;

  /** An effect that `isInHand` cannot be called back: it is not put off in the database yet, or has returned by itself. */
  constructor(
    { destination, concurrency }: DestinationSettings,
    pauseAfter: number,
    isInHand: (position: string) => boolean,
  ) {
    this.#isInHand = isInHand;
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
    one.isTenant = name === effect.tenant && namedByTenant.has(effect);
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
    return this.#pauses.size < mostKnown ? this.#pauseIn(rowName) : this.#pauses.get(rowName);
  }

  /** Whether one of them has room for effects that it has sent back. */
  get wantMore(): boolean {
    for (const one of this.#behind)
      if (this.#roomOf(one, 0) > 0 && (one.hasBacklog || this.#toCallBack(one, 1).length > 0)) return true;
    return false;
  }

  /** Notes that an effect goes back. Returns its delay in milliseconds, or `undefined` if it can stay ready, because takes pass over it. */
  sendBack(one: Recipient, taken: TakenMessage): number | undefined {
    this.#behind.add(one);
    one.hasBacklog = one.isTenant && one.running > 0 && !one.isPaused;
    if (one.hasBacklog) return undefined;
    const delayMs = one.returnsInMs(performance.now(), taken);
    if (this.#putOff < mostPutOff && !one.putOff.has(taken.position)) {
      one.putOff.add(taken.position);
      this.#putOff++;
    }
    return delayMs;
  }

  /** Call it before each take. */
  refill(): Refill {
    const refill: Refill = { passOver: [], hungry: [], callBack: [] };
    let trials = 0;
    for (const one of this.#behind) {
      const room = this.#roomOf(one, trials);
      if (room > 0 && one.isOnTrial) trials++;
      one.hasBacklog &&= !one.isPaused && (room > 0 || one.running > 0);
      if (one.hasBacklog && room > 0) refill.hungry.push(one);
      else if (one.hasBacklog) refill.passOver.push(one.name);
      for (const position of this.#toCallBack(one, room)) {
        refill.callBack.push(position);
        one.putOff.delete(position);
        this.#putOff--;
      }
      if (!one.hasBacklog && one.putOff.size === 0) this.#behind.delete(one);
    }
    return refill;
  }

  /** The first positions that still wait only for a call of their recipient. The next relay does not know them. */
  leftBehind(): readonly string[] {
    return [...this.#behind].flatMap((one) => (one.isPaused ? [] : [...one.putOff])).slice(0, mostAtStop);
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

  #toCallBack({ putOff }: Recipient, most: number): readonly string[] {
    const returned = putOff.values().filter((position) => !this.#isInHand(position));
    return returned.take(most).toArray();
  }

  /** `trials`: how many are promised to others. */
  #roomOf(one: Recipient, trials: number): number {
    return one.isOnTrial && this.#trials.room(one.pause.tenant ?? "") <= trials ? 0 : one.room;
  }

  #create(name: string): Recipient {
    return new Recipient(name, this.#pauseIn(rowNameOf(name)), this.#trials, this.#share);
  }

  #pauseIn(rowName: string): Pause {
    return this.#pauses.getOrInsertComputed(rowName, () => new Pause(this.#pauseAfter, longestPauseMs));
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
    for (const one of this.#known.values()) {
      if (one.running > 0) continue;
      this.#putOff -= one.putOff.size;
      this.#behind.delete(one);
      this.#pauses.delete(one.rowName);
      return void this.#known.delete(one.name);
    }
  }
}
