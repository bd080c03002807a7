import { hasCode } from "../../errors.ts";
import type { Intake } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { CursorReader, IfWanted, PartitionCursor } from "./cursor-reader.ts";
import {
  nameOf,
  type Assignment,
  type KafkaRecord,
  type KafkaSession,
  type TopicPartition,
} from "./kafka-client.ts";
import type { OwnedPartition } from "./owned-partition.ts";

interface Waiting {
  readonly topics: Iterable<string>;
  readonly work: () => Promise<void> | void;
  readonly done: (result: Promise<void> | void) => void;
}

const retryMs = 1_000;
// To notice a topic that is created again while it has no new records.
const checkEveryMs = 10_000;

/** The partitions of a source with `offsets()`. */
export class CursorPartitions {
  readonly reader: CursorReader;
  readonly #intake: Intake;
  // Taking a partition can take long. Meanwhile, the group may give it to another member, and must not lose it to this one.
  readonly #wanted = new Map<string, Assignment>();
  readonly #taking = new Set<Promise<unknown>>();
  readonly #session = Promise.withResolvers<KafkaSession>();
  readonly #waiting: Waiting[] = [];
  #passing = false;
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(reader: CursorReader, intake: Intake) {
    this.reader = reader;
    this.#intake = intake;
  }

  /** Rejects if the topics cannot be read by cursors. */
  async start(session: KafkaSession): Promise<void> {
    const check = (): Promise<void> => this.reader.check(session);
    try {
      await check();
      // BrokerWatch reports brokers that do not answer.
      this.#timer = setInterval(() => void check().catch((error) => this.#endIfFinal(error)), checkEveryMs);
    } catch (error) {
      this.#stopped = true;
      throw error;
    } finally {
      this.#session.resolve(session);
    }
  }

  /**
   * Takes partitions with their cursors, as soon as the database and a broker answer. Leaves out those that are taken away
   * meanwhile. Rejects with `log-changed` if a person must confirm first.
   */
  async take(partitions: readonly Assignment[]): Promise<readonly OwnedPartition[]> {
    for (const partition of partitions) this.#wanted.set(nameOf(partition), partition);
    const taken = new Map<Assignment, OwnedPartition | undefined>();
    const isWanted = (partition: Assignment): boolean =>
      !this.#stopped && this.#wanted.get(nameOf(partition)) === partition;
    for (const partition of partitions) {
      const what = `${nameOf(partition)} is not read until database and broker answer`;
      const ifWanted: IfWanted = async (takeCursor) => {
        if (!isWanted(partition)) return undefined;
        const taking = takeCursor();
        this.#taking.add(taking);
        return taking.finally(() => this.#taking.delete(taking));
      };
      const take = (session: KafkaSession): Promise<OwnedPartition | undefined> =>
        this.reader.take(session, partition, ifWanted);
      taken.set(partition, await this.#retry(what, () => isWanted(partition), take));
    }
    return partitions.filter(isWanted).flatMap((partition) => taken.get(partition) ?? []);
  }

  /** Stops taking these partitions. */
  leave(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#wanted.delete(nameOf(partition));
  }

  /** Resolves when the database has answered all requests for cursors. A late one would lock out the next owner. */
  async answered(): Promise<void> {
    await Promise.allSettled(this.#taking);
  }

  /** The offsets of a partition went back from `next` to those of this record: ends the source. */
  async wentBack(cursor: PartitionCursor, record: KafkaRecord, next: bigint): Promise<void> {
    const session = await this.#session.promise;
    const error = await this.reader
      .wentBack(session, cursor, record, next)
      .catch((failure: unknown) => failure as Error);
    if (!this.#stopped) this.#intake.end(error);
  }

  /**
   * Runs `work` after all earlier work, once it is known that records of these topics came from the same logs as before. A
   * topic that was deleted and created again has the same name, and some clients continue reading without noticing. Never
   * runs it if the source has ended.
   */
  pass(topics: Iterable<string>, work: () => Promise<void> | void): Promise<void> {
    if (this.#stopped) return Promise.resolve();
    const passed = new Promise<void>((done) =>
      this.#waiting.push({ topics: this.reader.tells() ? topics : [], work, done }),
    );
    if (!this.#passing) void this.#passAll();
    return passed;
  }

  stop(): void {
    this.#stopped = true;
    clearInterval(this.#timer);
  }

  /** One check is enough for all records that were read before it. */
  async #passAll(): Promise<void> {
    this.#passing = true;
    while (this.#waiting.length > 0) {
      const list = this.#waiting.splice(0);
      for (const topic of new Set(list.flatMap(({ topics }) => [...topics]))) {
        const what = `${topic} is not read until the broker tells its id`;
        const check = (session: KafkaSession): Promise<void> => this.reader.check(session, [topic]);
        await this.#retry(what, () => !this.#stopped, check).catch((error) => this.#endIfFinal(error));
      }
      for (const { work, done } of list) done(this.#stopped ? undefined : work());
    }
    this.#passing = false;
  }

  /** Tries until it succeeds or is not wanted any more. Rejects if a retry cannot help. */
  async #retry<Result>(
    what: string,
    isWanted: () => boolean,
    action: (session: KafkaSession) => Promise<Result>,
  ): Promise<Result | undefined> {
    const session = await this.#session.promise;
    while (isWanted()) {
      try {
        return await action(session);
      } catch (error) {
        if (isFinal(error)) throw error;
        this.#intake.warn(`${what}: ${errorToLog(error)}`, error);
        await new Promise((resolve) => setTimeout(resolve, retryMs));
      }
    }
    return undefined;
  }

  #endIfFinal(error: unknown): void {
    if (this.#stopped || !isFinal(error)) return;
    this.stop();
    this.#intake.end(error as Error);
  }
}

const isFinal = (error: unknown): boolean => hasCode(error, "log-changed") || hasCode(error, "source-failed");
