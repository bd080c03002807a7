import { InboxError } from "../../errors.ts";
import type { Delivery, Intake, Settlement } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { Received } from "../../message/message.ts";
import { within } from "../../util/within.ts";
import { DelayedEntries } from "../delayed-entries.ts";
import { DeliveryQueue } from "../delivery-queue.ts";
import type { ItemReader } from "../../message/formats/read-items.ts";
import type { AckTracker, UnackedMessage } from "./ack-tracker.ts";
import type { RabbitmqConnection } from "./connection.ts";
import {
  deadSince,
  hasStreamOffset,
  rawDelivery,
  timesReturned,
  wasDeliveredBefore,
  type AmqpMessage,
} from "./incoming-message.ts";
import { Placeholder, quorumNeedsPlaceholder } from "./placeholder.ts";
import { windowFor, type PrefetchWindow } from "./prefetch-window.ts";
import {
  defaultAcknowledgementTimeoutMs,
  isFarFromLimit,
  timeoutWarning,
  type QueueFacts,
} from "./queue-facts.ts";
import { QueueProbe } from "./queue-probe.ts";
import type { RabbitmqSettings } from "./rabbitmq-options.ts";
import { QueueSubscription } from "./subscription.ts";

/** One inbox message of a broker's message. */
interface Part {
  readonly tracker: AckTracker;
  readonly message: UnackedMessage;
  readonly received: Received;
  readonly brokerTime: number | undefined;
  /** Whether it goes back to the queue when its delay is over: the broker would not wait until its retry is due. */
  readonly giveBack?: boolean;
}

export interface SessionParts {
  readonly settings: RabbitmqSettings;
  readonly connection: RabbitmqConnection;
  readonly facts: QueueFacts;
  readonly items: ItemReader;
  readonly intake: Intake;
}

// Acknowledge well before the broker's timeout.
const ackTimeoutShare = 0.8;
// How often to send acknowledgements that wait for earlier messages.
const flushEveryMs = 50;
// How often a placeholder exchanges its message, at least.
const exchangeEveryMs = 10_000;

/** Takes messages from one queue, from the first connection until the source is closed. */
export class RabbitmqSession {
  readonly #parts: SessionParts;
  readonly #ackTimeoutMs: number;
  readonly #window: PrefetchWindow;
  readonly #connection: RabbitmqConnection;
  readonly #probe: QueueProbe;
  #subscription: QueueSubscription;
  readonly #queue: DeliveryQueue;
  readonly #delayed = new DelayedEntries<Part>((part) => this.#delayIsOver(part));
  readonly #inHand = new Map<Delivery, Part>();
  /**
   * Whether a stop keeps the consumer and its messages until the channel closes. A quorum queue would keep the order in which single
   * messages return. And a cancel would make a standby consumer active at once, which would overtake the messages here.
   */
  readonly #returnsInOneStep: boolean;
  /** During a pause, the channel closes once the inbox has settled all it has. That returns the rest in one step. */
  #isPaused = false;
  /** Resolves when the pause has returned all messages. */
  #left: Promise<void> | undefined;
  /** Set while the subscription only keeps the queue from being deleted. */
  #placeholder: Placeholder | undefined;
  #earlierLostChannels = 0;
  #askedForStream = false;
  #flushTimer: NodeJS.Timeout | undefined;
  #lateSettlements = 0;
  #stopped: Promise<void> | undefined;

  constructor(parts: SessionParts) {
    const { settings, facts, intake } = parts;
    this.#parts = parts;
    this.#ackTimeoutMs = facts.acknowledgementTimeoutMs ?? defaultAcknowledgementTimeoutMs;
    this.#returnsInOneStep =
      facts.type !== "classic" || (facts.singleActiveConsumer ?? settings.prefetch !== undefined);
    this.#window = windowFor(settings, facts, intake);
    this.#connection = parts.connection;
    this.#probe = new QueueProbe(this.#connection, settings.queue, facts);
    this.#subscription = this.#newSubscription();
    this.#queue = new DeliveryQueue(intake);
  }

