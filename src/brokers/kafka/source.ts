import type { Source } from "../../inbox/source.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import { GroupConsumer } from "./group-consumer.ts";
import { kafkaSettings, type KafkaOptions, type KafkaSettings } from "./kafka-options.ts";

/** How far the source has come in a partition. */
export interface PartitionProgress {
  /** The topic's name. */
  readonly topic: string;
  /** The partition's number. */
  readonly partition: number;
  /** Everything below this offset is settled. */
  readonly settledTo: bigint | undefined;
  /** The offset that the broker is known to have. */
  readonly committed: bigint | undefined;
  /** Records that were read and are not settled. */
  readonly unsettled: number;
  /** Whether reading pauses, because too many records wait behind an unsettled one. */
  readonly paused: boolean;
}

export interface KafkaProgress {
  /** The partitions that this process reads. */
  readonly partitions: readonly PartitionProgress[];
  /** Messages that wait in memory for a retry. */
  readonly waiting: number;
  /** Parts of records that are not messages, counted by reason. */
  readonly ignored: Readonly<Record<string, number>>;
}

export interface KafkaSource extends Source {
  /** Returns how far the source is. */
  progress(): KafkaProgress;
}

/**
 * Reads records of Kafka topics as a member of a consumer group. It commits the offset of the first record that is not
 * settled. Throws `invalid-option`. `start` rejects with `source-failed` if no broker answers or a topic does not exist.
 *
 * @remarks
 * The client keeps polling during a slow handler. Other records of the partition continue, up to 100,000 records past
 * the slow one. The route's `maxInHand` and `maxInHandBytes` limit the records in memory.
 *
 * The committed offset is normally about a second behind, but a slow record holds it back. When a partition moves to
 * another process, the old process gets 15 seconds to finish the messages that it has begun, and commits their offsets.
 * If one broker hangs, reading continues once other brokers take over.
 *
 * If routes with one `groupId` read different topics, each topic's partitions are shared out among the processes that
 * read that topic. The source looks for new partitions every 10 seconds.
 *
 * With `protect: offsets()`, a message's id is `TOPIC-ID/PARTITION/OFFSET`, and its producer is the topic. The source
 * still commits the group's offsets to Kafka, but only for your monitoring. A process whose partition another group has
 * taken over stands still even after that group stops. After you have confirmed a `log-changed`, the source reads a new
 * topic from its start, or one partition from the offset that `accept` names.
 */
export function kafka(options: KafkaOptions): KafkaSource {
  return createKafkaSource(kafkaSettings(options));
}

/** The same, with limits that a test can change. */
export function createKafkaSource(settings: KafkaSettings): KafkaSource {
  const items = settings.format && createItemReader(settings.format);
  let consumer: GroupConsumer | undefined;
  return {
    name: `kafka:${settings.topics.join(",")}`,
    byOffset: items === undefined,
    format: settings.format,
    tenant: settings.tenant,
    async start(intake) {
      consumer = new GroupConsumer(settings, items, intake);
      await consumer.start();
    },
    settle: async (settlements) => consumer?.settle(settlements),
    stop: async () => consumer?.stop(),
    close: async () => consumer?.close(),
    lag: async () => consumer?.lag(),
    backlog: async () => consumer?.backlog(),
    settledRecords: () => consumer?.settledRecords() ?? [],
    readAgain: (history) => consumer?.readAgain(history) ?? [],
    progress: () => ({
      ...(consumer?.progress() ?? { partitions: [], waiting: 0 }),
      ignored: items?.ignored() ?? {},
    }),
  };
}
