import { setTimeout as sleep } from "node:timers/promises";
import { ignore, InboxError } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { within } from "../../util/within.ts";
import { pauseAfterFailure } from "../pause-after-failure.ts";
import { AckTracker, type UnackedMessage } from "./ack-tracker.ts";
import type { AmqplibChannel } from "./amqplib.ts";
import type { OpenChannel, RabbitmqConnection } from "./connection.ts";
import type { AmqpMessage } from "./incoming-message.ts";
import { QueueConsumer } from "./queue-consumer.ts";
import type { RabbitmqSettings } from "./rabbitmq-options.ts";

export interface SubscriptionEvents {
  /** The prefetch to ask for. See `QueueConsumer` for 0. */
  prefetch(): number;
  isQuorum(): Promise<boolean>;
  /** Whether to take the messages behind this one before the channel closes, if they were returned before too. */
  takesReturnedAfter(message: AmqpMessage): boolean;
  message(tracker: AckTracker, message: AmqpMessage): void;
  /** A message was acknowledged or returned. */
  done(message: UnackedMessage): void;
  /** The channel of this tracker is gone. The broker delivers its unacknowledged messages again. */
  lost(tracker: AckTracker): void;
  warn(text: string, cause?: unknown): void;
  /** The queue was deleted and did not come back. */
  failed(error: Error): void;
}

/** A channel, and its newest consumer. */
interface Subscribed {
  readonly open: OpenChannel<AmqplibChannel>;
  readonly tracker: AckTracker;
  readonly since: number;
  consumer: QueueConsumer;
}

// A channel that is lost sooner counts as a failed attempt to subscribe.
const stableAfterMs = 5_000;
// A queue that sends no message for so long is taken to be empty.
const quietMs = 250;
// Enough for the largest prefetch. A quorum queue sorts no more than 32 consumers by their tags.
const returned = { perRound: 256, rounds: 20 };

/**
 * Consumes one queue, and subscribes again on a new channel after every loss.
 *
 * When a channel closes, a classic queue puts each unacknowledged message back in its place. A quorum queue appends them to its list of
 * returned messages, consumer by consumer. So the consumers of a quorum queue never overlap.
 */
