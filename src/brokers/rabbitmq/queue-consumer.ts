import { answerWithin } from "../../util/within.ts";
import { Wake } from "../../util/wake.ts";
import type { AmqplibChannel } from "./amqplib.ts";
import type { OpenChannel } from "./connection.ts";
import { amqpMessage, type AmqpMessage } from "./incoming-message.ts";
import type { RabbitmqSettings } from "./rabbitmq-options.ts";

const noCredit = { "x-credit": { credit: { "!": "long", value: 0 }, drain: false } };

/** One `basic.consume` on a channel. RabbitMQ fixes its prefetch when it starts. */
export class QueueConsumer {
  /** With 0, RabbitMQ 3 sends no message, and RabbitMQ 4 sends one. */
  readonly prefetch: number;
  readonly #settings: RabbitmqSettings;
  readonly #open: OpenChannel<AmqplibChannel>;
  readonly #filled = new Wake();
  #tag: string;
  #firstMessage = Infinity;
  #unacked = 0;

  /** `number` must ascend: a quorum queue returns the messages of a closed channel in the order of their consumers' tags. */
  constructor(
    settings: RabbitmqSettings,
    open: OpenChannel<AmqplibChannel>,
    { prefetch, number }: { readonly prefetch: number; readonly number: number },
  ) {
    this.#tag = `inbox-${String(number).padStart(12, "0")}`;
    this.#settings = settings;
    this.#open = open;
    this.prefetch = prefetch;
  }

  async start(receive: (message: AmqpMessage) => void): Promise<void> {
    const { queue, answerTimeoutMs } = this.#settings;
    const { channel, lose } = this.#open;
    // To AMQP, 0 means no limit.
    await answerWithin(channel.prefetch(Math.max(1, this.prefetch)), answerTimeoutMs, "setting the prefetch");
    const consuming = channel.consume(
      queue,
      (message) => {
        if (message === null) return lose(new Error("the broker cancelled the consumer"));
        this.#firstMessage = Math.min(this.#firstMessage, message.fields.deliveryTag);
        if (++this.#unacked === this.prefetch && this.#filled.isWaiting) this.#filled.wake();
        receive(amqpMessage(message));
      },
      { arguments: this.prefetch === 0 ? noCredit : {}, consumerTag: this.#tag },
    );
    this.#tag = (await answerWithin(consuming, answerTimeoutMs, "subscribing")).consumerTag;
  }

  /** Call it for each message of the channel that was acknowledged or returned. */
  done(deliveryTag: number): void {
    if (deliveryTag >= this.#firstMessage) this.#unacked--;
  }

  /** Whether it has its whole prefetch, so that no message is on its way. */
  get isFull(): boolean {
    return this.#unacked >= this.prefetch;
  }

  /** Resolves with true when it is full, and with false if no message came for `quietMs`. */
  async fill(quietMs: number): Promise<boolean> {
    while (!this.isFull) {
      const before = this.#unacked;
      await this.#filled.wait(quietMs);
      if (this.#unacked <= before) return false;
    }
    return true;
  }

  async cancel(): Promise<void> {
    const cancelling = this.#open.channel.cancel(this.#tag);
    await answerWithin(cancelling, this.#settings.answerTimeoutMs, "cancelling the consumer");
  }
}
