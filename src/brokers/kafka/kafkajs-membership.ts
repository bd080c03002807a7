import { setTimeout as sleep } from "node:timers/promises";
import type { Admin, Consumer } from "kafkajs";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { nameOf, type Assignment, type ClientEvents, type TopicPartition } from "./kafka-client.ts";
import type { KafkajsWatermarks } from "./kafkajs-watermarks.ts";
import { errorToLog } from "../../message/error-text.ts";
import { isFinal } from "./kafkajs-errors.ts";

/** A partition in the current generation of the group. */
export interface KafkajsMember extends TopicPartition {
  /** Where the next batch must start. */
  readonly next: bigint;
  /** How often reading was sent back there, because a batch started elsewhere. */
  readonly sought: number;
  /** The end of skipped batches that started after `next`. */
  readonly passedTo: bigint | undefined;
}

export interface KafkajsMembershipParts {
  readonly groupId: string;
  readonly fromBeginning: boolean;
  readonly consumer: Consumer;
  readonly admin: Admin;
  readonly watermarks: KafkajsWatermarks;
  readonly events: ClientEvents;
  /** The source was stopped. */
  readonly stopped: () => boolean;
  /** The member is leaving the group. */
  readonly closing: () => boolean;
}

const delays: Delays = { delayMs: 100, factor: 2, maxDelayMs: 2_000, jitter: 0 };
// kafkajs commits this, "the earliest", if the broker has deleted the records at the committed offset.
const earliest = -2n;

/** A partition whose next batch must start at `next`. */
export const memberAt = ({ topic, partition }: TopicPartition, next: bigint): KafkajsMember => ({
  topic,
  partition,
  next,
  sought: 0,
  passedTo: undefined,
});

/**
 * Tracks the partitions of this member. kafkajs reports a rebalance only afterwards, and may still deliver batches from
 * before. So each generation starts with a seek to the committed offset, and batches that start elsewhere are not taken.
 */
export class KafkajsMembership {
  readonly #parts: KafkajsMembershipParts;
  #members = new Map<string, KafkajsMember>();
  #assigned: readonly TopicPartition[] = [];
  #handingBack: Promise<void> | undefined;
  #generation = 0;

  constructor(parts: KafkajsMembershipParts) {
    this.#parts = parts;
  }

  /** Increases with every generation. */
  get generation(): number {
    return this.#generation;
  }

  get(partition: TopicPartition): KafkajsMember | undefined {
    return this.#members.get(nameOf(partition));
  }

  set(member: KafkajsMember): void {
    this.#members.set(nameOf(member), member);
  }

  /** A new generation has started, with these partitions. Never rejects. */
  async joined(assignment: Readonly<Record<string, readonly number[]>>): Promise<void> {
    const { consumer, events, closing } = this.#parts;
    this.lost();
    if (closing()) return;
    const generation = this.#generation;
    const isOver = (): boolean => generation !== this.#generation || closing();
    this.#assigned = Object.entries(assignment).flatMap(([topic, partitions]) =>
      partitions.map((partition) => ({ topic, partition })),
    );
    try {
      for (const { topic, partition } of this.#assigned) consumer.pause([{ topic, partitions: [partition] }]);
      if (this.#assigned.length > 0) await this.#begin(this.#assigned, isOver);
    } catch (error) {
      // The consumer crashed meanwhile. It joins again or reports an error.
      if (!isOver()) events.warn(`The Kafka client reports: ${errorToLog(error)}`, error);
    }
  }

  /** The generation is about to end. Resolves when the source has given the partitions back. Never rejects. */
  handBack(): Promise<void> {
    this.#members = new Map();
    return (this.#handingBack ??=
      this.#assigned.length === 0 ? Promise.resolve() : this.#parts.events.revoked(this.#assigned));
  }

  /** The client has lost all partitions. */
  lost(): void {
    this.#generation++;
    this.#parts.events.lost(this.#assigned);
    this.#assigned = [];
    this.#members = new Map();
    this.#handingBack = undefined;
  }

  async #begin(partitions: readonly TopicPartition[], isOver: () => boolean): Promise<void> {
    const { consumer, events, stopped } = this.#parts;
    let allowed: readonly Assignment[];
    try {
      const starts = await this.#startsOf(partitions, isOver);
      if (isOver()) return;
      allowed = await events.assigned(starts);
    } catch (error) {
      return events.failed(error as Error);
    }
    if (isOver()) return;
    for (const { topic, partition, start } of allowed) {
      const next = start ?? 0n;
      this.set(memberAt({ topic, partition }, next));
      consumer.seek({ topic, partition, offset: String(next) });
      if (!stopped()) consumer.resume([{ topic, partitions: [partition] }]);
    }
  }

  /** Retries until it succeeds. BrokerWatch reports brokers that do not answer. */
  async #startsOf(
    partitions: readonly TopicPartition[],
    isOver: () => boolean,
  ): Promise<readonly Assignment[]> {
    for (let failures = 1; !isOver(); failures++) {
      try {
        return await this.#committed(partitions);
      } catch (error) {
        if (isOver()) break;
        if (isFinal(error)) throw error;
        this.#parts.events.warn(`Committed offsets could not be read: ${errorToLog(error)}`, error);
        await sleep(delayAfter(delays, failures, Math.random));
      }
    }
    return [];
  }

  async #committed(partitions: readonly TopicPartition[]): Promise<readonly Assignment[]> {
    const { groupId, fromBeginning, admin, watermarks } = this.#parts;
    const topics = [...new Set(partitions.map(({ topic }) => topic))];
    const found = new Map<string, bigint>();
    for (const { topic, partitions: offsets } of await admin.fetchOffsets({ groupId, topics }))
      for (const { partition, offset } of offsets) found.set(nameOf({ topic, partition }), BigInt(offset));
    return Promise.all(
      partitions.map(async (partition) => {
        const offset = found.get(nameOf(partition));
        if (offset !== undefined && offset >= 0n) return { ...partition, start: offset };
        const { low, high } = await watermarks(partition);
        // Someone has reset the group on purpose, so it has not lost its offset.
        if (offset === earliest) return { ...partition, start: low };
        return { ...partition, start: fromBeginning ? low : high, uncommitted: true };
      }),
    );
  }
}
