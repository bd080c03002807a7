import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../errors.ts";
import { delayAfter, type Delays } from "../util/back-off.ts";
import { showValue } from "../util/show-value.ts";
import type { Unread } from "../queue/breaker-memory.ts";
import { RetryGate } from "../queue/retry-gate.ts";
import type { Take } from "../queue/next-step.ts";
import { SlotLeases } from "../queue/slot-leases.ts";
import { foundNothing, TakeLoop, type Found, type Room } from "../queue/take-loop.ts";
import type { NewEffect } from "../store/effects/effect.ts";
import { callBackEffects } from "../store/queue/limited-retries.ts";
import { recallPutOff, retryNow } from "../store/queue/list-waiting.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { Wake } from "../util/wake.ts";
import { within } from "../util/within.ts";
import { Cancellations } from "./cancellations.ts";
import type { DestinationHealth } from "./destination-health.ts";
import { sharedCalls, type DestinationSettings } from "./destination-settings.ts";
import { EffectTaker } from "./effect-taker.ts";
import { EffectsInHand } from "./effects-in-hand.ts";
import { keyFormsOf } from "../message/key-forms.ts";
import { PauseMemory } from "./pause-memory.ts";
import { firstPauseMs, Pause } from "./pause.ts";
import { RateLimiter } from "./rate-limiter.ts";
import { Recipients } from "./recipients.ts";
import type { RelayContext } from "./relay-context.ts";
import { Sender } from "./sender.ts";
import { Settler } from "./settler.ts";
import { TrackRecord } from "./track-record.ts";
import { tuned } from "../util/tuning.ts";

const longestPauseMs = 60_000;
/** How often a worker that sends nothing asks whether someone has paused or resumed it, for its health. Effects wake it sooner. */
const pausedLookMs = 5_000;
/** How often a worker that waits out a pause asks whether another relay has reached the destination. */
const recoveryLookMs = 1_000;
const openDelays: Delays = { delayMs: firstPauseMs, factor: 2, maxDelayMs: longestPauseMs, jitter: 0 };

