import { within } from "../../util/within.ts";
import type { CursorPartitions } from "./cursor-partitions.ts";
import { nameOf, type Assignment, type TopicPartition } from "./kafka-client.ts";
import type { KafkaRun } from "./kafka-run.ts";
import { drained, isBehind, type OwnedPartition } from "./owned-partition.ts";
import type { PartitionTaker } from "./partition-taker.ts";

export interface AssignmentsParts {
  readonly run: KafkaRun;
  readonly taker: PartitionTaker;
  /** With `offsets()`. */
  readonly cursors: CursorPartitions | undefined;
  /** Commits the offsets of these partitions, within a time in milliseconds. */
  readonly commit: (partitions: readonly OwnedPartition[], timeoutMs: number) => Promise<void>;
  /** Called when messages of a partition must not be handed over any more. */
  readonly drop: (partition: OwnedPartition) => void;
}

/** The partitions that the group has given to this process. */
export class Assignments {
  readonly #parts: AssignmentsParts;
  readonly #owned = new Map<string, OwnedPartition>();

  constructor(parts: AssignmentsParts) {
    this.#parts = parts;
  }

  all(): readonly OwnedPartition[] {
    return [...this.#owned.values()];
  }

  find(partition: TopicPartition): OwnedPartition | undefined {
    return this.#owned.get(nameOf(partition));
  }

  /** Finds a partition if its records may be handed over now. */
  findOpen(partition: TopicPartition): OwnedPartition | undefined {
    const found = this.find(partition);
    return found?.state === "open" ? found : undefined;
  }

  /** Owns a partition, in place of an earlier assignment of the same one. */
  own(partition: OwnedPartition): void {
    const old = this.find(partition);
    if (old !== undefined) this.retire(old);
    this.#owned.set(nameOf(partition), partition);
  }

  /** Ends an assignment. Its unsettled records are read again, here or by the next owner. */
  retire(partition: OwnedPartition): void {
    partition.state = "gone";
    this.#parts.drop(partition);
    if (this.find(partition) === partition) this.#owned.delete(nameOf(partition));
  }

  /** Takes new partitions, and resolves with where to start reading. */
  async assigned(assignments: readonly Assignment[]): Promise<readonly Assignment[]> {
    const taken = await (this.#parts.cursors ?? this.#parts.taker).take(assignments);
    for (const partition of taken) this.own(partition);
    // The database has not answered yet. Nothing is handed over until it is known where to start.
    void this.#takeAgain(
      taken.filter((partition) => this.#isUnknown(partition)),
      "unread",
    );
    return taken.map(({ topic, partition, log }) => ({ topic, partition, start: log.next() }));
  }

  /**
   * Reads partitions again that were read while the database server had another history, from where the database knows
   * them. `undefined`: all partitions.
   */
  readAgain(history: string | undefined): void {
    const isDue = (partition: OwnedPartition): boolean =>
      partition.state === "open" && partition.log.begin() !== undefined && isBehind(partition, history);
    void this.#takeAgain(this.all().filter(isDue), "read");
  }

  /** Finishes messages in hand, commits the offsets, and lets the partitions go. */
  async revoked(partitions: readonly TopicPartition[]): Promise<void> {
    const { run, cursors, commit, drop } = this.#parts;
    const { revokeTimeoutMs } = run.settings;
    cursors?.leave(partitions);
    const closing = partitions.flatMap((partition) => this.find(partition) ?? []);
    const startedAt = performance.now();
    for (const partition of closing) {
      partition.state = "closing";
      drop(partition);
    }
    // The client may give less time than this, so commit first what is settled already.
    const committed = commit(closing, revokeTimeoutMs);
    await within(Promise.all([drained(closing), cursors?.answered()]), revokeTimeoutMs);
    await committed;
    const leftMs = revokeTimeoutMs - (performance.now() - startedAt);
    await commit(closing, Math.max(1_000, leftMs));
    for (const partition of closing) this.retire(partition);
  }

  #isUnknown({ history, log }: OwnedPartition): boolean {
    return (
      history === undefined && log.next() !== undefined && this.#parts.run.intake.knownLogs !== undefined
    );
  }

  /** Hands nothing more of these partitions over until they were taken again. */
  async #takeAgain(old: readonly OwnedPartition[], as: "unread" | "read"): Promise<void> {
    if (old.length === 0) return;
    const { run, drop } = this.#parts;
    for (const partition of old) {
      partition.state = "moving";
      drop(partition);
    }
    // A copy of a message in hand would get the outcome of the first one, which may have met the old server.
    await within(drained(old), run.settings.revokeTimeoutMs);
    // The group may take partitions away during each wait. A cursor that is taken after that would lock out the new owner.
    const kept = (): readonly OwnedPartition[] => old.filter(({ state }) => state === "moving");
    const assignments = kept().map(({ topic, partition, log }) => ({ topic, partition, start: log.begin() }));
    if (assignments.length === 0) return;
    try {
      const taken = await this.#take(assignments, as);
      const names = new Set(kept().map(nameOf));
      for (const partition of taken) if (names.has(nameOf(partition))) this.#moveTo(partition);
    } catch (error) {
      run.intake.end(error as Error);
    }
  }

  async #take(assignments: readonly Assignment[], as: "unread" | "read"): Promise<readonly OwnedPartition[]> {
    const { taker, cursors } = this.#parts;
    if (cursors === undefined) return taker.take(assignments, as);
    return (await Promise.all(assignments.map((one) => cursors.take([one])))).flat();
  }

  /** Goes on with a partition that was taken again. */
  #moveTo(partition: OwnedPartition): void {
    const { run, taker } = this.#parts;
    if (this.find(partition)?.paused === true) run.session?.resume(partition);
    partition.state = "moving";
    this.own(partition);
    void taker.move(partition);
  }

  /** Another process owns these partitions already. */
  lost(partitions: readonly TopicPartition[]): void {
    this.#parts.cursors?.leave(partitions);
    for (const owned of partitions.flatMap((partition) => this.find(partition) ?? [])) this.retire(owned);
  }
}
