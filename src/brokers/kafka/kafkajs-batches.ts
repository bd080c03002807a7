import type { Batch, ConsumerStartBatchProcessEvent, EachBatchPayload } from "kafkajs";
import { within } from "../../util/within.ts";
import { nameOf, type Position, type TopicPartition } from "./kafka-client.ts";
import {
  memberAt,
  type KafkajsMember,
  type KafkajsMembership,
  type KafkajsMembershipParts,
} from "./kafkajs-membership.ts";

export interface KafkajsBatchesParts extends Pick<
  KafkajsMembershipParts,
  "consumer" | "watermarks" | "events" | "stopped"
> {
  readonly membership: KafkajsMembership;
  readonly heartbeatMs: number;
  /** How many records to deliver at once. */
  readonly mostAtOnce: number;
  /** Called when records were delivered. */
  readonly progress: () => void;
}

/** Takes the batches of kafkajs that belong to the current generation and start at the right offset. */
export class KafkajsBatches {
  readonly #parts: KafkajsBatchesParts;
  readonly #beatMs: number;
  /** Any batch since the last crash. It is only needed for its functions to commit and to send heartbeats. */
  #last: EachBatchPayload | undefined;
  /** The partitions that were paused, each with its generation. A rebalance ends all pauses. */
  readonly #paused = new Map<string, number>();
  /** The source may still have no room when the next batch arrives. */
  #room: Promise<void> = Promise.resolve();

  constructor(parts: KafkajsBatchesParts) {
    this.#parts = parts;
    this.#beatMs = Math.min(parts.heartbeatMs, 1_000);
  }

  async take(payload: EachBatchPayload): Promise<void> {
    const { membership, events, mostAtOnce, stopped, progress } = this.#parts;
    const { batch, resolveOffset, heartbeat, isRunning, isStale } = payload;
    const { topic, partition, messages } = batch;
    const isOver = (): boolean => stopped() || isStale() || !isRunning();
    this.#last = payload;
    await this.#beatUntilRoom(heartbeat);
    if (isOver()) return;
    const { generation } = membership;
    let member = await this.#memberFor(batch);
    if (member === undefined) return;
    for (let at = 0; at < messages.length; at += mostAtOnce) {
      // After a rebalance, a seek or a pause, the rest of the batch is read again.
      if (generation !== membership.generation || membership.get(batch) !== member || isOver()) return;
      if (this.#paused.get(nameOf(batch)) === generation) return;
      const part = messages.slice(at, at + mostAtOnce);
      const lastOne = part.at(-1)!.offset;
      const end = at + mostAtOnce >= messages.length;
      const next = BigInt(end ? batch.lastOffset() : lastOne) + 1n;
      this.#room = events.records(
        part.map((message) => ({ ...message, topic, partition, offset: BigInt(message.offset) })),
      );
      if (end) events.readTo({ topic, partition, offset: next });
      // The source has called `seek`.
      if (membership.get(batch) !== member) return;
      member = memberAt(member, next);
      membership.set(member);
      resolveOffset(lastOne);
      progress();
      await this.#beatUntilRoom(heartbeat);
    }
  }

  /** kafkajs skipped a batch, because it contains only ends of transactions or aborted records. */
  filtered(batch: ConsumerStartBatchProcessEvent["payload"]): void {
    const { membership } = this.#parts;
    const member = membership.get(batch);
    if (batch.batchSize > 0 || member === undefined) return;
    const last = BigInt(batch.lastOffset);
    if (last < member.next) return;
    // `null`, although its type does not say so: the batch is empty, and `lastOffset` is where the fetch started.
    const first = BigInt(batch.firstOffset ?? last);
    // Even if the batch is from before a rebalance, there are no records between its first and last offset.
    if (first <= member.next) this.#move(member, last + 1n);
    // There may be records before it, if it was fetched from a later position.
    else membership.set({ ...member, passedTo: last + 1n });
  }