export class QueueSubscription {
  readonly #settings: RabbitmqSettings;
  readonly #connection: RabbitmqConnection;
  readonly #events: SubscriptionEvents;
  readonly #stopping = new AbortController();
  #subscribed: Subscribed | undefined;
  /** The current attempt to subscribe again or to change the prefetch. */
  #work: Promise<void> = Promise.resolve();
  #resizing = false;
  #lastMessage: AmqpMessage | undefined;
  #consumers = 0;
  #lostChannels = 0;
  #failures = 0;
  #stopped: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  constructor(settings: RabbitmqSettings, connection: RabbitmqConnection, events: SubscriptionEvents) {
    this.#settings = settings;
    this.#connection = connection;
    this.#events = events;
  }

  /** The tracker of the current channel, if there is one. */
  get tracker(): AckTracker | undefined {
    return this.#subscribed?.tracker;
  }

  get lostChannels(): number {
    return this.#lostChannels;
  }

  /** Subscribes after a pause, and tries until that works. */
  resume(): void {
    this.#work = this.#subscribeAgain();
  }

  /** Asks the broker for the current prefetch. */
  resize(): void {
    const subscribed = this.#subscribed;
    if (this.#resizing || subscribed === undefined || this.#stopping.signal.aborted) return;
    if (subscribed.consumer.prefetch === this.#events.prefetch()) return;
    this.#resizing = true;
    this.#work = this.#replaceConsumer(subscribed)
      .catch((error: unknown) => this.#lose(subscribed.tracker, error))
      .finally(() => {
        this.#resizing = false;
        this.resize();
      });
  }

  /** Subscribes no more. The current consumer stays. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return (this.#stopped ??= within(this.#work, this.#settings.goodbyeMs).then(ignore, ignore));
  }

  /** Call it after `stop`. Nothing arrives after this resolves, but messages can still be acknowledged. */
  async cancel(): Promise<void> {
    const subscribed = this.#subscribed;
    if (subscribed === undefined) return;
    try {
      await subscribed.consumer.cancel();
    } catch (error) {
      // A broker that does not answer would not read acknowledgements either.
      this.#lose(subscribed.tracker, error);
    }
  }

  /** Waits until the broker has processed all acknowledgements, and closes the channel. */
  close(): Promise<void> {
    return (this.#closed ??= this.stop().then(async () => {
      const subscribed = this.#subscribed;
      if (subscribed === undefined) return;
      await within(this.#takeReturned(subscribed), this.#settings.goodbyeMs).catch(ignore);
      await this.#closeChannel(subscribed.open);
      subscribed.tracker.lose();
    }));
  }

  /** Tries once to subscribe. Rejects if that fails. */
  async subscribe(): Promise<void> {
    const { now } = this.#settings;
    // The channel can be lost before this function knows it.
    // eslint-disable-next-line prefer-const -- the callbacks need it before it has its value.
    let tracker: AckTracker | undefined;
    const open = await this.#connection.open(
      (connection) => connection.createChannel(),
      (reason) => this.#lose(tracker, reason),
    );
    const consumer = this.#newConsumer(open, this.#events.prefetch());
    tracker = new AckTracker(open.channel, now, (message) => {
      subscribed.consumer.done(message.tag);
      this.#events.done(message);
    });
    const subscribed: Subscribed = { open, tracker, since: now(), consumer };
    try {
      await consumer.start((message) => this.#receive(tracker, message));
      if (!tracker.alive) throw new InboxError("source-failed", "The channel was lost while subscribing.");
      if (this.#stopping.signal.aborted) throw new InboxError("interrupted", "Stopped while subscribing.");
      this.#subscribed = subscribed;
      this.resize();
    } catch (error) {
      tracker.lose();
      this.#events.lost(tracker);
      await this.#closeChannel(open);
      throw error;
    }
  }

  #newConsumer(open: OpenChannel<AmqplibChannel>, prefetch: number): QueueConsumer {
    return new QueueConsumer(this.#settings, open, { prefetch, number: ++this.#consumers });
  }

  #receive(tracker: AckTracker, message: AmqpMessage): void {
    if (!tracker.alive) return;
    this.#lastMessage = message;
    try {
      this.#events.message(tracker, message);
    } catch (error) {
      this.#lose(tracker, error);
    }
  }

  #lose(tracker: AckTracker | undefined, reason: unknown): void {
    tracker?.lose();
    const subscribed = this.#subscribed;
    // While it is still subscribing, `subscribe` reports the loss.
    if (subscribed === undefined || subscribed.tracker !== tracker) return;
    this.#subscribed = undefined;
    this.#events.lost(tracker);
    void this.#closeChannel(subscribed.open);
    if (this.#stopping.signal.aborted) return;
    this.#lostChannels++;
    this.#events.warn(lossText(errorToLog(reason), this.#lostChannels), reason);
    const wasStable = this.#settings.now() - subscribed.since >= stableAfterMs;
    this.#failures = wasStable ? 1 : this.#failures + 1;
    this.#work = this.#subscribeAgain();
  }

  async #subscribeAgain(): Promise<void> {
    const { now, missingQueueMs } = this.#settings;
    const { signal } = this.#stopping;
    let missingSince: number | undefined;
    for (;;) {
      await pauseAfterFailure(this.#failures++, signal);
      if (signal.aborted) return;
      try {
        return await this.subscribe();
      } catch (error) {
        if (signal.aborted) return;
        const text = errorToLog(error);
        // The broker also says NOT_FOUND, with other words, while the queue's node is down.
        missingSince = /NOT[_-]FOUND.*no queue/.test(text) ? (missingSince ?? now()) : undefined;
        if (missingSince !== undefined && now() - missingSince >= missingQueueMs) {
          const message = `The queue was deleted and did not come back within ${missingQueueMs} ms: ${text}`;
          return this.#events.failed(new InboxError("source-failed", message, { cause: error }));
        }
        this.#events.warn(`Cannot subscribe to the queue again: ${text}. Retrying.`, error);
      }
    }
  }

  /** RabbitMQ applies a prefetch to new consumers only, so a second consumer takes over on the same channel. */
  async #replaceConsumer(subscribed: Subscribed): Promise<void> {
    const { open, tracker, consumer: old } = subscribed;
    const isQuorum = await this.#events.isQuorum();
    if (isQuorum) await tracker.withoutAcks(() => this.#cancelInOrder(old));
    subscribed.consumer = this.#newConsumer(open, this.#events.prefetch());
    await subscribed.consumer.start((message) => this.#receive(tracker, message));
    // A classic queue may be auto-delete, and must never be without a consumer.
    if (!isQuorum) await old.cancel();
  }

  /** A quorum queue takes back the messages that are on their way to a cancelled consumer, and the next consumer would overtake them. */
  async #cancelInOrder(consumer: QueueConsumer): Promise<void> {
    // Not for longer: a steady flow of large messages would fill the memory.
    await within(consumer.fill(quietMs), quietMs);
    const { isFull } = consumer;
    await consumer.cancel();
    if (!isFull) await sleep(quietMs);
  }

  /**
   * Takes the rest of a quorum queue's returned messages, so that they go back behind those of this channel. Say the last process
   * returned 1 to 500, and this one has taken 1 to 32. If it returned only these, 33 to 500 would come first.
   */
  async #takeReturned({ open, consumer }: Subscribed): Promise<void> {
    const isMoreLeft = (): boolean =>
      this.#lastMessage !== undefined && this.#events.takesReturnedAfter(this.#lastMessage);
    if (!isMoreLeft() || !(await this.#events.isQuorum())) return;
    // A consumer that does not fill up has met the end of the queue.
    for (let round = 0; round < returned.rounds && (await consumer.fill(quietMs)) && isMoreLeft(); round++) {
      consumer = this.#newConsumer(open, returned.perRound);
      await consumer.start((message) => (this.#lastMessage = message));
    }
  }

  async #closeChannel({ close }: OpenChannel<AmqplibChannel>): Promise<void> {
    await within(close(), this.#settings.goodbyeMs).catch(ignore);
  }
}

function lossText(reason: string, lostChannels: number): string {
  const isTimeout = /acknowledgement on channel \S+ timed out/.test(reason);
  const advice = isTimeout
    ? " Messages were unacknowledged for longer than the broker's consumer_timeout. Run the inbox in store-first mode, lower the prefetch, or raise that timeout."
    : "";
  return `The channel was lost (${lostChannels} so far): ${reason}.${advice} The broker delivers its unacknowledged messages again.`;
}
