import type { Health } from "../report/health.ts";
import type { OutcomeCounts } from "../report/outcome-counts.ts";
import type { Kept } from "../source.ts";
import type { WorkerOptions } from "../worker/worker.ts";

/** How a route takes messages from a source. */
export interface RunOptions extends WorkerOptions {
  /**
   * `inline`: each message is handled, then acknowledged. `store-first`: each message is stored,
   * acknowledged, and handled after that, by this process or any other that runs for the consumer. Default
   * `inline`.
   */
  readonly mode?: "inline" | "store-first" | undefined;
  /**
   * The most deliveries in flight, being handled or waiting for a lane. Default: two full batches for each lane. From RabbitMQ, NATS and
   * SQS, the run takes only as many of these as it can begin soon, so that replicas share a backlog.
   */
  readonly maxInHand?: number | undefined;
  /** The most payload bytes in flight. One larger message is taken alone. Default 64 MiB. */
  readonly maxInHandBytes?: number | undefined;
  /**
   * `health` says `stalled` if messages wait and none was settled for this long, in milliseconds. Raise it if
   * your handlers take minutes. Default 60,000.
   */
  readonly stalledAfterMs?: number | undefined;
  /**
   * Returns how long your broker keeps messages, if the source cannot tell: the result of `kafkaFacts`, `askKafka` (only with `kafkajs`),
   * `askJetStream` or `askRabbitmq` from `transactional-inbox/retention`. Ids are then kept as long. Called at the start.
   */
  readonly kept?: (() => Promise<Kept | readonly Kept[]>) | undefined;
}

/** What a run has done so far. */
export interface RunStats {
  /** Deliveries that the source has handed over. */
  readonly deliveries: number;
  /** Deliveries that have their outcome. */
  readonly settled: number;
  /** Deliveries that have no outcome yet. */
  readonly inHand: number;
  /** The outcomes of the deliveries. */
  readonly outcomes: OutcomeCounts;
  /** Messages from the waiting queue: retries, those behind a failed message, and those that were stored first. */
  readonly pending: PendingStats;
  /** Milliseconds since a message had its outcome, or since the start. */
  readonly idleMs: number;
  /** Milliseconds since the start. */
  readonly durationMs: number;
}

/** What a run has done with messages from the waiting queue. */
export interface PendingStats {
  /**
   * Deliveries that went to the waiting queue. In `outcomes` they are `stored`, as are those whose body was
   * stored before.
   */
  readonly stored: number;
  /** Messages that were taken and have no outcome yet. */
  readonly inHand: number;
  /** Their outcomes. A message that is tried three times counts three times. */
  readonly outcomes: OutcomeCounts;
}

/** Whether a run makes progress. A consumer can be connected for days and receive nothing. While a service cannot start the source, `status` is `stalled`, and `lastError` says why. */
export interface RunHealth extends Health {
  /** Messages that wait at the broker. With Kafka, only those of this process's partitions. `undefined` if the source cannot tell. */
  readonly lag: number | undefined;
}

/** A running source. */
export interface Run extends AsyncDisposable {
  /**
   * Resolves after `stop`, or when the source has ended and every message is done or waits for a decision.
   * Rejects if the start failed, the source failed, or the consumer is retired. Await it, or your process may
   * end as if all were well.
   */
  readonly finished: Promise<RunStats>;
  /**
   * Stops taking messages, finishes what has begun, gives back the rest, and closes the source. May be called
   * twice.
   */
  stop(): Promise<RunStats>;
  /** Returns the counts so far. */
  stats(): RunStats;
  /** For a health check. Asks the source for its lag. Never rejects. */
  health(): Promise<RunHealth>;
}
