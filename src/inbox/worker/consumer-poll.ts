import { setTimeout as sleep } from "node:timers/promises";
import type { InboxError } from "../../errors.ts";
import { isStoreAway } from "../../store/outage.ts";
import { dueSources } from "../../store/queue/due-sources.ts";
import { lookAround } from "../../store/queue/look-around.ts";
import type { ScheduleLook } from "../../store/schedules/schedule-look.ts";
import { nextBeat } from "../../util/next-beat.ts";
import { Wake } from "../../util/wake.ts";
import { within } from "../../util/within.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Router } from "../routing/router.ts";
import { looksBetween } from "./rereader.ts";
import { serveTicks, type StoredTick, type Ticker, type Ticking } from "./ticker.ts";

/** A worker, as its consumer sees it. */
export interface Watched {
  readonly context: LaneContext;
  readonly router: Router;
  /** There may be waiting messages for it. */
  wake(): void;
  /** This process has stored a tick for it. */
  offerTick(tick: StoredTick): void;
  /** Whether it has yet to take such a tick. */
  awaitsTick(): boolean;
  /** There may be retried deliveries for it to read again. */
  reread(): void;
  /** Another consumer has taken over. */
  retire(error: InboxError): void;
}

export interface PollParts {
  readonly context: LaneContext;
  /** The workers that are running. */
  readonly workers: ReadonlySet<Watched>;
  /** Reports to other processes which sources these workers take, if a report is due. */
  readonly report: () => Promise<void>;
  readonly ticking: Ticking | undefined;
}

/** A message that another process has stored is found within half a second, also without a notification. */
const pollMs = 450;
/** The shortest time between two looks, however many hints come. */
const restMs = 20;

/** Looks for work for all routes of a consumer with one statement, and wakes the workers that have some. It runs until `stop`. */
export class ConsumerPoll {
  readonly #parts: PollParts;
  readonly #wake = new Wake();
  readonly #ended: Promise<void>;
  #rereadAt = -Infinity;
  #isStopped = false;
  /** Set while ticks are being stored. */
  #serving: Promise<void> | undefined;

  constructor(parts: PollParts) {
    this.#parts = parts;
    this.#ended = this.#run();
  }

  /** Looks again at once. */
  soon(): void {
    this.#wake.wake();
  }

  /** Waits a moment for a look that has begun. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#wake.wake();
    await within(Promise.all([this.#ended, this.#serving]), pollMs);
  }

  async #run(): Promise<void> {
    const { context, workers } = this.#parts;
    const { lookEveryMs } = context.settings.limits;
    const everyMs = Math.min(pollMs, lookEveryMs);
    await this.#wake.wait(everyMs);
    while (!this.#isStopped) {
      const beganAt = performance.now();
      const looking = this.#look().catch((error: unknown) => this.#failed(error));
      // The look may be waiting for a locked table that the workers do not need.
      while (!(await within(looking, lookEveryMs))) {
        if (this.#isStopped) return;
        for (const worker of workers) worker.wake();
      }
      const dueInMs = await looking;
      const endedAt = performance.now();
      const nextAt = Math.min(
        nextBeat(context.name.consumer, beganAt, everyMs),
        endedAt + (dueInMs || Infinity),
      );
      await this.#wake.wait(Math.max(0, Math.ceil(nextAt - endedAt)));
      const restLeftMs = endedAt + restMs - performance.now();
      if (!this.#isStopped && restLeftMs > 0) await sleep(restLeftMs);
    }
  }

  /** Resolves with the milliseconds until a waiting message or a tick is due. */
  async #look(): Promise<number | undefined> {
    const { context, workers, report, ticking } = this.#parts;
    const { store, name, pause, settings } = context;
    const askedAt = performance.now();
    const ticker = ticking?.ticker;
    const look = await lookAround(store, name.consumer, ticker?.lookValues());
    const { dueInMs, hasUnread, tickInMs } = look;
    pause.note(look, askedAt);
    if (this.#isStopped) return undefined;
    void context.outage.answered();
    // Not awaited, because a locked row or a slow key service must not hold up the other routes.
    if (ticker !== undefined)
      this.#serving ??= this.#serve(ticker, look).finally(() => (this.#serving = undefined));
    for (const worker of workers) void worker.context.breakers.memory.sync();
    if (hasUnread && askedAt - this.#rereadAt >= looksBetween * settings.limits.lookEveryMs) {
      this.#rereadAt = askedAt;
      for (const worker of workers) worker.reread();
    }
    // A search for a tick that is about to be taken would find nothing, and hold up the takes of the other routes.
    if (dueInMs === 0) for (const worker of await this.#withWork()) if (!worker.awaitsTick()) worker.wake();
    await report();
    return tickInMs === undefined ? dueInMs : Math.min(dueInMs || Infinity, tickInMs);
  }

  /** Stores the ticks that are due, and offers them to their workers. After a failure, the next look finds the same ticks. */
  async #serve(ticker: Ticker, look: ScheduleLook): Promise<void> {
    const { context, workers } = this.#parts;
    const workerOf = (route: string): Watched | undefined =>
      workers.values().find((one) => one.context.settings.route.name === route && !one.router.isRun);
    try {
      const ticks = await serveTicks(ticker, look, (route) => workerOf(route)?.context.pause.isOn === false);
      for (const tick of ticks) workerOf(tick.route)?.offerTick(tick);
    } catch (error) {
      if (this.#isStopped) return;
      if (isStoreAway(error)) return context.outage.failed(error, context.store.schema);
      context.settings.log.failed("ticks", "Could not store the ticks of a schedule", error, "error");
    }
  }

  /** If no route has a message, a parked key may have to be cleared away, which any worker can do. */
  async #withWork(): Promise<readonly Watched[]> {
    const { store, name } = this.#parts.context;
    const all = [...this.#parts.workers];
    const running = all.filter(({ context }) => !context.pause.isOn);
    if (all.length === 1 || running.length === 0) return running;
    // Workers that take at the same time skip each other's slots, so one without work would be in the way.
    const sources = await dueSources(
      store,
      name.consumer,
      all.flatMap(({ router }) => router.names),
    );
    const found = all.filter(({ router }) => sources.some((source) => router.names.includes(source)));
    return found.length > 0 ? found.filter((one) => running.includes(one)) : running.slice(0, 1);
  }

  /** Each worker must learn of an outage, because its source may have to read again after a failover. */
  async #failed(error: unknown): Promise<undefined> {
    const { context, workers } = this.#parts;
    if (this.#isStopped) return;
    if (isStoreAway(error)) await Promise.all([...workers].map((one) => one.context.waitForStore(error)));
    else context.settings.log.failed("poll", "Could not look for waiting messages", error);
    for (const worker of workers) worker.wake();
  }
}