  async start(): Promise<void> {
    const { settings, facts, intake } = this.#parts;
    try {
      this.#isPaused = intake.room?.() === 0;
      if (this.#isPaused) await this.#connection.countReady(settings.queue);
      else await this.#subscription.subscribe();
    } catch (error) {
      throw cannotTake(settings.queue, error);
    }
    const warning = timeoutWarning(facts, intake.facts.handlerTimeoutMs);
    if (warning !== undefined) intake.warn(warning);
  }

  settle(settlements: readonly (readonly [Delivery, Settlement])[]): void {
    const trackers = new Set<AckTracker>();
    for (const [delivery, settlement] of settlements) {
      const part = this.#inHand.get(delivery);
      if (part === undefined) continue;
      this.#inHand.delete(delivery);
      trackers.add(part.tracker);
      if (settlement.kind !== "ack" && this.#keepsUntilClosed()) continue;
      const canWait = this.#stopped === undefined && part.tracker.alive;
      if (settlement.kind === "retry" && canWait) this.#delay(part, settlement.afterMs);
      else part.tracker.settle(part.message, settlement.kind !== "ack");
    }
    for (const tracker of trackers) this.#flush(tracker);
    this.#leaveIfPaused();
  }

  pause(): void {
    this.#isPaused = true;
    this.#delayed.remove();
    for (const delivery of this.#queue.remove()) this.#inHand.delete(delivery);
    this.#leaveIfPaused();
  }

  async resume(): Promise<void> {
    await this.#leave();
    if (this.#stopped !== undefined) return;
    const placeholder = this.#placeholder;
    this.#isPaused = false;
    this.#left = this.#placeholder = undefined;
    if (placeholder === undefined) return this.#replaceSubscription().resume();
    this.#subscription.resize();
    const held = placeholder.end();
    if (held !== undefined) this.#receive(held.tracker, held.message);
  }

  /** Hands nothing more over. Messages that the inbox has not taken go back to the queue, at the latest in `close`. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#withdraw());
  }

  async close(): Promise<void> {
    await this.stop();
    await within(this.#left ?? Promise.resolve(), this.#parts.settings.goodbyeMs);
    this.#placeholder?.end();
    await this.#subscription.close();
    await within(this.#connection.close(), this.#parts.settings.goodbyeMs);
  }

  async lag(): Promise<number | undefined> {
    const { tracker } = this.#subscription;
    if ((tracker === undefined && !this.#isPaused) || this.#stopped !== undefined) return undefined;
    const ready = await this.#connection.countReady(this.#parts.settings.queue).catch(() => undefined);
    return ready === undefined ? undefined : ready + (tracker?.count ?? 0) + (this.#placeholder?.count ?? 0);
  }

  progress() {
    const { tracker, lostChannels } = this.#subscription;
    return {
      unsettled: tracker?.count ?? 0,
      unsettledBytes: tracker?.bytes ?? 0,
      held: this.#delayed.count,
      prefetch: this.#window.size,
      lateSettlements: this.#lateSettlements,
      lostChannels: this.#earlierLostChannels + lostChannels,
    };
  }

  #newSubscription(): QueueSubscription {
    const { settings, facts, intake } = this.#parts;
    const subscription: QueueSubscription = new QueueSubscription(settings, this.#connection, {
      prefetch: () => (this.#placeholder === undefined ? this.#window.size : 0),
      isQuorum: () => this.#probe.isQuorum(),
      // With a fixed prefetch, all that was returned has arrived.
      takesReturnedAfter: (message) =>
        !this.#window.isFixed && message.redelivered && isFarFromLimit(facts, timesReturned(message)),
      message: (tracker, message) => {
        if (this.#placeholder === undefined) this.#receive(tracker, message);
        else if (subscription === this.#subscription) this.#placeholder.hold({ tracker, message });
      },
      done: ({ arrivedAt, delayed }) => this.#window.done(delayed ? 0 : settings.now() - arrivedAt),
      lost: (tracker) => this.#forget(tracker),
      warn: (text, cause) => intake.warn(text, cause),
      failed: (error) => intake.end(error),
    });
    return subscription;
  }

  #replaceSubscription(): QueueSubscription {
    this.#earlierLostChannels += this.#subscription.lostChannels;
    return (this.#subscription = this.#newSubscription());
  }

  #leaveIfPaused(): void {
    if (this.#isPaused && this.#inHand.size === 0 && this.#stopped === undefined) void this.#leave();
  }

  #leave(): Promise<void> {
    return (this.#left ??= this.#returnAll());
  }

  /** Sends the last acknowledgements and closes the channel. A placeholder takes the consumer's place. */
  async #returnAll(): Promise<void> {
    const leaving = this.#subscription;
    await leaving.stop();
    if (leaving.tracker !== undefined) this.#flush(leaving.tracker);
    if (await this.#probe.isQuorum()) {
      await leaving.close();
      const { version } = this.#connection;
      if (await quorumNeedsPlaceholder(this.#probe, version, this.#parts.intake.warn))
        await this.#holdPlace();
    } else {
      // In this order, because the broker deletes an auto-delete queue as soon as it has no consumer.
      await this.#holdPlace();
      await leaving.close();
      this.#placeholder?.keepFirst(Math.min(exchangeEveryMs, this.#ackTimeoutMs / 3));
    }
  }

  async #holdPlace(): Promise<void> {
    if (this.#stopped !== undefined) return;
    this.#placeholder = new Placeholder();
    const subscription = this.#replaceSubscription();
    await subscription.subscribe().catch(() => subscription.resume());
  }

  #receive(tracker: AckTracker, message: AmqpMessage): void {
    const { settings, items, intake } = this.#parts;
    if (this.#keepsUntilClosed()) return;
    if (!this.#askedForStream && hasStreamOffset(message)) void this.#refuseIfStream();
    const received = items.read(rawDelivery(message, settings, intake.warn));
    const unacked = tracker.add(message, Math.max(1, received.length));
    this.#window.arrived(unacked.bytes);
    if (received.length === 0) {
      tracker.settle(unacked, false);
      this.#flush(tracker);
    }
    const redelivered = wasDeliveredBefore(message);
    const brokerTime = deadSince(message);
    for (const one of received)
      this.#handOver({ tracker, message: unacked, received: one, brokerTime }, redelivered);
    this.#adaptPrefetch();
  }

  #keepsUntilClosed(): boolean {
    return this.#isPaused || (this.#returnsInOneStep && this.#stopped !== undefined);
  }

  async #refuseIfStream(): Promise<void> {
    const { settings, intake } = this.#parts;
    this.#askedForStream = true;
    if (await this.#probe.isStream()) intake.end(streamRefused(settings.queue));
  }

  #handOver(part: Part, redelivered: boolean): void {
    const delivery: Delivery = { received: part.received, redelivered, brokerTime: part.brokerTime };
    this.#inHand.set(delivery, part);
    this.#queue.add(delivery);
  }

  /** Keeps a message here until its retry is due: RabbitMQ has no delayed redelivery. */
  #delay(part: Part, afterMs: number): void {
    const { settings, intake } = this.#parts;
    const untilMs = part.message.arrivedAt + this.#ackTimeoutMs * ackTimeoutShare;
    const leftMs = Math.max(0, untilMs - settings.now());
    const giveBack = afterMs > leftMs;
    if (giveBack) intake.warn(earlyRetryText(this.#ackTimeoutMs));
    part.message.delayed = true;
    this.#delayed.add({ ...part, giveBack }, Math.min(afterMs, leftMs));
  }

  #delayIsOver(part: Part): void {
    if (part.giveBack === true) this.#giveBack(part);
    else this.#handOver(part, true);
  }

  #giveBack({ tracker, message }: Part): void {
    if (this.#keepsUntilClosed()) return;
    tracker.settle(message, true);
    this.#flush(tracker);
  }

  /** Sends acknowledgements, and looks again soon if some of them wait for earlier messages. */
  #flush(tracker: AckTracker): void {
    this.#lateSettlements += tracker.flush(this.#stopped !== undefined || this.#isPaused);
    if (tracker.unsent > 0) {
      this.#flushTimer ??= setTimeout(() => {
        this.#flushTimer = undefined;
        this.#flush(tracker);
      }, flushEveryMs);
    }
    this.#adaptPrefetch();
  }

  #adaptPrefetch(): void {
    const { tracker } = this.#subscription;
    if (tracker === undefined || this.#stopped !== undefined || this.#isPaused) return;
    if (this.#window.adapt(tracker.count, tracker.bytes, this.#parts.intake.room?.()))
      this.#subscription.resize();
  }

  /** The channel is gone. Messages that the inbox has not taken come again; those in its hand are settled late. */
  #forget(tracker: AckTracker): void {
    clearTimeout(this.#flushTimer);
    this.#flushTimer = undefined;
    this.#lateSettlements += tracker.flush(true);
    this.#askedForStream = false;
    this.#delayed.remove((part) => part.tracker === tracker);
    const isLost = (delivery: Delivery): boolean => this.#inHand.get(delivery)?.tracker === tracker;
    for (const delivery of this.#queue.remove(isLost)) this.#inHand.delete(delivery);
  }

  async #withdraw(): Promise<void> {
    this.#queue.stop();
    await this.#subscription.stop();
    if (!this.#keepsUntilClosed()) await this.#subscription.cancel();
    const release = { kind: "release" } as const;
    this.settle(this.#queue.remove().map((delivery) => [delivery, release]));
    for (const part of this.#delayed.remove()) this.#giveBack(part);
    // Sends what waits for earlier messages.
    if (this.#subscription.tracker !== undefined) this.#flush(this.#subscription.tracker);
  }
}

export const cannotTake = (queue: string, cause: unknown): InboxError =>
  new InboxError("source-failed", `Cannot take messages from the queue ${queue}: ${errorToLog(cause)}`, {
    cause,
  });

export const streamRefused = (queue: string): InboxError =>
  new InboxError(
    "source-failed",
    `${queue} is a stream. Streams ignore acknowledgements, so the inbox cannot take messages from one.`,
  );

const earlyRetryText = (ackTimeoutMs: number): string =>
  `A retry is due later than the broker waits for an acknowledgement (${ackTimeoutMs} ms). The message goes back to the queue ` +
  "and comes again earlier. In store-first mode, retries wait in the database instead.";
