import { setImmediate as nextTurn } from "node:timers/promises";
import { ration, type Rate, type Ration } from "../store/effects/ration.ts";
import { advanceLeastFailed, advanceLines, holdBack } from "../store/effects/tenant-lines.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import { Permits } from "../util/permits.ts";
import { Wake } from "../util/wake.ts";
import type { DestinationHealth } from "./destination-health.ts";
import { leastFailedFirst } from "./least-failed.ts";
import { isFresh } from "./pause.ts";
import type { RelayContext } from "./relay-context.ts";

export interface RateLimiterParts {
  readonly context: RelayContext;
  readonly destination: string;
  readonly rate: Rate;
  /** With many schemas: the calls that their relays may make at a time. */
  readonly sharedCalls: Permits | undefined;
  /** Called when no call waits for the limit any more. */
  readonly onIdle: () => void;
}

/** A call that waits for the limit. */
interface Request {
  readonly effects: readonly TakenMessage[];
  readonly answer: (allowed: readonly TakenMessage[]) => void;
  /** How often it has asked. */
  asks: number;
}

/** How long no effects are taken while a call waits. Its answer ends that time. */
const askingMs = 1_100;
/** Longer than the time between two reports. */
const shownForMs = 2_500;
const awayMs = 200;
/** Other relays change the lines too. */
const tendEveryMs = 1_000;
/** A call may wait this long for its tenant's limit, twice. Going through the line for each tenth of a limit would slow the tenant down. */
const briefMs = 60;
const mostAsks = 3;

/**
 * Keeps the calls of one destination within its rate limit. The database counts for all relays, and is asked right before each call.
 * The calls that wait share one statement.
 *
 * Half of the turns go to the oldest effects, and half to those that have failed least often. So neither retries nor a backlog can
 * use up the whole limit. A coin decides, because relays and scheduled calls share no memory.
 */
export class RateLimiter {
  readonly #parts: RateLimiterParts;
  readonly #calls: Permits;
  readonly #stopped = new Wake();
  /** Tenants that are over their limit and whose effects are not in line yet, with their next turn. Times by `performance.now()`. */
  readonly #over = new Map<string, number>();
  /** Tenants that have asked for a retry since the lines were last tended. */
  readonly #retrying = new Set<string>();
  #requests: Request[] = [];
  /** Calls that are not answered yet. */
  #waiting = 0;
  #isAsking = false;
  #isStopped = false;
  #isLifted = false;
  /** When the next tenant in line has its turn. `undefined`: none waits. */
  #turnAt: number | undefined;
  /** When the lines were last tended, and how many were in hand. After a call, that no longer counts. */
  #tended = { at: -Infinity, lines: 0, isCurrent: false };
  /** Before this time, the destination's limit allows nothing. */
  #fullUntil = -Infinity;
  /** The end of a brief wait for a tenant's limit. */
  #askAt = -Infinity;
  #failedAt = -Infinity;

  constructor(parts: RateLimiterParts) {
    this.#parts = parts;
    this.#calls = parts.sharedCalls ?? new Permits(Infinity);
  }

