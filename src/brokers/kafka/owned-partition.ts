import { ignore } from "../../errors.ts";
import type { SettledNote } from "../../inbox/source.ts";
import type { PartitionCursor } from "./cursor-reader.ts";
import type { Assignment, TopicPartition } from "./kafka-client.ts";
import { createPartitionLog, type PartitionLog } from "./partition-log.ts";

/** A partition during one assignment. When the same partition is assigned again, it gets a new object. */
export interface OwnedPartition extends TopicPartition {
  readonly log: PartitionLog;
  /** With `offsets()`. */
  readonly cursor: PartitionCursor | undefined;
  /** With `offsets()`: the offset of the last record that was read or applied. */
  previous: bigint | undefined;
  /**
   * `moving`: a seek is under way, and records that still arrive are from before. `closing`: the partition is being given
   * back, and messages in hand can still be settled. `gone`: settlements have no effect any more.
   */
  state: "open" | "moving" | "closing" | "gone";
  /** The offset that the broker is known to have for the group. */
  committed: bigint | undefined;
  /** How many of its messages the inbox has in hand. */
  inHand: number;
  paused: boolean;
  /** The history of the database server when reading began. `undefined`: it did not answer. */
  history: string | undefined;
  /** How many of the next records another process may have had in hand when it died. */
  suspects: number;
  /** If the group lost its offset: the last settled record, which must be the first one that is read. */
  known: SettledNote | undefined;
  /** The first offset of the log. Reading starts there if `known` is not found. */
  low: bigint | undefined;
  /** Called when `inHand` becomes 0. */
  onDrained: () => void;
}

export const createOwnedPartition = (
  { topic, partition, start }: Assignment,
  more: Partial<OwnedPartition> = {},
): OwnedPartition => ({
  topic,
  partition,
  log: createPartitionLog(start),
  cursor: undefined,
  previous: undefined,
  state: "open",
  committed: start,
  inHand: 0,
  paused: false,
  history: undefined,
  suspects: 0,
  known: undefined,
  low: undefined,
  onDrained: ignore,
  ...more,
});

/** Whether the database may lack what was applied of a partition. `history`: as for `Source.readAgain`. */
export const isBehind = (partition: OwnedPartition, history: string | undefined): boolean =>
  history === undefined || partition.history !== history;

/** Resolves when the inbox has no message of these partitions in hand. */
export const drained = (partitions: readonly OwnedPartition[]): Promise<unknown> =>
  Promise.all(
    partitions
      .filter(({ inHand }) => inHand > 0)
      .map((partition) => new Promise<void>((resolve) => (partition.onDrained = resolve))),
  );
