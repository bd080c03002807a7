import { ignore, InboxError } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { answerWithin, within } from "../../util/within.ts";
import { pauseAfterFailure } from "../pause-after-failure.ts";
import { AckTracker, type UnackedMessage } from "./ack-tracker.ts";
import type { AmqplibChannel } from "./amqplib.ts";
import type { OpenChannel, RabbitmqConnection } from "./connection.ts";
import { amqpMessage, type AmqpMessage } from "./incoming-message.ts";
import type { RabbitmqSettings } from "./rabbitmq-options.ts";
import { tuned } from "../../util/tuning.ts";

export interface SubscriptionEvents {
  /** The prefetch to ask for. */
  prefetch(): number;
  message(tracker: AckTracker, message: AmqpMessage): void;
  /** A message was acknowledged or returned. */
  done(message: UnackedMessage): void;
  /** The channel of this tracker is gone. The broker delivers its unacknowledged messages again. */
  lost(tracker: AckTracker): void;
  warn(text: string): void;
  /** The queue was deleted and did not come back. */
  failed(error: Error): void;
}

/** A channel with a consumer. */
interface Consumer {
  readonly open: OpenChannel<AmqplibChannel>;
  readonly tracker: AckTracker;
  readonly since: number;
  tag: string;
}

// A channel that is lost sooner counts as a failed attempt to subscribe.
const stableAfterMs = 5_000;

