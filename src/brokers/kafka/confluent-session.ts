import { setTimeout as sleep } from "node:timers/promises";
import { ignore, InboxError } from "../../errors.ts";
import { failedAs, type StartFailure } from "../../inbox/start-failure.ts";
import { within } from "../../util/within.ts";
import { AddedPartitions } from "./confluent-added.ts";
import { ConfluentCommits } from "./confluent-commits.ts";
import { askGroupOffsets } from "./confluent-offsets.ts";
import { ConfluentPauses } from "./confluent-pauses.ts";
import { ConfluentRebalance } from "./confluent-rebalance.ts";
import {
  call,
  type ConfluentConfig,
  type ConfluentConsumer,
  type ConfluentError,
  type ConfluentMessage,
  type ConfluentMetadata,
  type ConfluentModule,
  type ConfluentPartition,
} from "./confluent-shapes.ts";
import { ConfluentTopicIds } from "./confluent-topic-ids.ts";
import { Turns } from "./confluent-turns.ts";
import {
  checkTopics,
  gaveUp,
  metadataEveryMs,
  type ClientEvents,
  type ClientRequest,
  type GroupOffsets,
  type KafkaSession,
  type LogIdentity,
  type Position,
  type TopicPartition,
  type Watermarks,
} from "./kafka-client.ts";
import { errorToLog } from "../../message/error-text.ts";

const requestTimeoutMs = 5_000;
// A poll blocks one of Node's few threads for this time.
const pollMs = 200;
// Pausing throws away records that were fetched ahead, so do not pause for shorter waits.
const pauseAfterMs = 1_000;
const commitAnswerMs = 2_000;
const leaveMs = 15_000;
// A member counts as having left after this long without a rebalance. A slow broker can need longer.
const quietMs = 1_000;
// With 4 MiB, a run was a sixth slower and took 20 MB less.
const mostQueuedKilobytes = 16_384;

/**
 * Errors that librdkafka retries forever without success: a fatal one, a group without a valid offset while
 * `auto.offset.reset` is `error`, members with another assignment strategy, an invalid group or session timeout, and no right
 * to use the topic or the group.
 */
const finalErrors: ReadonlySet<number> = new Set([-150, -140, 23, 24, 26, 29, 30]);

/** Errors for a topic that may be missing. Without a broker, librdkafka also reports them for topics that exist. */
const maybeMissing: ReadonlySet<number> = new Set([-190, -188, 3]);

/** librdkafka forgets metadata after three intervals. The age here is the one that its own interval gives. */
const frequentMetadata = {
  "topic.metadata.refresh.interval.ms": metadataEveryMs,
  "metadata.max.age.ms": 900_000,
};

/** Judges the error that the client has reported while it connected. A silent broker causes none for ten seconds. */
function failureIn(text: string): StartFailure {
  if (/transport failure|resolution|refused/i.test(text)) return "unreachable";
  return /authenticat|SSL/i.test(text) ? "refused" : "silent";
}

interface PollResult {
  readonly count: number;
  /** Resolves when the source has room for more. It is in an object, so that `await` does not wait for it. */
  readonly room: Promise<unknown>;
}

interface EndOfPartition extends TopicPartition {
  readonly offset: number;
}

/** A member of a group that uses the classic API of `@confluentinc/kafka-javascript`. Call `start` first. */
export class ConfluentSession implements KafkaSession {
  readonly #request: ClientRequest;
  readonly #events: ClientEvents;
  readonly #consumer: ConfluentConsumer;
  readonly #topicIds: ConfluentTopicIds;
  readonly #turns = new Turns();
  readonly #commits = new ConfluentCommits();
  readonly #added = new AddedPartitions();
  readonly #pauses: ConfluentPauses;
  readonly #rebalance: ConfluentRebalance;
  /** Partitions whose end was reached since the last poll. */
  readonly #ends: EndOfPartition[] = [];
  #lastError = "";
  #seeking: Promise<unknown> = Promise.resolve();
  #polling: Promise<void> = Promise.resolve();
  #asking: Promise<readonly GroupOffsets[]> | undefined;
  #stopped = false;
  #closing = false;
  #closed: Promise<void> | undefined;