  /** Rejects if the broker refused. */
  async commit(positions: readonly Position[]): Promise<void> {
    const offsets = positions.map((position) => ({ ...position, offset: String(position.offset) }));
    // There were only skipped batches since the consumer started. This call retries, even after a rebalance.
    if (this.#last === undefined) return this.#parts.consumer.commitOffsets(offsets);
    const topics = [...Map.groupBy(offsets, ({ topic }) => topic)];
    await this.#last.commitOffsetsIfNecessary({
      topics: topics.map(([topic, partitions]) => ({ topic, partitions })),
    });
  }

  /** Gives the partitions back before the client joins again, and sends heartbeats meanwhile. Never rejects. */
  async beforeJoin(): Promise<void> {
    const back = this.#parts.membership.handBack();
    // These heartbeats keep the membership alive, although the broker answers each with an error.
    for (let lost = false; !lost && !(await within(back, this.#beatMs));)
      lost = await (this.#last?.heartbeat() ?? Promise.resolve()).then(() => false, isLost);
  }

  pause({ topic, partition }: TopicPartition): void {
    this.#paused.set(nameOf({ topic, partition }), this.#parts.membership.generation);
    attempt(() => this.#parts.consumer.pause([{ topic, partitions: [partition] }]));
  }

  resume({ topic, partition }: TopicPartition): void {
    this.#paused.delete(nameOf({ topic, partition }));
    attempt(() => this.#parts.consumer.resume([{ topic, partitions: [partition] }]));
  }

  seek({ topic, partition, offset }: Position): void {
    this.#parts.membership.set(memberAt({ topic, partition }, offset));
    attempt(() => this.#parts.consumer.seek({ topic, partition, offset: String(offset) }));
  }

  /** The consumer crashed. Its last batch cannot be used for commits any more. */
  ended(): void {
    this.#last = undefined;
  }

  /** Returns the state of the partition if the batch may be taken. */
  async #memberFor(batch: Batch): Promise<KafkajsMember | undefined> {
    const { consumer, membership, watermarks, events } = this.#parts;
    const member = membership.get(batch);
    // Where the fetch started. It is missing in the types, but exists since 1.8.
    const { fetchedOffset } = batch as { readonly fetchedOffset?: unknown };
    if (member === undefined || typeof fetchedOffset !== "string") return member;
    const began = BigInt(fetchedOffset);
    if (began === member.next) return member;
    if (member.sought < 2) {
      // It was fetched before the last seek. Seek again.
      membership.set({ ...member, sought: member.sought + 1, passedTo: undefined });
      consumer.seek({ topic: member.topic, partition: member.partition, offset: String(member.next) });
      return undefined;
    }
    // After two seeks, there are still only skipped batches and a gap before this one. So there are no records to miss.
    if (began === member.passedTo) return this.#move(member, began);
    const { low, high } = await watermarks(member);
    if (membership.get(batch) !== member) return undefined;
    if (member.next >= low && member.next <= high) {
      membership.set(memberAt(member, member.next));
      return undefined;
    }
    events.warn(
      `${nameOf(member)} does not have offset ${member.next} any more (${low} to ${high}). Reading continues at ${began}.`,
    );
    return this.#move(member, began, member.next > high);
  }

  /**
   * Moves the position, because there are no records before it. `back`: it moves back, and the source will notice that by
   * the next record.
   */
  #move(member: KafkajsMember, next: bigint, back = false): KafkajsMember {
    const moved = memberAt(member, next);
    this.#parts.membership.set(moved);
    if (!back) this.#parts.events.readTo({ topic: member.topic, partition: member.partition, offset: next });
    return moved;
  }

  async #beatUntilRoom(heartbeat: () => Promise<void>): Promise<void> {
    const room = this.#room;
    do {
      await heartbeat().catch((error: unknown) => {
        // After other errors, the client continues as the same member.
        if (isLost(error)) this.#parts.membership.lost();
        throw error;
      });
    } while (!(await within(room, this.#beatMs)));
  }
}

/** Between a crash and a restart, the consumer throws. That does no harm, because it sets all positions again when it joins. */
export function attempt(action: () => void): void {
  try {
    action();
  } catch {
    // See above.
  }
}

/** Whether the group has dropped this member. */
const isLost = (error: unknown): boolean =>
  ["ILLEGAL_GENERATION", "UNKNOWN_MEMBER_ID"].includes((error as { type?: unknown } | null)?.type as string);