  /** When to call `tendLines` again at the latest. `Infinity`: no tenant waits in line. Call it also when a line in hand ends. */
  get tendAt(): number {
    if (this.#over.size > 0) return -Infinity;
    if (this.#turnAt === undefined) return Infinity;
    // Effects whose turn had already come need no more tending, even if they cannot be taken.
    return Math.min(
      this.#turnAt >= this.#tended.at + 1 ? this.#turnAt : Infinity,
      this.#tended.at + tendEveryMs,
    );
  }

  /** Which limit effects wait for. */
  get reached(): DestinationHealth["rateLimited"] {
    if (performance.now() < this.#fullUntil + shownForMs) return "destination";
    return this.#turnAt === undefined ? undefined : "tenants";
  }

  /** For how many milliseconds the destination's limit allows nothing, if that is too long to wait with effects in hand. Otherwise 0. */
  get closedForMs(): number {
    const waitMs = this.#fullUntil - performance.now();
    return waitMs > this.#parts.context.limits.longestInHandMs ? waitMs : 0;
  }

  /** Whether effects in a tenant's line may be sent in about a second. */
  get hasTurnSoon(): boolean {
    if (this.#over.size > 0) return true;
    return (
      this.#turnAt !== undefined &&
      (this.#tended.lines > 0 ||
        this.#turnAt < performance.now() + this.#parts.context.limits.longestInHandMs)
    );
  }

  /** The most effects to take at once. */
  get mostToTake(): number {
    return mostAsks * burstOf(this.#parts.rate.max ?? Infinity);
  }

  /** How long to take nothing, in milliseconds, unless `onIdle` is called earlier. */
  waitMs(): number {
    if (this.#waiting > 0) return askingMs;
    return Math.max(0, Math.max(this.#fullUntil, this.#failedAt + awayMs) - performance.now());
  }

  /** Runs `call` with those effects that may be sent now, perhaps none. It never gets an effect without the earlier ones of its key. */
  async within<Result>(
    effects: readonly TakenMessage[],
    call: (allowed: readonly TakenMessage[]) => Promise<Result>,
  ): Promise<Result> {
    if (this.#isLifted) return call(effects);
    this.#waiting++;
    // Calls that were allowed must not queue up behind those of other schemas, and then begin all at once.
    return this.#calls.with(async () => {
      const allowed = await new Promise<readonly TakenMessage[]>((answer) => {
        this.#requests.push({ effects, answer, asks: 0 });
        if (!this.#isAsking) void this.#askForAll();
      });
      if (--this.#waiting === 0) this.#parts.onIdle();
      return call(allowed);
    });
  }

  /**
   * Moves the effects of tenants that are over their limit out of the way, and brings back those whose turn it is. Resolves with the
   * tenants whose effects may still be in the way. `lines`: those in this relay's hand, which are passed over.
   */
  async tendLines(lines: readonly string[]): Promise<readonly string[]> {
    const { context, destination, rate } = this.#parts;
    if (rate.maxPerTenant === undefined) return [];
    const own = { destination, producer: context.producer };
    const isSame = this.#tended.isCurrent && this.#tended.lines === lines.length;
    if (isSame && performance.now() < Math.min(this.tendAt, this.#tended.at + tendEveryMs)) return [];
    this.#tended = { at: -Infinity, lines: lines.length, isCurrent: true };
    const over = [...this.#over];
    let inTheWay: readonly string[] = [];
    if (over.length > 0) {
      const waitsMs = over.map(
        ([tenant, at]) => [tenant, Math.ceil(Math.max(0, at - performance.now()))] as const,
      );
      const most = context.limits.holdAtOnce;
      inTheWay = await holdBack(context.store, own, { waitsMs: new Map(waitsMs), most });
      for (const [tenant, at] of over)
        if (!inTheWay.includes(tenant) && this.#over.get(tenant) === at) this.#over.delete(tenant);
    }
    const count = Math.min(mostAsks * burstOf(rate.maxPerTenant), 1_000);
    const hand = { workerId: context.guard.workerId, lines };
    const turnInMs = await advanceLines(context.store, own, { count, hand });
    this.#tended.at = performance.now();
    this.#turnAt = turnInMs === undefined ? undefined : this.#tended.at + turnInMs;
    const tenants = [...this.#retrying];
    this.#retrying.clear();
    if (turnInMs !== undefined && tenants.length > 0)
      await advanceLeastFailed(context.store, own, { tenants, count, hand });
    return inTheWay;
  }

  /** From now on everything is allowed. For the test kit. */
  lift(): void {
    this.#isLifted = true;
    this.#fullUntil = -Infinity;
  }

  /** From now on nothing is allowed. */
  stop(): void {
    this.#isStopped = true;
    this.#stopped.wake();
  }

  async #askForAll(): Promise<void> {
    const { longestInHandMs } = this.#parts.context.limits;
    this.#isAsking = true;
    for (await nextTurn(); this.#requests.length > 0; await nextTurn()) {
      const waitMs = Math.max(this.#fullUntil, this.#askAt) - performance.now();
      if (waitMs > 0 && waitMs <= longestInHandMs && !this.#isStopped)
        await this.#stopped.wait(Math.ceil(waitMs));
      const requests = this.#requests.splice(0);
      if (this.#isStopped || waitMs > longestInHandMs) for (const { answer } of requests) answer([]);
      else this.#requests.unshift(...(await this.#ask(requests)));
    }
    this.#isAsking = false;
  }

  /** Answers requests, and resolves with those that ask again. Never rejects. */
  async #ask(requests: readonly Request[]): Promise<readonly Request[]> {
    const { context, destination, rate } = this.#parts;
    const { store, home, watch } = context;
    const all = requests.flatMap(({ effects }) => effects);
    const retries = all.filter((taken) => !isFresh(taken));
    if (rate.maxPerTenant !== undefined) for (const { tenant } of retries) this.#retrying.add(tenant);
    const inTurn = retries.length > 0 && Math.random() < 0.5 ? leastFailedFirst(all) : all;
    const groups = [...Map.groupBy(inTurn, ({ tenant }) => (rate.maxPerTenant === undefined ? "" : tenant))];
    const wanted = groups.map(([tenant, { length }]) => ({
      name: `${store.schema}/${tenant}`,
      count: length,
    }));
    let rations: readonly Ration[];
    try {
      rations = await ration(home, { destination, rate }, wanted);
    } catch (error) {
      watch.failed(error);
      this.#failedAt = performance.now();
      for (const { answer } of requests) answer([]);
      return [];
    }
    const now = performance.now();
    this.#tended.isCurrent = false;
    const allowed = new Set<TakenMessage>();
    const held = new Set<TakenMessage>();
    const impatient = new Set(
      requests.filter((one) => ++one.asks >= mostAsks).flatMap(({ effects }) => effects),
    );
    for (const [at, { allowed: count, waitMs, tenantWaitMs }] of rations.entries()) {
      const [tenant, effects] = groups[at]!;
      for (const taken of effects.slice(0, count)) allowed.add(taken);
      if (count === effects.length) continue;
      if (waitMs > 0) this.#fullUntil = now + waitMs;
      if (tenantWaitMs === 0) continue;
      const others = effects.slice(count);
      if (tenantWaitMs <= briefMs && !others.some((taken) => impatient.has(taken))) {
        this.#askAt = Math.max(this.#askAt, now + tenantWaitMs);
        continue;
      }
      this.#over.set(tenant, now + tenantWaitMs);
      for (const taken of others) held.add(taken);
    }
    return requests.filter(({ effects, answer }) => {
      const own = effects.filter((taken) => allowed.has(taken));
      const waits = own.length === 0 && !effects.every((taken) => held.has(taken));
      if (!waits) answer(own);
      return waits;
    });
  }
}

/** The database allows a tenth of a limit at once. */
const burstOf = (max: number): number => Math.ceil(max / 10);
