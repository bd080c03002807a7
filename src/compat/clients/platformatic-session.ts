import { delayAfter, type Delays } from "../../util/back-off.ts";
import { InboxError } from "../../errors.ts";
import type {
  ClientEvents,
  ClientRequest,
  KafkaSession,
  TopicPartition,
  Watermarks,
} from "../../brokers/kafka/kafka-client.ts";
import { createPlatformaticMembership, type Joined } from "./platformatic-membership.ts";
import { createPlatformaticReader } from "./platformatic-reader.ts";
import { isFinal, textOf, warningOf, type PlatformaticConsumer } from "./platformatic-shapes.ts";
import type { PlatformaticConsumerClass } from "./platformatic.ts";
import { within } from "../../util/within.ts";

/** The checked arguments of `platformatic`. */
export interface Settings {
  readonly Consumer: PlatformaticConsumerClass;
  readonly config: Readonly<Record<string, unknown>>;
  readonly fromBeginning: boolean;
  readonly cooperative: boolean;
  readonly revokeTimeoutMs: number;
}

const mostRecords = 100;
const delays: Delays = { delayMs: 100, factor: 2, maxDelayMs: 2_000, jitter: 0 };
// How long a broker that is away may hold the end up.
const leaveMs = 5_000;
const earliest = -2n;
const latest = -1n;

/** Connects and joins the group. */
export async function open(
  settings: Settings,
  request: ClientRequest,
  events: ClientEvents,
): Promise<KafkaSession> {
  const { config, fromBeginning, cooperative, revokeTimeoutMs } = settings;
  const { topics, groupId, facts } = request;
  let stopped = false;
  let closing = false;
  let joining = false;
  let commits: Promise<unknown> = Promise.resolve();

  const make = (more: object): PlatformaticConsumer => {
    const Consumer = settings.Consumer as new (options: object) => PlatformaticConsumer;
    const client = new Consumer({ ...config, groupId, autocommit: false, ...more });
    client.topics.trackAll(...topics);
    return client;
  };
  const group = make({ protocolsMetadata: () => membership.beforeJoin() });
  // With tries of its own it would join again, and send a commit of the old generation as the new one's.
  const offsets = make({ retries: 0 });
  const fetching = make({ retries: 0 });
  const clients = [group, offsets, fetching];

  const watermarks = async (partition: TopicPartition): Promise<Watermarks> => {
    const [low, high] = await Promise.all([offsetAt(partition, earliest), offsetAt(partition, latest)]);
    return { low, high };
  };
  async function offsetAt({ topic, partition }: TopicPartition, timestamp: bigint): Promise<bigint> {
    const asked = { topics: [topic], partitions: { [topic]: [partition] }, timestamp };
    const listed = await offsets.listOffsets(asked).catch((error: unknown) => {
      throw missingIn(error) === undefined
        ? error
        : new InboxError("source-failed", `The topic ${topic} does not exist.`, { cause: error });
    });
    const offset = listed.get(topic)?.[partition];
    if (offset === undefined) throw new Error(`There is no partition ${partition} of ${topic}.`);
    return offset;
  }

  const membership = createPlatformaticMembership({
    group,
    offsets,
    watermarks,
    events,
    cooperative,
    fromBeginning,
    revokeTimeoutMs,
    closing: () => closing,
    ready: () => reader.wake(),
  });
  const number = (name: string, fallback: number): number =>
    typeof config[name] === "number" ? config[name] : fallback;
  const reader = createPlatformaticReader({
    client: fetching,
    topics,
    watermarks,
    events,
    limits: {
      maxBytes: number("maxBytes", Math.max(1_048_576, Math.min(16_777_216, facts.maxInHandBytes))),
      maxBytesPerPartition: number("maxBytesPerPartition", 1_048_576),
      minBytes: number("minBytes", 1),
      maxWaitTime: number("maxWaitTime", 500),
    },
    mostOfOne: Math.min(mostRecords, facts.maxInHand),
    owned: () => membership.owned(),
    stopped: () => stopped || closing,
    grown: () => void join(),
  });

  /** The client joins again by itself, until that fails once. */
  async function join(): Promise<void> {
    if (joining) return;
    joining = true;
    for (let failures = 1; !closing; failures++) {
      try {
        await group.joinGroup({});
        break;
      } catch (error) {
        if (closing) break;
        if (isFinal(error)) {
          const text = `The Kafka client gave up: ${textOf(error)}`;
          events.failed(new InboxError("source-failed", text, { cause: error }));
          break;
        }
        events.warn(...warningOf("The group could not be joined", error));
        await new Promise((resolve) => setTimeout(resolve, delayAfter(delays, failures, Math.random)));
      }
    }
    joining = false;
  }

  group.on("consumer:group:join", (payload: Joined) => membership.joined(payload));
  group.on("consumer:heartbeat:end", () => events.alive());
  group.on("error", () => void join());
  for (const client of [offsets, fetching]) client.on("error", () => undefined);

  try {
    await offsets.metadata({ topics: [...topics], autocreateTopics: false });
  } catch (error) {
    closing = true;
    await closeAll(clients);
    const unknown = missingIn(error);
    const text =
      unknown === undefined
        ? `No Kafka broker can be used: ${textOf(error)}`
        : `These topics do not exist: ${unknown}.`;
    throw new InboxError("source-failed", text, { cause: error });
  }
  void join();

  async function commit(positions: Parameters<KafkaSession["commit"]>[0]): Promise<void> {
    const { member } = membership;
    if (member === undefined) throw new Error("The group has not been joined yet.");
    // This client never joins: what it sends is sent as the member that read it, whatever happened since.
    offsets.memberId = member.memberId;
    offsets.generationId = member.generationId;
    const list = positions.map((position) => ({ ...position, leaderEpoch: -1 }));
    await offsets.commit({ offsets: list }).catch((cause: unknown) => {
      throw new Error(textOf(cause), { cause });
    });
  }

  return {
    commit(positions) {
      const committed = commits.then(() => commit(positions));
      commits = committed.catch(() => undefined);
      return committed;
    },
    pause(partition) {
      const reading = membership.get(partition);
      if (reading !== undefined) reading.paused = true;
    },
    resume(partition) {
      const reading = membership.get(partition);
      if (reading !== undefined) reading.paused = false;
      reader.wake();
    },
    async seek(position) {
      const reading = membership.get(position);
      if (reading?.next === undefined) throw new Error("The partition is not being read yet.");
      // The reader drops what it has fetched from another position.
      reading.next = position.offset;
      reader.wake();
    },
    watermarks,
    async partitions(topic) {
      const metadata = await offsets.metadata({ topics: [topic], autocreateTopics: false });
      return metadata.topics.get(topic)?.partitions.length ?? 0;
    },
    async identify(topic) {
      offsets.clearMetadata();
      const metadata = await offsets.metadata({ topics: [topic], autocreateTopics: false });
      return { clusterId: metadata.id, topicId: metadata.topics.get(topic)?.id };
    },
    async stop() {
      stopped = true;
    },
    async close() {
      if (closing) return;
      closing = true;
      await closeAll(clients);
    },
  };
}

/** The topic that a broker says is not there. */
const missingIn = (error: unknown): string | undefined => /Unknown topic (\S+)\./.exec(textOf(error))?.[1];

/** Leaves the group with the first. */
async function closeAll(clients: readonly PlatformaticConsumer[]): Promise<void> {
  for (const client of clients) await within(client.close(true), leaveMs).catch(() => false);
}
