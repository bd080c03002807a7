import type { KafkaRecord, TopicPartition } from "./kafka-client.ts";

/** The configuration of librdkafka: `bootstrap.servers`, `security.protocol`, `partition.assignment.strategy`, … */
export type ConfluentConfig = Readonly<Record<string, unknown>>;

/** What the source and the destination use of `@confluentinc/kafka-javascript`: its classic API. */
export interface ConfluentModule {
  readonly KafkaConsumer: new (config: never, topicConfig: never) => object;
  readonly Producer: new (config: never, topicConfig: never) => object;
  /** An object with the function `create`. The package declares it with a wrong type. */
  readonly AdminClient?: unknown;
}

export interface ConfluentPartition extends TopicPartition {
  readonly offset?: number | null | undefined;
}

export interface ConfluentMessage extends Omit<KafkaRecord, "offset"> {
  readonly offset: number;
}

export interface ConfluentError extends Error {
  readonly code: number;
  readonly isFatal?: boolean;
}

/** How the package returns results. */
export type Callback<Result = unknown> = (error: Error | null | undefined, result: Result) => void;

type Partitions = readonly ConfluentPartition[];

export interface ConfluentConsumer {
  on(event: string, listener: (event: never) => void): unknown;
  connect(options: { readonly timeout: number }, done: Callback<ConfluentMetadata>): unknown;
  disconnect(done: Callback): unknown;
  subscribe(topics: readonly string[]): unknown;
  unsubscribe(): unknown;
  consume(most: number, done: Callback<readonly ConfluentMessage[]>): void;
  setDefaultConsumeTimeout(timeoutMs: number): void;
  setDefaultIsTimeoutOnlyForFirstMessage(only: boolean): void;
  committed(partitions: Partitions, timeoutMs: number, done: Callback<Partitions>): unknown;
  offsetsForTimes(partitions: Partitions, timeoutMs: number, done: Callback<Partitions>): unknown;
  commit(partitions: Partitions): unknown;
  assign(partitions: Partitions): unknown;
  unassign(): unknown;
  incrementalAssign(partitions: Partitions): unknown;
  incrementalUnassign(partitions: Partitions): unknown;
  assignments(): Partitions;
  assignmentLost(): boolean;
  rebalanceProtocol(): string;
  pause(partitions: Partitions): unknown;
  resume(partitions: Partitions): unknown;
  seek(position: ConfluentPartition, timeoutMs: number, done: Callback): unknown;
  getMetadata(options: { topic: string; timeout: number }, done: Callback<ConfluentMetadata>): unknown;
  queryWatermarkOffsets(
    topic: string,
    partition: number,
    timeoutMs: number,
    done: Callback<{ readonly lowOffset: number; readonly highOffset: number }>,
  ): unknown;
}

/** The package returns the id as `base64`, but its types say `base64str`. */
export interface ConfluentTopic {
  readonly topicId?: { readonly base64?: string; readonly base64str?: string };
  readonly error?: { readonly message?: string };
}

export interface ConfluentAdmin {
  describeTopics(
    topics: readonly string[],
    options: { timeout: number },
    done: Callback<readonly ConfluentTopic[]>,
  ): void;
  disconnect(): void;
}

export interface ConfluentMetadata {
  readonly topics: readonly { readonly name: string; readonly partitions: readonly unknown[] }[];
}

/** Turns a call with a callback into a promise. */
export const call = <Result>(start: (done: Callback<Result>) => unknown): Promise<Result> =>
  new Promise((resolve, reject) => {
    start((error, result) => (error ? reject(error) : resolve(result)));
  });
