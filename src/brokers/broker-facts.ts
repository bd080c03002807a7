/**
 * How long a broker can deliver a message again, as the broker says or as you know it. Durations are in milliseconds;
 * `Infinity` means forever.
 */
export interface BrokerFacts {
  /** The name in tables and warnings, such as `sqs:orders`. */
  readonly name: string;
  /** `log`: messages can be read again (Kafka, JetStream, RabbitMQ streams). `queue`: an acknowledged message is gone. */
  readonly kind: "queue" | "log";
  /** The longest time a message is kept, counted from when the broker received it. */
  readonly retentionMs: number;
  /** The longest time until an unacknowledged message is delivered again. Default 0. */
  readonly redeliverAfterMs?: number | undefined;
  /**
   * Where the broker puts messages that were delivered too often or became too old. `undefined`: the queue has no
   * dead-letter queue.
   */
  readonly deadLetter?: DeadLetterFacts | undefined;
}

/** A dead-letter queue. Its messages may have been applied already, if only their acknowledgements were lost. */
export interface DeadLetterFacts {
  /** The queue's name. */
  readonly name: string;
  /** How long it keeps a message, in milliseconds. */
  readonly retentionMs: number;
  /** Whether a message's age starts at zero in this queue. SQS keeps counting from the first queue, except for FIFO queues. */
  readonly startsAnew: boolean;
}
