import { InboxError } from "../../errors.ts";
import type { BacklogPart, Delivery, Intake, SettledNote, Settlement } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { ItemReader } from "../../message/formats/read-items.ts";
import { Assignments } from "./assignments.ts";
import { createBrokerWatch, type BrokerWatch } from "./broker-watch.ts";
import { createCommitter, type Committer } from "./committer.ts";
import { CursorPartitions } from "./cursor-partitions.ts";
import { createCursorReader } from "./cursor-reader.ts";
import type { ClientEvents, KafkaRecord, Position } from "./kafka-client.ts";
import type { KafkaSettings } from "./kafka-options.ts";
import type { KafkaRun } from "./kafka-run.ts";
import { reportKept } from "./kept.ts";
import { MessageQueue, type RecordMessage } from "./message-queue.ts";
import { backlogOf, countUnsettled } from "./partition-backlog.ts";
import { logName, PartitionTaker } from "./partition-taker.ts";
import { RecordReader } from "./record-reader.ts";

// A shutdown must not wait long for brokers that are away.
const lastCommitMs = 5_000;

/** Reads topics as a member of a consumer group, until the source is closed. */
export class GroupConsumer {
  readonly #run: KafkaRun;
  readonly #cursors: CursorPartitions | undefined;
  readonly #assignments: Assignments;
  readonly #reader: RecordReader;
  readonly #queue: MessageQueue;
  readonly #committer: Committer;
  readonly #watch: BrokerWatch;
  readonly #starting = new AbortController();
  #stopping: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  constructor(settings: KafkaSettings, items: ItemReader | undefined, intake: Intake) {
    const run: KafkaRun = (this.#run = { settings, intake, session: undefined, stopped: false });
    const { offsets } = intake;
    const cursors = offsets && new CursorPartitions(createCursorReader(offsets, settings, intake), intake);
    const queue = (this.#queue = new MessageQueue(run));
    const taker = new PartitionTaker(run);
    const committer = createCommitter({
      intervalMs: settings.commitIntervalMs,
      owned: () => assignments.all(),
      send: async (positions) => {
        await run.session?.commit(positions);
        this.#watch.alive();
      },
      refused: (error) =>
        intake.warn(`The broker did not accept a commit of offsets: ${errorToLog(error)}`, error),
    });
    const assignments = new Assignments({
      run,
      taker,
      cursors,
      commit: committer.flush,
      drop: (partition) => queue.drop(partition),
    });
    this.#cursors = cursors;
    this.#committer = committer;
    this.#assignments = assignments;
    this.#reader = new RecordReader({ run, assignments, taker, cursors, items, settled: committer.touch });
    this.#watch = createBrokerWatch({
      timeoutMs: settings.brokerTimeoutMs,
      ask: async () => {
        for (const topic of settings.topics) await run.session?.watermarks({ topic, partition: 0 });
      },
      warn: intake.warn,
      failed: (error) => this.#fail(error),
    });
  }

  async start(): Promise<void> {
    const run = this.#run;
    const { client, topics, groupId } = run.settings;
    const { signal } = this.#starting;
    try {
      await client.reach?.(signal);
      await reportKept(client, topics, run.intake);
      signal.throwIfAborted();
      run.session = await client.open({ topics, groupId, facts: run.intake.facts, signal }, this.#events());
      signal.throwIfAborted();
      await this.#cursors?.start(run.session);
    } catch (error) {
      this.#watch.stop();
      await run.session?.close();
      run.session = undefined;
      if (error instanceof InboxError) throw error;
      const text = `No Kafka broker can be used: ${errorToLog(error)}`;
      throw new InboxError("source-failed", text, { cause: error });
    }
  }

  settle(settlements: readonly (readonly [Delivery, Settlement])[]): void {
    for (const [delivery, settlement] of settlements) {
      const message = this.#queue.take(delivery);
      if (message !== undefined) this.#settleOne(message, settlement);
    }
    this.#queue.freed();
  }

  stop(): Promise<void> {
    return (this.#stopping ??= this.#stopReading());
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#leave());
  }

  /** Counts the records that are not settled, whether they were read or not. */
  async lag(): Promise<number | undefined> {
    const { session, stopped } = this.#run;
    const partitions = this.#assignments.all();
    // Without a partition, only the other members know.
    if (session === undefined || stopped || partitions.length === 0) return undefined;
    const counts = await Promise.all(
      partitions.map(async (one) => countUnsettled(await session.watermarks(one), one.log.settledTo())),
    );
    this.#watch.alive();
    return counts.reduce((sum, count) => sum + count, 0);
  }

  /** See `Source.backlog`. */
  async backlog(): Promise<readonly BacklogPart[] | undefined> {
    if (this.#run.stopped) return undefined;
    const all = await this.#run.session?.groupOffsets();
    return all?.map((offsets) => backlogOf(offsets, this.#assignments.find(offsets), this.#queue.isFull));
  }

  settledRecords(): readonly SettledNote[] {
    // A partition that is read again is noted once the group's offset has gone back, too. Until then, another process that
    // trusts the note would skip what the database lacks.
    this.#committer.touch();
    return this.#assignments.all().flatMap((partition) => {
      const { cursor, committed, history } = partition;
      if (history === undefined || (cursor === undefined && committed === undefined)) return [];
      const last = partition.log.lastSettled();
      const log = cursor?.position.log ?? logName(this.#run.settings.groupId, partition);
      return last === undefined ? [] : [{ log, ...last, next: partition.log.settledTo(), history }];
    });
  }

  /** See `Source.readAgain`. */
  readAgain(history: string | undefined): readonly Delivery[] {
    this.#assignments.readAgain(history);
    return this.#queue.moving(history);
  }

  progress() {
    return {
      partitions: this.#assignments.all().map(({ topic, partition, log, committed, paused }) => ({
        topic,
        partition,
        committed,
        paused,
        settledTo: log.settledTo(),
        unsettled: log.unsettled,
      })),
      waiting: this.#queue.delayed,
    };
  }

  #events(): ClientEvents {
    return {
      assigned: (partitions) => this.#assignments.assigned(partitions),
      revoked: (partitions) => this.#assignments.revoked(partitions),
      lost: (partitions) => this.#assignments.lost(partitions),
      records: (records) => this.#receive(records),
      readTo: (position) => this.#readTo(position),
      alive: () => this.#watch.alive(),
      warn: (text, cause) => this.#run.intake.warn(text, cause),
      failed: (error) => this.#fail(error),
    };
  }

  #fail(error: Error): void {
    if (!this.#run.stopped) this.#run.intake.end(error);
  }

  async #receive(records: readonly KafkaRecord[]): Promise<void> {
    this.#watch.alive();
    const handOver = async (list: readonly KafkaRecord[]): Promise<void> => {
      if (!this.#run.stopped) await this.#queue.add(this.#reader.read(list));
    };
    if (this.#cursors === undefined) return handOver(records);
    // A partition may be taken away and assigned again while its records wait for the check. Then they are read again, too.
    // So are those that arrive while it moves back.
    const owners = records.map((record) => this.#assignments.findOpen(record));
    const isCurrent = (record: KafkaRecord, i: number): boolean =>
      owners[i] !== undefined && this.#assignments.find(record) === owners[i];
    const topics = new Set(records.map(({ topic }) => topic));
    await this.#cursors.pass(topics, () => handOver(records.filter(isCurrent)));
  }

  #readTo(position: Position): void {
    if (this.#cursors === undefined) return this.#reader.readTo(position);
    const owner = this.#assignments.findOpen(position);
    if (owner === undefined) return;
    // After the records that were delivered before.
    void this.#cursors.pass([], () => {
      if (this.#assignments.find(position) === owner) this.#reader.readTo(position);
    });
  }

  #settleOne(message: RecordMessage, settlement: Settlement): void {
    const { partition, entry } = message;
    // Another assignment reads this record again.
    if (partition.state === "gone") return;
    if (settlement.kind === "ack") {
      partition.log.settle(entry);
      if (!this.#run.stopped) this.#reader.pauseOrResume(partition);
      this.#committer.touch();
    } else if (!this.#run.stopped && partition.state === "open") {
      if (settlement.kind === "retry") this.#queue.retry(message, settlement.afterMs);
      else this.#queue.deliverAgain({ ...message, redelivered: false });
    }
  }

  async #stopReading(): Promise<void> {
    this.#run.stopped = true;
    this.#starting.abort();
    this.#cursors?.stop();
    this.#queue.stop();
    await this.#run.session?.stop();
  }

  async #leave(): Promise<void> {
    await this.stop();
    this.#watch.stop();
    await this.#committer.flush(this.#assignments.all(), lastCommitMs);
    this.#committer.stop();
    await this.#run.session?.close();
    for (const partition of this.#assignments.all()) this.#assignments.retire(partition);
  }
}
