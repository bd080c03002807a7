import { ignore } from "../../errors.ts";
import type { Delivery } from "../../inbox/source.ts";
import type { Received } from "../../message/message.ts";
import { DelayedEntries } from "../delayed-entries.ts";
import type { KafkaRun } from "./kafka-run.ts";
import { isBehind, type OwnedPartition } from "./owned-partition.ts";
import type { LogEntry } from "./partition-log.ts";

/** One inbox message of a record, until it is settled. */
export interface RecordMessage {
  readonly partition: OwnedPartition;
  readonly entry: LogEntry;
  readonly received: Received;
  readonly redelivered: boolean;
  /** With `offsets()`: the offset of the record before it. */
  readonly previous: bigint | undefined;
  /** The time of the record, in milliseconds since 1970. */
  readonly brokerTime: number | undefined;
}

// The inbox gets new messages when a quarter of its room is free, so that they stay in batches.
const shareToFree = 4;
// Ask the client for more while this much is left: after a pause, it takes a while to deliver.
const fewMessages = 500;
const fewBytesShare = 4;
// With more messages for each lane, they get old, and only V8's slow garbage collection frees old objects. Four times as
// many took a third more memory and were not faster.
const mostForLane = 250;

/**
 * Hands messages over in order, within the limits of the inbox. A client can return more records at once than fit, and they
 * cannot be given back.
 */
export class MessageQueue {
  readonly #run: KafkaRun;
  #queue: RecordMessage[] = [];
  #queueBytes = 0;
  readonly #inHand = new Map<Delivery, RecordMessage>();
  #inHandBytes = 0;
  /** Messages that wait for a retry. They count for the limits, and their offsets are not committed. */
  readonly #delayed = new DelayedEntries<RecordMessage>((message) => {
    this.deliverAgain({ ...message, redelivered: true });
    this.freed();
  }, sizeOf);
  #running = false;
  #waiting: (() => void)[] = [];
  #wake: () => void = ignore;

  constructor(run: KafkaRun) {
    this.#run = run;
  }

  /** How many messages wait for a retry. */
  get delayed(): number {
    return this.#delayed.count;
  }

  /** Whether messages wait for room in the inbox. */
  get isFull(): boolean {
    return this.#running;
  }

  /** Adds messages. Resolves when the client should read more. Never rejects. */
  add(messages: readonly RecordMessage[]): Promise<void> {
    if (this.#run.stopped) return Promise.resolve();
    this.#queue.push(...messages);
    for (const message of messages) this.#queueBytes += sizeOf(message);
    if (!this.#running) void this.#handOver();
    if (this.#isLow()) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Returns the message of a delivery that was settled, or `undefined` if it was not in hand. Call `freed` afterwards. */
  take(delivery: Delivery): RecordMessage | undefined {
    const message = this.#inHand.get(delivery);
    if (message === undefined) return undefined;
    this.#inHand.delete(delivery);
    this.#inHandBytes -= sizeOf(message);
    message.partition.inHand--;
    if (message.partition.inHand === 0) message.partition.onDrained();
    return message;
  }

  /** What the inbox has in hand of partitions that are read again, by this process or by their next owner. */
  moving(history: string | undefined): readonly Delivery[] {
    return [...this.#inHand].flatMap(([delivery, { partition }]) =>
      partition.state === "moving" || (partition.state !== "open" && isBehind(partition, history))
        ? delivery
        : [],
    );
  }

  retry(message: RecordMessage, afterMs: number): void {
    this.#delayed.add(message, afterMs);
  }

  /** Does not wait for room: these messages count for the limits already. */
  deliverAgain(message: RecordMessage): void {
    if (this.#run.stopped || message.partition.state !== "open") return;
    void this.#run.intake.deliver([this.#deliveryOf(message)]);
  }

  /** Call it when messages were settled, so there may be room. */
  freed(): void {
    if (this.#run.stopped || this.#hasRoom()) this.#wake();
  }

  /** Drops the messages of a partition that wait for a retry. */
  drop(partition: OwnedPartition): void {
    this.#delayed.remove((message) => message.partition === partition);
    this.freed();
  }

  /** Drops the messages that the inbox does not have in hand. Call it when the run has stopped. */
  stop(): void {
    this.#delayed.remove();
    this.#queue = [];
    this.#wake();
    this.#resolveWaiting();
  }

  async #handOver(): Promise<void> {
    this.#running = true;
    while (this.#queue.length > 0) {
      while (!this.#hasRoom() && !this.#run.stopped)
        await new Promise<void>((resolve) => (this.#wake = resolve));
      if (this.#run.stopped) break;
      const room = this.#run.intake.deliver(this.#takeFitting().map((message) => this.#deliveryOf(message)));
      if (this.#isLow()) this.#resolveWaiting();
      await room;
    }
    this.#running = false;
    this.#resolveWaiting();
  }

  #deliveryOf(message: RecordMessage): Delivery {
    const { partition, entry, received, redelivered, previous, brokerTime } = message;
    const { cursor } = partition;
    const delivery: Delivery = {
      received,
      redelivered,
      brokerTime,
      partition: received.key === undefined ? `${partition.topic}/${partition.partition}` : undefined,
      ...(cursor && { position: { ...cursor.position, record: { offset: entry.offset, previous } } }),
    };
    this.#inHand.set(delivery, message);
    this.#inHandBytes += sizeOf(message);
    partition.inHand++;
    return delivery;
  }

  #hasRoom(): boolean {
    const { lanes, maxInHand, maxInHandBytes } = this.#run.intake.facts;
    const enough = (most: number): number => most - Math.floor(most / shareToFree);
    const count = this.#inHand.size + this.#delayed.count;
    if (count === 0) return true;
    return (
      this.#inHand.size < enough(Math.min(maxInHand, lanes * mostForLane)) &&
      count < enough(maxInHand) &&
      this.#inHandBytes + this.#delayed.bytes < maxInHandBytes
    );
  }

  #isLow(): boolean {
    const { length } = this.#queue;
    const fewBytes = this.#run.intake.facts.maxInHandBytes / fewBytesShare;
    return length === 0 || (length < fewMessages && this.#queueBytes < fewBytes);
  }

  /** Takes the next messages that fit, and at least one, whatever its size. */
  #takeFitting(): readonly RecordMessage[] {
    const { lanes, maxInHand, maxInHandBytes } = this.#run.intake.facts;
    const inHand = this.#inHand.size;
    let places = Math.min(maxInHand - inHand - this.#delayed.count, lanes * mostForLane - inHand);
    let bytes = maxInHandBytes - this.#inHandBytes - this.#delayed.bytes;
    let end = 0;
    while (end < this.#queue.length && (end === 0 || (places > 0 && bytes > 0))) {
      places--;
      bytes -= sizeOf(this.#queue[end]!);
      end++;
    }
    const taken = this.#queue.splice(0, end);
    for (const message of taken) this.#queueBytes -= sizeOf(message);
    return taken.filter(({ partition }) => partition.state === "open");
  }

  #resolveWaiting(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

/** The size of the payload, in bytes. */
const sizeOf = ({ received }: RecordMessage): number => received.bytes?.byteLength ?? 0;
