import { InboxError } from "../../errors.ts";
import type { RunFacts } from "../../inbox/source.ts";

export interface TopicPartition {
  /** The topic's name. */
  readonly topic: string;
  /** The partition's number. */
  readonly partition: number;
}

/** A position in a partition. Everything below `offset` is before it. */
export interface Position extends TopicPartition {
  /** An offset in that partition. */
  readonly offset: bigint;
}

/** A partition that the group gives to this member. */
export interface Assignment extends TopicPartition {
  /** Where to start reading: the group's committed offset, or what the client would use without one. `undefined`: not known. */
  readonly start: bigint | undefined;
  /** The group has no committed offset. */
  readonly uncommitted?: true;
}

/** A record as the client returns it. Fields of the type `unknown` can contain anything. */
export interface KafkaRecord extends Position {
  /** The key that orders it among others, if it has one. */
  readonly key?: unknown;
  /** `null` is a tombstone. */
  readonly value: Uint8Array | null;
  /** An object, a Map or a list, depending on the client. */
  readonly headers?: unknown;
  /** In milliseconds since 1970, as a number, bigint or text. Negative if the record has none. */
  readonly timestamp?: unknown;
}

/** The first and the next offset of a partition. */
export interface Watermarks {
  readonly low: bigint;
  readonly high: bigint;
}

/** How far the group has come in a partition. */
export interface GroupOffsets extends TopicPartition, Watermarks {
  /** `undefined`: the group has no offset. */
  readonly committed: bigint | undefined;
}

/** How often a client looks for new partitions, in milliseconds. By themselves, clients look every five minutes. */
export const metadataEveryMs = 10_000;

/** What the source needs from a client. */
export interface ClientRequest {
  readonly topics: readonly string[];
  readonly groupId: string;
  readonly facts: RunFacts;
  /** Aborted if the source is closed while the client connects. */
  readonly signal?: AbortSignal | undefined;
}

/** How a client reports to the source. Except for `assigned`, these never throw or reject. */
export interface ClientEvents {
  /** Called before any record of these partitions. Resolves with where to start reading. Rejects if the source must not read. */
  assigned(partitions: readonly Assignment[]): Promise<readonly Assignment[]>;
  /** The group takes these partitions away. Resolves when the client may let them go. */
  revoked(partitions: readonly TopicPartition[]): Promise<void>;
  /** These partitions already belong to another member. */
  lost(partitions: readonly TopicPartition[]): void;
  /** Delivers records, in order within each partition. Resolves when there is room for more. */
  records(records: readonly KafkaRecord[]): Promise<void>;
  /** Everything below this position was delivered, or is not a record, such as the end of a transaction. */
  readTo(position: Position): void;
  /** A broker answered. */
  alive(): void;
  warn(message: string, cause?: unknown): void;
  /** The client cannot continue. */
  failed(error: Error): void;
}

/** The membership of one client in the group. */
export interface KafkaSession {
  /** Rejects if the broker refuses the offsets or does not answer. */
  commit(positions: readonly Position[]): Promise<void>;
  /** Pauses a partition without leaving the group. Records that were fetched and not delivered are read again. */
  pause(partition: TopicPartition): void;
  resume(partition: TopicPartition): void;
  /**
   * Continues reading at another position. Records that were read before may still be delivered until this resolves, and
   * none after it.
   */
  seek(position: Position): Promise<void>;
  /** Asks the broker for the identity of a topic. */
  identify(topic: string): Promise<LogIdentity>;
  /** Asks the broker for the offsets of a partition. Rejects with `source-failed` if the topic does not exist. */
  watermarks(partition: TopicPartition): Promise<Watermarks>;
  /** Asks the broker how many partitions a topic has. */
  partitions(topic: string): Promise<number>;
  /** Asks the broker for the offsets of all partitions of the subscribed topics, whoever reads them. */
  groupOffsets(): Promise<readonly GroupOffsets[]>;
  /** Stops delivering, but stays in the group, so that offsets can be committed. */
  stop(): Promise<void>;
  /** Leaves the group. */
  close(): Promise<void>;
}

/** Identifies a topic. One that was deleted and created again has another id. `undefined`: the client cannot tell. */
export interface LogIdentity {
  readonly clusterId: string | undefined;
  readonly topicId: string | undefined;
}

/** The configuration of a topic by name, including the broker's defaults. */
export type TopicConfig = Readonly<Record<string, string | undefined>>;

/**
 * A Kafka client, made by `confluent(...)` or `kafkajs(...)`. It handles the connection and the protocol of the group. The
 * source decides which offsets to commit.
 */
export interface KafkaClient {
  /** The name of the client library. */
  readonly name: string;
  /** How long the group waits for this member to give partitions back, in milliseconds. */
  readonly rebalanceTimeoutMs: number;
  /** Where a new group starts. `undefined`: the client refuses to start without offsets, or does not tell. */
  readonly startsAt?: "earliest" | "latest" | undefined;
  /** Resolves when a broker answers. Rejects within seconds if none can be reached, and when `signal` aborts. Missing if `open` does that. */
  reach?(signal: AbortSignal): Promise<void>;
  /** Connects and joins the group. Rejects if no broker answers or a topic does not exist. */
  open(request: ClientRequest, events: ClientEvents): Promise<KafkaSession>;
  /** Asks for the configuration of a topic. Missing if the client cannot do that. */
  topicConfig?(topic: string): Promise<TopicConfig>;
}

/** Throws `source-failed` unless a broker has these topics. */
export function checkTopics(topics: readonly string[], existing: readonly string[]): void {
  const missing = topics.filter((topic) => !existing.includes(topic));
  if (missing.length === 0) return;
  throw new InboxError("source-failed", `These topics do not exist: ${missing.join(", ")}.`);
}

/** The error for a client that cannot continue. */
export const gaveUp = (cause: unknown): InboxError =>
  new InboxError(
    "source-failed",
    `The Kafka client gave up: ${(cause as Error).message}${adviceFor((cause as Error).message)}`,
    { cause },
  );

function adviceFor(text: string): string {
  if (/compression not implemented/i.test(text))
    return ". kafkajs reads only gzip by itself. Register a codec in its CompressionCodecs, or use confluent(...).";
  if (/Fatal error/i.test(text))
    return ". If group.instance.id is set, another member may still have it. With group.protocol=consumer, a killed one keeps it until its session is over.";
  return "";
}

export const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;