/** Consumes one queue, and subscribes again on a new channel after every loss. */
export class QueueSubscription {
  readonly #settings: RabbitmqSettings;
  readonly #connection: RabbitmqConnection;
  readonly #events: SubscriptionEvents;
  readonly #stopping = new AbortController();
  #consumer: Consumer | undefined;
  /** The current attempt to subscribe again or to change the prefetch. */
  #work: Promise<void> = Promise.resolve();
  #resizing = false;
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
    return this.#consumer?.tracker;
  }

  get lostChannels(): number {
    return this.#lostChannels;
  }

  /** Subscribes for the first time. Rejects if that fails. */
  start(): Promise<void> {
    return this.#subscribe();
  }

  /** Subscribes after a pause, and tries until that works. */
  resume(): void {
    this.#work = this.#subscribeAgain();
  }

  /** Asks the broker for the current prefetch. */
  resize(): void {
    const consumer = this.#consumer;
    if (this.#resizing || consumer === undefined || this.#stopping.signal.aborted) return;
    this.#resizing = true;
    this.#work = this.#replaceConsumer(consumer)
      .catch((error: unknown) => this.#lose(consumer.tracker, error))
      .finally(() => (this.#resizing = false));
  }

  /** Subscribes no more. The current consumer stays. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return (this.#stopped ??= within(this.#work, this.#settings.goodbyeMs).then(ignore, ignore));
  }

  /** Call it after `stop`. Nothing arrives after this resolves, but messages can still be acknowledged. */
  async cancel(): Promise<void> {
    const consumer = this.#consumer;
    if (consumer === undefined) return;
    try {
      const cancelling = consumer.open.channel.cancel(consumer.tag);
      await answerWithin(cancelling, this.#settings.answerTimeoutMs, "cancelling the consumer");
    } catch (error) {
      // A broker that does not answer would not read acknowledgements either.
      this.#lose(consumer.tracker, error);
    }
  }

  /** Waits until the broker has processed all acknowledgements, and closes the channel. */
  close(): Promise<void> {
    return (this.#closed ??= this.stop().then(async () => {
      if (this.#consumer === undefined) return;
      await this.#closeChannel(this.#consumer.open);
      this.#consumer?.tracker.lose();
    }));
  }

  async #subscribe(): Promise<void> {
    const { now } = this.#settings;
    // The channel can be lost before this function knows it.
    // eslint-disable-next-line prefer-const -- the callbacks need it before it has its value.
    let tracker: AckTracker | undefined;
    const open = await this.#connection.open(
      (connection) => connection.createChannel(),
      (reason) => this.#lose(tracker, reason),
    );
    tracker = new AckTracker(open.channel, now, (message) => this.#events.done(message));
    try {
      const since = now();
      const tag = await this.#consume(open, tracker);
      if (!tracker.alive) throw new InboxError("source-failed", "The channel was lost while subscribing.");
      if (this.#stopping.signal.aborted) throw new InboxError("interrupted", "Stopped while subscribing.");
      this.#consumer = { open, tracker, since, tag };
    } catch (error) {
      tracker.lose();
      this.#events.lost(tracker);
      await this.#closeChannel(open);
      throw error;
    }
  }

  /** Starts a consumer with the current prefetch, and resolves with its tag. */
  async #consume({ channel, lose }: OpenChannel<AmqplibChannel>, tracker: AckTracker): Promise<string> {
    const { queue, answerTimeoutMs } = this.#settings;
    const limiting = channel.prefetch(this.#events.prefetch());
    await answerWithin(limiting, answerTimeoutMs, "setting the prefetch");
    const consuming = channel.consume(
      queue,
      (message) => {
        if (message === null) lose(new Error("the broker cancelled the consumer"));
        else this.#receive(tracker, amqpMessage(message));
      },
      tuned(this.#settings, { arguments: {} }),
    );
    return (await answerWithin(consuming, answerTimeoutMs, "subscribing")).consumerTag;
  }

  #receive(tracker: AckTracker, message: AmqpMessage): void {
    if (!tracker.alive) return;
    try {
      this.#events.message(tracker, message);
    } catch (error) {
      this.#lose(tracker, error);
    }
  }

  #lose(tracker: AckTracker | undefined, reason: unknown): void {
    tracker?.lose();
    const consumer = this.#consumer;
    // While it is still subscribing, `#subscribe` reports the loss.
    if (consumer === undefined || consumer.tracker !== tracker) return;
    this.#consumer = undefined;
    this.#events.lost(tracker);
    void this.#closeChannel(consumer.open);
    if (this.#stopping.signal.aborted) return;
    this.#lostChannels++;
    this.#events.warn(lossText(errorToLog(reason), this.#lostChannels));
    const wasStable = this.#settings.now() - consumer.since >= stableAfterMs;
    this.#failures = wasStable ? 1 : this.#failures + 1;
    this.#work = this.#subscribeAgain();
  }

  async #subscribeAgain(): Promise<void> {
    const { now, missingQueueMs } = this.#settings;
    const { signal } = this.#stopping;
    let missingSince: number | undefined;
    for (;;) {
      await pauseAfterFailure(this.#failures++, signal, this.#settings);
      if (signal.aborted) return;
      try {
        return await this.#subscribe();
      } catch (error) {
        if (signal.aborted) return;
        const text = errorToLog(error);
        // The broker also says NOT_FOUND, with other words, while the queue's node is down.
        missingSince = /NOT[_-]FOUND.*no queue/.test(text) ? (missingSince ?? now()) : undefined;
        if (missingSince !== undefined && now() - missingSince >= missingQueueMs) {
          const message = `The queue was deleted and did not come back within ${missingQueueMs} ms: ${text}`;
          return this.#events.failed(new InboxError("source-failed", message, { cause: error }));
        }
        this.#events.warn(`Cannot subscribe to the queue again: ${text}. Retrying.`);
      }
    }
  }

  /** RabbitMQ applies a prefetch to new consumers only, so a second consumer takes over on the same channel. */
  async #replaceConsumer(consumer: Consumer): Promise<void> {
    const { open, tracker, tag: oldTag } = consumer;
    consumer.tag = await this.#consume(open, tracker);
    const cancelling = open.channel.cancel(oldTag);
    await answerWithin(cancelling, this.#settings.answerTimeoutMs, "cancelling the consumer");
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
