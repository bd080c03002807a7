import { delayAfter, type Delays } from "../util/back-off.ts";
import { showValue } from "../message/show-value.ts";
import { publish } from "../observe/events.ts";
import type { Unread } from "../queue/breaker-memory.ts";
import { RetryGate } from "../queue/retry-gate.ts";
import { SlotLeases } from "../queue/slot-leases.ts";
import { TakePlanner, type TakePlan } from "../queue/take-planner.ts";
import { Wake } from "../util/wake.ts";
import { recallPutOff, retryNow } from "../store/queue/list-waiting.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import { within } from "../util/within.ts";
import { chooseKeys } from "./choose-keys.ts";
import type { DestinationHealth } from "./destination-health.ts";
import { sharedCalls, type DestinationSettings } from "./destination-settings.ts";
import { EffectsInHand, maxBytesInHand } from "./effects-in-hand.ts";
import { PauseMemory } from "./pause-memory.ts";
import { firstPauseMs, Pause } from "./pause.ts";
import { keepProbe, probeCandidates } from "./probe.ts";
import { RateLimiter } from "./rate-limiter.ts";
import { Recipients } from "./recipients.ts";
import type { RelayContext } from "./relay-context.ts";
import { Sender } from "./sender.ts";
import { Settler } from "./settler.ts";
import { TrackRecord } from "./track-record.ts";
import { warnOfUnencrypted } from "./unencrypted.ts";
import { givenUp } from "./verdict.ts";
import { tuned } from "../util/tuning.ts";

/** The pause after a take grows by this time with each effect taken, up to `gatherMs`. So only a steady stream waits noticeably. */
const gatherEachMs = 10;
const longestPauseMs = 60_000;
/** How often a worker that sends nothing asks whether someone has paused or resumed it, for its health. Effects wake it sooner. */
const pausedLookMs = 5_000;
/** How often a worker that waits out a pause asks whether another relay has reached the destination. */
const recoveryLookMs = 1_000;
const openDelays: Delays = { delayMs: firstPauseMs, factor: 2, maxDelayMs: longestPauseMs, jitter: 0 };

const probePlan: TakePlan = { maxMessages: probeCandidates, maxOfSlot: probeCandidates, oldestFirst: false };