/** Sends the effects of one destination. Destinations do not wait for each other, except briefly while a suspect runs alone. */
export class DestinationWorker {
  readonly name: string;
  /** Its rate limit, if it has one. */
  readonly limiter: RateLimiter | undefined;
  readonly #settings: DestinationSettings;
  readonly #context: RelayContext;
  readonly #slots: SlotLeases;
  readonly #pause: Pause;
  readonly #recipients: Recipients;
  readonly #memory: PauseMemory;
  readonly #record: TrackRecord;
  readonly #settler: Settler;
  readonly #hand: EffectsInHand;
  readonly #sender: Sender;
  readonly #retries: RetryGate;
  readonly #taker: EffectTaker;
  readonly #loop = new TakeLoop({
    refresh: () => this.#recall(),
    room: () => this.#room(),
    take: (take) => this.#take(take),
    lookAgainAt: (tookAt) => this.#lookAgainAt(tookAt),
    onSurprise: () => this.#context.pace.stir(),
  });
  /** Ends the wait before the next try to open the destination. */
  readonly #reopen = new Wake();
  #running: Promise<void> = Promise.resolve();
  /** Why the stored pauses are not known. Nothing is sent before they are. */
  #unread: Unread | undefined;
  /** The last failure to read the pauses. It stands while the next read is running. */
  #reported: Unread | undefined;
  #isScheduled = false;
  #stopping = false;

  constructor(settings: DestinationSettings, context: RelayContext) {
    const { store, guard, watch, leaseMs, limits, log } = context;
    const { name } = settings;
    this.name = name;
    this.#settings = settings;
    this.#context = context;
    const { pauseAfter } = tuned(settings.destination, limits);
    const asked = context.asked?.get(name) ?? { until: 0 };
    this.#pause = new Pause(pauseAfter, longestPauseMs, asked);
    this.#recipients = new Recipients(settings, pauseAfter, (position) => this.#slots.has(position));
    this.#memory = new PauseMemory({
      context,
      destination: name,
      pause: this.#pause,
      asked,
      recipients: this.#recipients,
    });
    this.#record = new TrackRecord(name, log, store);
    this.#slots = new SlotLeases({
      store,
      queue: destinationQueue(name),
      workerId: guard.workerId,
      leaseMs,
      maxSlots: 64,
      onError: watch.failed,
    });
    this.#settler = new Settler({
      context,
      destination: name,
      terms: () => ({ windowMs: settings.repeatWindow.ms, keyForms: keyFormsOf(settings.destination) }),
      slots: this.#slots,
      onSettled: (count) => {
        this.#hand.settled(count);
        this.#onFree();
      },
    });
    // A batch is one call, and each recipient has a limit of its own.
    const hasOwnLimits = settings.batches || settings.destination.recipientOf !== undefined;
    this.#retries = new RetryGate({
      store,
      lanes: settings.concurrency,
      isExempt: ({ expired }) => hasOwnLimits || expired || this.#isScheduled || this.#pause.isOn,
      longestWaitMs: ({ deferrals }) => settings.retry[deferrals > 0 ? "uncounted" : "counted"].maxDelayMs,
    });
    this.#hand = new EffectsInHand({
      retryLimit: this.#retries.limit,
      isWanted: () => this.#sender.isWanted,
      settings,
      slots: this.#slots,
      pause: this.#pause,
      memory: this.#memory,
      cancellations: new Cancellations(store, name),
      record: this.#record,
      settler: this.#settler,
      onRoom: () => this.#loop.poke(),
    });
    this.limiter =
      settings.rate &&
      new RateLimiter({
        context,
        destination: name,
        rate: settings.rate,
        sharedCalls: settings.destination[sharedCalls],
        onIdle: () => this.#loop.poke(),
      });
    this.#sender = new Sender({
      settings,
      hidden: context.store.hidden,
      stores: () => context,
      hand: this.#hand,
      recipients: this.#recipients,
      gate: guard.gate,
      limiter: this.limiter,
    });
    this.#taker = new EffectTaker({
      settings,
      context,
      slots: this.#slots,
      pause: this.#pause,
      recipients: this.#recipients,
      retries: this.#retries,
      limiter: this.limiter,
      hand: this.#hand,
      sender: this.#sender,
      settler: this.#settler,
      record: this.#record,
      onFree: (isCalm) => {
        this.#settler.write();
        // A retry, or the next effect of the key, may be due soon.
        if (!isCalm) context.pace.stir();
        // The slot may stay leased, and then nothing else tells that its key is free.
        if (this.#taker.hasBacklog) this.#loop.expect();
      },
    });
  }

  /** Whether it has nothing to do until `wake` is called. */
  get idle(): boolean {
    return this.#loop.isIdle;
  }

  /** Whether it needs no poll now. */
  get searches(): boolean {
    return this.#loop.searches;
  }

  /** Whether a pause keeps it from sending anything now, even an effect that has not failed yet. */
  get isWaitingOutPause(): boolean {
    return this.#memory.isPausedByOperator || this.#pause.waitMs(performance.now(), true) > 0;
  }

  /** A scheduled call ends when nothing is due, so it must not put retries back. */
  start({ isScheduled } = { isScheduled: false }): void {
    this.#isScheduled = isScheduled;
    this.#loop.expect();
    this.#running = this.#open().then(() => this.#loop.run());
  }

  wake(): void {
    this.#loop.hint();
  }

  /** This process has stored an effect, which is only given if it is committed. Returns false if polls must find it. */
  offer(effect: NewEffect | undefined): boolean {
    if (this.#isScheduled || this.#pause.isOn || effect === undefined || effect.delayMs !== undefined)
      return false;
    this.#loop.committed(effect);
    return true;
  }

  /** Lets a probe go at once, to the destination and to each of its recipients. */
  skipPauses(tenant?: string): void {
    this.#pause.skip();
    this.#recipients.skipPauses(tenant);
    this.#reopen.wake();
    this.#loop.poke();
  }

  /** See `Relay.hurry`. */
  hurry(): void {
    this.limiter?.lift();
    this.skipPauses();
  }

  /** Also calls back the effects that it has put off until the end of these pauses. */
  async endPauses(tenant?: string): Promise<void> {
    this.skipPauses(tenant);
    await within(this.#settler.written(), 1_000);
    await recallPutOff(this.#context.store, this.name, tenant);
  }

  /** Without due effects it reads nothing, so its health would stay bad although someone has paused it. */
  lookForPause(): void {
    if (!this.idle || this.health().state === "open") return;
    void this.#memory.renew().then(() => this.#memory.isPausedByOperator && this.wake());
  }

  /** Forgets the text of the last error, which may quote an erased payload. */
  eraseError(): void {
    this.#record.eraseError();
  }

  /** Skips the pauses, and makes effects that failed due: up to 1,000 for each kind of failure. */
  async tryNow(): Promise<void> {
    await this.endPauses();
    for (const code of ["destination-failed", "destination-unclear"])
      await retryNow(this.#context.store, { destination: this.name, code });
    await this.#memory.lift();
  }

  /** Takes nothing more, and waits for running calls. After `graceMs` it ends them. */
  async stop(graceMs: number): Promise<void> {
    this.#stopping = true;
    this.#reopen.wake();
    this.#hand.close();
    this.#sender.close();
    this.limiter?.stop();
    this.#loop.stop();
    await this.#running;
    const abort = setTimeout(() => this.#sender.abort(), graceMs);
    await this.#taker.suspects;
    while (this.#sender.running > 0) await sleep(5);
    clearTimeout(abort);
    this.#slots.stop();
    await Promise.all([this.#settler.flushed(graceMs), this.#memory.close()]);
    const left = this.#recipients.leftBehind();
    if (left.length > 0) await within(callBackEffects(this.#context.store, left).catch(ignore), 1_000);
    await this.#settings.destination.close?.().catch(() => undefined);
  }

  health(): DestinationHealth {
    const isProbing = this.#pause.isOn && this.#hand.size > 0;
    const waitMs = Math.max(this.#pause.waitMs(performance.now(), false), isProbing ? firstPauseMs : 0);
    const health: DestinationHealth = {
      ...this.#record.health(),
      state: this.#pause.isOn || waitMs > 0 ? "paused" : this.#record.failing ? "failing" : "open",
      inHand: this.#hand.size,
      pausedForMs: waitMs > 0 ? waitMs : undefined,
      pausedRecipients: this.#recipients.paused(),
      ...(this.limiter?.reached && { rateLimited: this.limiter.reached }),
    };
    if (!this.#memory.isPausedByOperator) return health;
    // Nothing tries the destination now, so earlier failures would never end.
    return { ...health, state: "open", pausedForMs: undefined, pausedRecipients: 0, pausedByOperator: true };
  }

  #room(): Room {
    const now = performance.now();
    const pausedMs = Math.max(
      this.#pause.waitMs(now, true),
      this.limiter?.waitMs() ?? this.#taker.gatherUntil - now,
    );
    const unread = this.#unread;
    const isReading = unread !== undefined && (unread.error === undefined || unread === this.#reported);
    const plan = this.#taker.plan();
    const mayAdd = plan === undefined && !this.#pause.isOn && !this.#settings.batches;
    return {
      plan,
      hasNoneWaiting: mayAdd && !this.#sender.isWanted,
      closedMs: isReading
        ? firstPauseMs
        : Math.min(pausedMs, this.#pause.isOn ? recoveryLookMs : pausedLookMs),
      openSince: this.#slots.openSince,
      // The settler gives them back, together with the verdicts.
      hasFinishedSlots: false,
    };
  }

  #lookAgainAt(tookAt: number): number {
    if (this.#memory.isPausedByOperator) return tookAt + pausedLookMs;
    return Math.min(this.limiter?.tendAt ?? Infinity, tookAt + (this.#retries.againInMs ?? Infinity));
  }

  /** A line has ended, or a slot was given back. Otherwise the next poll finds what waits behind it. */
  #onFree(): void {
    const hasLines = (this.limiter?.tendAt ?? Infinity) < Infinity;
    if (this.#taker.hasBacklog || hasLines || this.#recipients.wantMore) this.#loop.expect();
  }

  /** Reads what other processes have learned about the destination. */
  async #recall(): Promise<void> {
    const wasWaiting = this.isWaitingOutPause || this.#hand.size > 0;
    this.#unread = await this.#memory.refresh();
    if (wasWaiting || !this.isWaitingOutPause || this.#memory.isPausedByOperator) return;
    const name = showValue(this.name);
    const seconds = (this.#pause.waitMs(performance.now(), true) / 1_000).toFixed(1);
    const text = `The relay backs off from ${name} for ${seconds} s, because of its answers to another relay or an earlier call.`;
    this.#context.log.repeated("warn", `${name} still paused`, text);
  }

  async #take(take: Take): Promise<Found> {
    // A read of the pauses that has failed counts as a take that has failed.
    if (this.#unread !== undefined) this.#context.watch.failed((this.#reported = this.#unread).error);
    if (this.#unread !== undefined || this.#memory.isPausedByOperator) return foundNothing;
    return this.#taker.take(take);
  }

  async #open(): Promise<void> {
    for (let tries = 0; !this.#stopping; tries++) {
      try {
        return await this.#settings.destination.open?.();
      } catch (error) {
        const forMs = delayAfter(openDelays, tries + 1, Math.random);
        if (tries === 0) this.#record.paused(forMs, error);
        await this.#reopen.wait(forMs);
      }
    }
  }
}
