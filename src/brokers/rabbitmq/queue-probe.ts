import { ignore } from "../../errors.ts";
import type { RabbitmqConnection } from "./connection.ts";
import type { QueueFacts } from "./queue-facts.ts";

const streamOffset = { "x-stream-offset": "next" };

/**
 * Finds out what the known facts do not say about a queue. AMQP has no question for that, so each method makes a request that every
 * queue refuses, and reads the reason. No request changes the queue or takes a message.
 */
export class QueueProbe {
  readonly #connection: RabbitmqConnection;
  readonly #queue: string;
  #type: QueueFacts["type"];
  readonly #expires: boolean | undefined;

  constructor(connection: RabbitmqConnection, queue: string, { type, expires }: QueueFacts) {
    this.#connection = connection;
    this.#queue = queue;
    this.#type = type;
    this.#expires = expires;
  }

  /** Streams need a prefetch, and other queues take no offset. */
  async isStream(): Promise<boolean> {
    const refusal = await this.#connection.refusalOf((channel) =>
      channel.consume(this.#queue, ignore, { arguments: streamOffset }),
    );
    return /prefetch count is not set/.test(refusal);
  }

  /** Resolves with `undefined` if the broker does not name the type. Rejects if the queue is missing, or the broker does not answer. */
  async askType(): Promise<QueueFacts["type"]> {
    const refusal = await this.#connection.refusalOf(async (channel) => {
      // In case a broker accepts the offset.
      await channel.prefetch(1);
      await channel.consume(this.#queue, ignore, { arguments: streamOffset });
    });
    if (refusal !== "" && !refusal.includes("PRECONDITION_FAILED")) throw new Error(refusal);
    return /of queue type rabbit_(classic|quorum)_queue/.exec(refusal)?.[1] as QueueFacts["type"];
  }

  /** False if the broker does not say. */
  async isQuorum(): Promise<boolean> {
    return (this.#type ??= await this.askType().catch(() => undefined)) === "quorum";
  }

  /** Whether the queue expires without consumers. `undefined` if it is unknown: the broker names a queue's arguments, but not its policy. */
  async expires(): Promise<boolean | undefined> {
    if (this.#expires === true) return true;
    // No queue can have the value 0, so this does not create a queue that is missing either.
    const refusal = await this.#connection.refusalOf(async (channel) =>
      channel.assertQueue(this.#queue, { arguments: { "x-expires": 0 } }),
    );
    return /inequivalent arg 'x-expires'.* current is (?!none)/.test(refusal) || this.#expires;
  }
}