/** What to take with one statement. */
interface Wanted {
  readonly plan: TakePlan;
  /** The tenants whose effects stay in the queue. */
  readonly passOver?: readonly string[];
  readonly isForProbe?: boolean;
}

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
  readonly #planner = new TakePlanner();
  /** Woken when slots of this relay are free again. */
  readonly #freed = new Wake();
  /** Woken when there may be effects to take. */
  readonly #work = new Wake();
  /** Woken when there may be room for more. */
  readonly #room = new Wake();
  #running: Promise<void> = Promise.resolve();
  #suspects: Promise<void> = Promise.resolve();
  /** The last failure to read the pauses. It stands while the next read is running. */
  #reported: Unread | undefined;
  #emptyTakes = 0;
  /** Whether the last take that found effects has probably left some in its slots. */
  #hasBacklog = false;
  #gatherUntil = 0;
  #idle = false;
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
    this.#recipients = new Recipients(settings, pauseAfter);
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
      onFree: () => this.#settler.write(),
      onError: watch.failed,
    });
    this.#settler = new Settler({
      context,
      destination: name,
      slots: this.#slots,
      onSettled: (count, hasFreedSlots) => {
        context.pace.stir();
        if (hasFreedSlots && this.#hasBacklog) this.#takeAgain();
        this.#hand.settled(count);
        this.#recipients.settled(this.#hand.size === 0);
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
      record: this.#record,
      settler: this.#settler,
      onRoom: () => this.#room.wake(),
    });
    this.limiter =
      settings.rate &&
      new RateLimiter({
        context,
        destination: name,
        rate: settings.rate,
        sharedCalls: settings.destination[sharedCalls],
        onIdle: () => this.#room.wake(),
      });
    this.#sender = new Sender({
      settings,
      hand: this.#hand,
      recipients: this.#recipients,
      gate: guard.gate,
      limiter: this.limiter,
    });
  }

  /** Whether it has nothing to do until `wake` is called. */
  get idle(): boolean {
    return this.#idle;
  }

  /** Whether a pause keeps it from sending anything now, even an effect that has not failed yet. */
  get isWaitingOutPause(): boolean {
    return this.#memory.isPausedByOperator || this.#pause.waitMs(performance.now(), true) > 0;
  }

  /** Whether effects wait only a moment, for the rate limit or for a busy recipient. */
  get hasTurnSoon(): boolean {
    return this.limiter?.hasTurnSoon === true || this.#recipients.hasTurnSoon;
  }

  /** A scheduled call ends when nothing is due, so it must not put retries back. */
  start({ isScheduled } = { isScheduled: false }): void {
    this.#isScheduled = isScheduled;
    this.#running = this.#run();
  }

  wake(): void {
    this.#work.wake();
  }

  /** Lets a probe go at once, to the destination and to each of its recipients. */
  skipPauses(tenant?: string): void {
    this.#pause.skip();
    this.#recipients.skipPauses(tenant);
    this.#room.wake();
  }

  /** Also calls back the effects that it has put off until the end of these pauses. */
  async endPauses(tenant?: string): Promise<void> {
    this.skipPauses(tenant);
    await within(this.#settler.written(), 1_000);
    await recallPutOff(this.#context.store, this.name, tenant);
  }

  /** Without due effects it reads nothing, so its health would stay bad although someone has paused it. */
  lookForPause(): void {
    if (!this.#idle || this.health().state === "open") return;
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
    this.#hand.close();
    this.limiter?.stop();
    this.#work.wake();
    this.#room.wake();
    await this.#running;
    const abort = setTimeout(() => this.#sender.abort(), graceMs);
    await this.#suspects;
    while (this.#sender.running > 0) await this.#room.wait(20);
    clearTimeout(abort);
    this.#slots.stop();
    await Promise.all([this.#settler.flushed(graceMs), this.#memory.close()]);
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

  async #run(): Promise<void> {
    await this.#open();
    while (!this.#stopping) {
      const unread = await this.#recall();
      if (this.#stopping) return;
      const now = performance.now();
      const pausedMs = Math.max(
        this.#pause.waitMs(now, true),
        this.limiter?.waitMs() ?? this.#gatherUntil - now,
      );
      const plan = this.#plan();
      if (unread !== undefined) await this.#waitForPauses(unread);
      else if (this.#memory.isPausedByOperator) await this.#waitForWork(pausedLookMs);
      else if (pausedMs > 0)
        await this.#room.wait(Math.min(pausedMs, this.#pause.isOn ? recoveryLookMs : pausedLookMs));
      else if (plan === undefined) await this.#room.wait(firstPauseMs);
      else if (!(await this.#take(plan))) await this.#waitForWork(this.#takeAgainInMs());
    }
  }

  /** `undefined`: there is no room now. */
  #plan(): TakePlan | undefined {
    if (this.#pause.isOn) return this.#hand.size === 0 ? probePlan : undefined;
    const plan = this.#planner.plan(this.#hand.describe(this.#sender.running));
    const maxMessages = Math.min(plan?.maxMessages ?? 0, this.limiter?.mostToTake ?? Infinity);
    return plan === undefined || maxMessages === 0 ? undefined : { ...plan, maxMessages };
  }

  /** Reads what other processes have learned about the destination. */
  async #recall(): Promise<Unread | undefined> {
    const wasWaiting = this.isWaitingOutPause || this.#hand.size > 0;
    const unread = await this.#memory.refresh();
    if (wasWaiting || !this.isWaitingOutPause || this.#memory.isPausedByOperator) return unread;
    const name = showValue(this.name);
    const seconds = (this.#pause.waitMs(performance.now(), true) / 1_000).toFixed(1);
    const text = `The relay backs off from ${name} for ${seconds} s, because of its answers to another relay or an earlier call.`;
    this.#context.log.repeated("warn", `${name} still paused`, text);
    return unread;
  }

  /** Nothing is sent before the stored pauses are known. A read that failed counts as a take that failed. */
  async #waitForPauses(unread: Unread): Promise<void> {
    if (unread.error === undefined || unread === this.#reported)
      return void (await this.#room.wait(firstPauseMs));
    this.#reported = unread;
    this.#context.watch.failed(unread.error);
    await this.#waitForWork();
  }

  async #open(): Promise<void> {
    for (let tries = 0; !this.#stopping; tries++) {
      try {
        return await this.#settings.destination.open?.();
      } catch (error) {
        const forMs = delayAfter(openDelays, tries + 1, Math.random);
        if (tries === 0) this.#record.paused(forMs, error);
        await this.#room.wait(forMs);
      }
    }
  }

  /** Resolves with true if there may be more to take. */
  async #take(plan: TakePlan): Promise<boolean> {
    const most = plan.maxMessages;
    const isForProbe = this.#pause.isOn;
    const beganAt = performance.now();
    try {
      await this.#retries.recall();
      const inTheWay = await this.limiter?.tendLines(this.#hand.size > 0 || !this.#slots.isEmpty);
      // A large backlog needs many turns until it is in its line. Other tenants do not wait for that.
      const passOver = !isForProbe && inTheWay?.length ? inTheWay : undefined;
      const first = passOver === undefined ? 0 : (await this.#takeAndSend({ plan, passOver })).count;
      if (first === most) return true;
      const rest = { ...plan, maxMessages: most - first };
      const { count, more } = await this.#takeAndSend({ plan: rest, isForProbe });
      this.#planner.took(plan, { count, ms: performance.now() - beganAt });
      // With a full hand or a full slot, there is a backlog.
      if (count < Math.min(most, plan.maxOfSlot) && !more && !isForProbe)
        this.#gatherUntil =
          performance.now() + Math.min(this.#context.limits.gatherMs, (count - 1) * gatherEachMs);
      return first + count > 0 || more;
    } catch (error) {
      this.#context.watch.failed(error);
      return false;
    }
  }

  async #takeAndSend({ plan, passOver, isForProbe }: Wanted): Promise<{ count: number; more: boolean }> {
    const { messages, more } = await this.#slots.take({
      ...plan,
      maxBytes: maxBytesInHand,
      passOver,
      // Slots are given back together with the verdicts. Before that, their effects would be taken again.
      done: [],
    });
    this.#context.watch.works();
    if (messages.length > 0) {
      this.#emptyTakes = 0;
      this.#hasBacklog = messages.length >= Math.min(plan.maxMessages, plan.maxOfSlot);
      this.#context.pace.stir();
      this.#hand.took(messages);
      warnOfUnencrypted(this.#context, this.name, messages);
      publish("relay-taken", { destination: this.name, size: messages.length });
      this.#send(await this.#withKeys(isForProbe ? keepProbe(messages, this.#pause, this.#hand) : messages));
    }
    return { count: messages.length, more };
  }

  /** Resolves with the effects to send now, and their keys. If the database fails, this gives the effects back and rejects. */
  async #withKeys(effects: readonly TakenMessage[]): Promise<readonly TakenMessage[]> {
    try {
      const turnedAway = await this.#retries.turnAway(effects);
      const admitted = turnedAway.size === 0 ? effects : effects.filter((taken) => !turnedAway.has(taken));
      const keyed = await chooseKeys(this.#context.store, this.#settings, admitted);
      // They are the last of their keys, so the earlier ones may still be sent.
      for (const taken of turnedAway) this.#hand.leaveLast(taken);
      for (const taken of keyed) if (taken.sharesId) this.#record.sharesId(taken);
      return keyed;
    } catch (error) {
      for (const taken of effects) this.#leaveForLater(taken);
      throw error;
    }
  }

  #send(effects: readonly TakenMessage[]): void {
    const { guard } = this.#context;
    // A lease also runs out if the database is away for long. Then nobody died, and nothing needs care.
    const suspects = guard.othersDied ? effects.filter(({ suspect }) => suspect) : [];
    if (suspects.length === 0) return this.#sender.add(effects);
    // Later effects of a slot may have the same keys.
    const slots = new Set(suspects.map(({ lease }) => lease.slot));
    this.#sender.add(effects.filter(({ lease }) => !slots.has(lease.slot)));
    const careful = effects.filter(({ lease }) => slots.has(lease.slot));
    this.#suspects = this.#suspects.then(() => this.#sendAlone(careful));
  }

  /** Sends effects one by one, while this relay begins nothing else, unless a call is slow. */
  async #sendAlone(effects: readonly TakenMessage[]): Promise<void> {
    const { guard, watch } = this.#context;
    for (const taken of effects) {
      if (!this.#hand.maySend(taken)) {
        this.#hand.leave(taken);
        continue;
      }
      try {
        await guard.run([taken], {
          run: async () => ((await this.#sender.sendAlone(taken)) ? [taken] : []),
          crashed: (_, error) => {
            const verdict = givenUp(taken, { code: "crashed", error: error.message }, this.#settings);
            this.#hand.conclude(taken, verdict);
            return this.#settler.written();
          },
          busy: () => this.#leaveForLater(taken),
        });
      } catch (error) {
        watch.failed(error);
        this.#leaveForLater(taken);
      }
    }
  }

  #leaveForLater(taken: TakenMessage): void {
    const slot = this.#slots.of(taken.lease);
    if (slot !== undefined) slot.hindered = true;
    this.#hand.leave(taken);
  }

  #takeAgainInMs(): number | undefined {
    const ms = Math.min(this.limiter?.tendInMs ?? Infinity, this.#retries.againInMs ?? Infinity);
    return ms === Infinity ? undefined : ms;
  }

  #takeAgain(): void {
    this.#freed.wake();
    this.#work.wake();
  }

  async #waitForWork(mostMs = this.limiter?.tendInMs): Promise<void> {
    // What waits may be in other hands. Asking for it at every turn would only cost time.
    if (this.#emptyTakes > 0 && !this.#stopping) await this.#freed.wait(Math.min(this.#emptyTakes * 5, 100));
    this.#emptyTakes++;
    this.#idle = true;
    await this.#work.wait(mostMs);
    this.#idle = false;
  }
}