  constructor(
    module: ConfluentModule,
    config: ConfluentConfig,
    request: ClientRequest,
    events: ClientEvents,
  ) {
    this.#request = request;
    this.#events = events;
    this.#topicIds = new ConfluentTopicIds(module, config);
    // An object as the second argument would disable the topic settings in `config`, such as auto.offset.reset.
    const made = new module.KafkaConsumer(this.#consumerConfig(config) as never, undefined as never);
    const consumer = (this.#consumer = made as ConfluentConsumer);
    consumer.on("event.error", (error: ConfluentError) => {
      // "All brokers are down" follows the error that says why.
      if (failureIn(this.#lastError) === "silent") this.#lastError = error.message;
      this.#report(error);
    });
    consumer.on("partition.eof", (end: EndOfPartition) => void this.#ends.push(end));
    const pauses = (this.#pauses = new ConfluentPauses(consumer, events.warn));
    const closing = (): boolean => this.#closing;
    this.#rebalance = new ConfluentRebalance({ consumer, events, turns: this.#turns, pauses, closing });
  }

  async start(connectTimeoutMs: number): Promise<void> {
    await this.#connect(connectTimeoutMs);
    this.#consumer.setDefaultConsumeTimeout(pollMs);
    this.#consumer.setDefaultIsTimeoutOnlyForFirstMessage(true);
    this.#consumer.subscribe(this.#request.topics);
    this.#polling = this.#pollUntilClosed();
    this.#polling.catch((error: unknown) => this.#events.failed(error as Error));
  }

  commit(positions: readonly Position[]): Promise<void> {
    return this.#commits.send(this.#consumer, positions);
  }

  pause(partition: TopicPartition): void {
    this.#pauses.rest(partition, true);
  }

  resume(partition: TopicPartition): void {
    this.#pauses.rest(partition, false);
  }

  async seek({ topic, partition, offset }: Position): Promise<void> {
    const position = { topic, partition, offset: Number(offset) };
    let sought: Promise<unknown> | undefined;
    await this.#turns.between(() => {
      sought = call((done) => this.#consumer.seek(position, requestTimeoutMs, done));
      this.#seeking = Promise.allSettled([this.#seeking, sought]);
    });
    await sought;
  }

  /** librdkafka knows the id of the cluster, but the package has no call for it. */
  async identify(topic: string): Promise<LogIdentity> {
    return { clusterId: undefined, topicId: await this.#topicIds.ask(topic) };
  }

  async watermarks({ topic, partition }: TopicPartition): Promise<Watermarks> {
    try {
      const { lowOffset, highOffset } = await call<{ lowOffset: number; highOffset: number }>((done) =>
        this.#consumer.queryWatermarkOffsets(topic, partition, requestTimeoutMs, done),
      );
      return { low: BigInt(lowOffset), high: BigInt(highOffset) };
    } catch (error) {
      const { code } = error as ConfluentError;
      if (!maybeMissing.has(code) || (await this.partitions(topic)) > 0) throw error;
      throw new InboxError("source-failed", `The topic ${topic} does not exist any more.`, { cause: error });
    }
  }

  groupOffsets(): Promise<readonly GroupOffsets[]> {
    return (this.#asking ??= this.#askOffsets().finally(() => (this.#asking = undefined)));
  }

  async #askOffsets(): Promise<readonly GroupOffsets[]> {
    const all: TopicPartition[] = [];
    for (const topic of this.#request.topics) {
      const count = await this.partitions(topic);
      for (let partition = 0; partition < count; partition++) all.push({ topic, partition });
    }
    if (all.length === 0) throw new Error("No broker tells the partitions of the topics.");
    const offsets = await askGroupOffsets(this.#consumer, all, requestTimeoutMs);
    if (this.#added.areLeftOut(offsets))
      this.#joinAnew().catch((error: unknown) => this.#events.failed(error as Error));
    return offsets;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#pauses.hold();
  }

  close(): Promise<void> {
    this.#stopped = true;
    return (this.#closed ??= this.#leaveAfterCommits());
  }

  /** The broker always rebalances when a member leaves. */
  async #joinAnew(): Promise<void> {
    const unlessStopped = (action: () => unknown): Promise<void> =>
      this.#turns.between(() => void (this.#stopped || action()));
    if (this.#stopped || this.#consumer.rebalanceProtocol() === "COOPERATIVE") return;
    await unlessStopped(() => this.#consumer.unsubscribe());
    // During a rebalance, librdkafka puts that off, and forgets it if `subscribe` comes meanwhile. It does not tell when it has left.
    let last: Promise<void>;
    do {
      last = this.#rebalance.answered();
      await last;
      await sleep(quietMs);
    } while (last !== this.#rebalance.answered());
    await unlessStopped(() => this.#consumer.subscribe(this.#request.topics));
  }

  #consumerConfig(config: ConfluentConfig): object {
    const { groupId, facts } = this.#request;
    const kilobytes = Math.min(mostQueuedKilobytes, Math.ceil(facts.maxInHandBytes / 1_024));
    return {
      "queued.max.messages.kbytes": Math.max(1_024, kilobytes),
      "queued.min.messages": Math.max(1_000, Math.min(20_000, facts.maxInHand)),
      "auto.offset.reset": "earliest",
      ...("topic.metadata.refresh.interval.ms" in config ? {} : frequentMetadata),
      ...config,
      "group.id": groupId,
      "enable.auto.commit": false,
      "enable.auto.offset.store": false,
      "enable.partition.eof": true,
      rebalance_cb: (error: ConfluentError, partitions: readonly TopicPartition[]) =>
        this.#rebalance.on(error, partitions),
      offset_commit_cb: (error: ConfluentError | undefined, partitions: readonly ConfluentPartition[]) =>
        this.#commits.answered(error, partitions),
    };
  }

  async #connect(connectTimeoutMs: number): Promise<void> {
    const metadata = await call<ConfluentMetadata>((done) =>
      this.#consumer.connect({ timeout: connectTimeoutMs }, done),
    ).catch((error: unknown) => {
      const text = this.#lastError || errorToLog(error);
      throw failedAs(failureIn(this.#lastError), new Error(text, { cause: error }));
    });
    try {
      const existing = metadata.topics.map(({ name }) => name);
      checkTopics(this.#request.topics, existing);
    } catch (error) {
      await call((done) => this.#consumer.disconnect(done));
      throw error;
    }
  }

  async partitions(topic: string): Promise<number> {
    const { topics } = await call<ConfluentMetadata>((done) =>
      this.#consumer.getMetadata({ topic, timeout: requestTimeoutMs }, done),
    );
    return topics.find(({ name }) => name === topic)?.partitions.length ?? 0;
  }

  #report(error: ConfluentError): void {
    if (!finalErrors.has(error.code) && error.isFatal !== true) {
      return this.#events.warn(`The Kafka client reports: ${errorToLog(error)}`, error);
    }
    this.#events.failed(gaveUp(error));
  }

  /** Polls even while the source has no room. Otherwise, the group would consider this member dead. */
  async #pollUntilClosed(): Promise<void> {
    let resumedAt = 0;
    while (!this.#closing) {
      const { room, count } = await this.#poll();
      if (this.#stopped) continue;
      if (await within(room, pauseAfterMs)) {
        // After a pause, let the first partitions deliver something before the others resume.
        if (count > 0 || performance.now() - resumedAt > pauseAfterMs) this.#pauses.follow();
        continue;
      }
      this.#pauses.hold();
      await this.#pollUntilRoom(room);
      resumedAt = performance.now();
      if (!this.#stopped && !this.#closing) this.#pauses.release();
    }
  }

  /** All partitions are paused, but records that were fetched before may still arrive. */
  async #pollUntilRoom(first: Promise<unknown>): Promise<void> {
    let room = first;
    while (!this.#closing) {
      const more = await this.#poll();
      room = Promise.all([room, more.room]);
      if (await within(room, 0)) return;
    }
  }

  #poll(): Promise<PollResult> {
    return this.#turns.poll(
      () => this.#receive(),
      (messages) => ({ room: this.#handOver(messages), count: messages.length }),
    );
  }

  async #receive(): Promise<readonly ConfluentMessage[]> {
    const count = Math.min(1_000, Math.max(50, this.#request.facts.maxInHand));
    // Records from before a seek must not arrive after it.
    await this.#seeking;
    try {
      return await call<readonly ConfluentMessage[]>((done) => this.#consumer.consume(count, done));
    } catch (error) {
      this.#report(error as ConfluentError);
      await sleep(pollMs);
      return [];
    }
  }

  /** Hands over the result of one poll. Resolves when the source has room for more. */
  #handOver(messages: readonly ConfluentMessage[]): Promise<void> {
    const ends = this.#ends.splice(0);
    for (const partition of [...messages, ...ends]) this.#pauses.gave(partition);
    if (this.#stopped || (messages.length === 0 && ends.length === 0)) return Promise.resolve();
    const room = this.#events.records(
      messages.map((message) => ({ ...message, offset: BigInt(message.offset) })),
    );
    for (const end of ends) this.#events.readTo({ ...end, offset: BigInt(end.offset) });
    return room;
  }

  /**
   * librdkafka repeats a commit until a broker answers. `disconnect` waits for that and blocks a thread, so that not even
   * `process.exit()` works. So disconnect only after all commits were answered.
   */
  async #leaveAfterCommits(): Promise<void> {
    if (await within(this.#commits.settled(), commitAnswerMs)) return this.#leave();
    this.#events.warn(
      "No broker has answered a commit of offsets. The Kafka client cannot end before that, and continues in the background.",
    );
    this.#consumer.unsubscribe();
    void this.#commits
      .settled()
      .then(() => this.#leave())
      .catch(ignore);
  }

  async #leave(): Promise<void> {
    this.#closing = true;
    await this.#polling.catch(ignore);
    // An earlier rebalance may still wait for messages in hand, and `disconnect` would wait for its answer.
    await this.#rebalance.answered();
    // The package does not guard these calls against a disconnect, which frees what they use.
    await this.#asking?.catch(ignore);
    this.#topicIds.close();
    const ended = call((done) => this.#consumer.disconnect(done));
    if (await within(ended, leaveMs)) return;
    this.#events.warn(`The Kafka client did not end within ${leaveMs} ms.`);
  }
}
