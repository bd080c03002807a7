import { nameOf, type TopicPartition } from "./kafka-client.ts";
import type { ConfluentConsumer } from "./confluent-shapes.ts";
import { errorToLog } from "../../message/error-text.ts";

/**
 * Pauses and resumes partitions. librdkafka keeps a partition paused when it is taken away and assigned again. Without
 * keeping track, it would never be read again.
 */
export class ConfluentPauses {
  readonly #consumer: ConfluentConsumer;
  readonly #warn: (message: string, cause?: unknown) => void;
  readonly #resting = new Set<string>();
  readonly #paused = new Set<string>();
  readonly #given = new Set<string>();
  #holding = false;
  /** The partitions that are resumed before the others. */
  #first: ReadonlySet<string> | undefined;

  constructor(consumer: ConfluentConsumer, warn: (message: string, cause?: unknown) => void) {
    this.#consumer = consumer;
    this.#warn = warn;
  }

  /** Pauses all partitions, including those that are assigned later. */
  hold(): void {
    this.#holding = true;
    this.assigned(this.#consumer.assignments());
  }

  /**
   * Resumes the partitions that have delivered nothing in this round, or all if there are none. Each pause throws away
   * fetched records, so without this, the partitions that answer first would be read again and again, and others never.
   */
  release(): void {
    this.#holding = false;
    const all = this.#consumer.assignments();
    const hungry = all.map(nameOf).filter((name) => !this.#given.has(name) && !this.#resting.has(name));
    // Every partition has delivered something, so a new round starts.
    if (hungry.length === 0) this.#given.clear();
    this.#first = hungry.length === 0 ? undefined : new Set(hungry);
    this.assigned(all);
  }

  /** Resumes the others, too. */
  follow(): void {
    if (this.#first === undefined) return;
    this.#first = undefined;
    this.assigned(this.#consumer.assignments());
  }

  /** A partition has delivered records, or has no more. */
  gave(partition: TopicPartition): void {
    this.#given.add(nameOf(partition));
  }

  /** Pauses or resumes a single partition. */
  rest(partition: TopicPartition, rests: boolean): void {
    if (rests) this.#resting.add(nameOf(partition));
    else this.#resting.delete(nameOf(partition));
    this.assigned([partition]);
  }

  /** Call it when partitions were assigned. */
  assigned(partitions: readonly TopicPartition[]): void {
    this.#bring(
      partitions,
      (name) => this.#holding || this.#resting.has(name) || this.#first?.has(name) === false,
    );
  }

  /** Call it before partitions are taken away. */
  unassigning(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#resting.delete(nameOf(partition));
    this.#bring(partitions, () => false);
  }

  #bring(partitions: readonly TopicPartition[], mustPause: (name: string) => boolean): void {
    const paused = this.#paused;
    const names = partitions.map(nameOf);
    const toPause = partitions.filter((_, i) => mustPause(names[i]!) && !paused.has(names[i]!));
    const toResume = partitions.filter((_, i) => !mustPause(names[i]!) && paused.has(names[i]!));
    try {
      if (toPause.length > 0) this.#consumer.pause(toPause);
      for (const partition of toPause) paused.add(nameOf(partition));
      if (toResume.length > 0) this.#consumer.resume(toResume);
      for (const partition of toResume) paused.delete(nameOf(partition));
    } catch (error) {
      this.#warn(`Partitions could not be paused or resumed: ${errorToLog(error)}`, error);
    }
  }
}
