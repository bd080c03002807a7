import type { SettledNote } from "../../inbox/source.ts";
import type { Received } from "../../message/message.ts";
import type { ItemReader } from "../../message/formats/read-items.ts";
import type { Assignments } from "./assignments.ts";
import type { CursorPartitions } from "./cursor-partitions.ts";
import { recordDigest, recordTime } from "./incoming-record.ts";
import { nameOf, type KafkaRecord, type Position } from "./kafka-client.ts";
import type { KafkaRun } from "./kafka-run.ts";
import type { RecordMessage } from "./message-queue.ts";
import { createOwnedPartition, type OwnedPartition } from "./owned-partition.ts";
import { unknownLog, type PartitionTaker } from "./partition-taker.ts";

export interface ReaderParts {
  readonly run: KafkaRun;
  readonly assignments: Assignments;
  readonly taker: PartitionTaker;
  /** With `offsets()`. */
  readonly cursors: CursorPartitions | undefined;
  /** Without `offsets()`. */
  readonly items: ItemReader | undefined;
  /** Called when more records are settled, so that offsets can be committed. */
  readonly settled: () => void;
}

/** Turns records into messages, and notices if they come from another log than before. */
export class RecordReader {
  readonly #parts: ReaderParts;

  constructor(parts: ReaderParts) {
    this.#parts = parts;
  }

  /** Returns the messages to hand over. */
  read(records: readonly KafkaRecord[]): readonly RecordMessage[] {
    return records.flatMap((record) => {
      const partition = this.#partitionOf(record);
      if (partition === undefined) return [];
      if (partition.known !== undefined && !this.#passKnown(partition, partition.known, record)) return [];
      return this.#readRecord(partition, record);
    });
  }

  /** Everything below this position was read, or is not a record. */
  readTo(position: Position): void {
    const partition = this.#parts.assignments.find(position);
    if (partition?.state !== "open") return;
    if (partition.known !== undefined && position.offset > partition.known.offset) {
      if (partition.cursor === undefined) return this.#logIsUnknown(partition);
      partition.known = undefined;
    }
    partition.log.readTo(position.offset);
    this.#parts.settled();
  }

  /**
   * Pauses a partition when too many records wait behind an unsettled one, and resumes it later. This limits memory, and how
   * much is read again after a crash.
   */
  pauseOrResume(partition: OwnedPartition): void {
    const { session, intake, settings } = this.#parts.run;
    const { maxAhead } = settings;
    const { tracked } = partition.log;
    if (!partition.paused && tracked >= maxAhead) {
      partition.paused = true;
      session?.pause(partition);
      intake.warn(
        `${nameOf(partition)} is paused: ${maxAhead} records were read after one that is not settled.`,
      );
    } else if (partition.paused && tracked <= maxAhead / 2 && partition.state === "open") {
      partition.paused = false;
      session?.resume(partition);
    }
  }

  #readRecord(partition: OwnedPartition, record: KafkaRecord): readonly RecordMessage[] {
    const messages = this.#messagesIn(partition, record);
    const entry = partition.log.add(record, messages.length);
    const { previous } = partition;
    partition.previous = record.offset;
    const redelivered = partition.suspects > 0;
    if (redelivered) partition.suspects--;
    if (messages.length === 0) this.#parts.settled();
    this.pauseOrResume(partition);
    const brokerTime = recordTime(record.timestamp);
    return messages.map((received) => ({ partition, entry, received, redelivered, previous, brokerTime }));
  }

  #messagesIn({ cursor }: OwnedPartition, record: KafkaRecord): readonly Received[] {
    const { run, cursors, items } = this.#parts;
    if (cursors !== undefined && cursor !== undefined) return [cursors.reader.read(cursor, record)];
    const { topic, partition, offset, key, value, headers } = record;
    const origin = { source: topic, partition, position: String(offset), topic };
    const { tenant } = run.settings;
    return items?.read({ body: value, headers, key, channel: topic, tenant, origin }) ?? [];
  }

  /** Finds the partition of a record, if its messages may be handed over. */
  #partitionOf(record: KafkaRecord): OwnedPartition | undefined {
    const { run, assignments, cursors } = this.#parts;
    const partition = assignments.find(record);
    if (partition?.state !== "open") return undefined;
    const next = partition.log.next();
    if (next === undefined || record.offset >= next) return partition;
    // Offsets went back, so this is another log, or it has lost its last records.
    if (partition.cursor !== undefined) {
      assignments.retire(partition);
      void cursors?.wentBack(partition.cursor, record, next);
      return undefined;
    }
    run.intake.warn(
      `${nameOf(record)} went back from offset ${next} to ${record.offset}: the topic was created again, or its offsets were reset.`,
    );
    const restarted = createOwnedPartition(
      { ...partition, start: record.offset },
      { history: partition.history },
    );
    assignments.own(restarted);
    return restarted;
  }

  /**
   * The group had lost its offset, so reading started at the last settled record. Compares the first record with that one.
   * Returns whether to hand the record over.
   */
  #passKnown(partition: OwnedPartition, known: SettledNote, record: KafkaRecord): boolean {
    const { offset } = record;
    partition.known = undefined;
    if (offset !== known.offset || recordDigest(record) !== known.digest) {
      // Compaction may have removed the known record. The cursor still tells which records are new.
      if (partition.cursor !== undefined && offset > known.offset) return true;
      this.#logIsUnknown(partition);
      return false;
    }
    if (partition.cursor === undefined) {
      this.#parts.run.intake.warn(
        `The group has lost its offset of ${nameOf(partition)}. Reading continues after offset ${offset}, up to which everything is settled.`,
      );
    }
    partition.log.add(record, 0);
    this.#parts.settled();
    return false;
  }

  /** The log does not contain the last settled record. Ids still tell which records were applied; a cursor cannot. */
  #logIsUnknown(partition: OwnedPartition): void {
    const { run, assignments, taker } = this.#parts;
    assignments.retire(partition);
    if (partition.cursor !== undefined) run.intake.end(unknownLog(partition));
    else assignments.own(taker.startOver(partition));
  }
}
