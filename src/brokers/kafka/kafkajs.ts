import type { Admin, ISocketFactory, Kafka as KafkaClass } from "kafkajs";
import { ignore, invalidOption } from "../../errors.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { answerWithin, within } from "../../util/within.ts";
import {
  checkTopics,
  gaveUp,
  metadataEveryMs,
  type ClientEvents,
  type ClientRequest,
  type KafkaClient,
  type KafkaSession,
  type TopicConfig,
} from "./kafka-client.ts";
import { checkConfig, timeIn } from "./kafka-options.ts";
import { assignerByTopic } from "./kafkajs-assigner.ts";
import { attempt, KafkajsBatches } from "./kafkajs-batches.ts";
import { KafkajsMembership } from "./kafkajs-membership.ts";
import type { KafkajsKafka } from "./kafkajs-shapes.ts";
import { createKafkajsSockets } from "./kafkajs-sockets.ts";
import { askGroupOffsets, createKafkajsWatermarks } from "./kafkajs-watermarks.ts";
import { topicConfigOf } from "./kept.ts";
import { errorToLog } from "../../message/error-text.ts";
import { aFlag, anything, checkOptions } from "../../util/options/option-rules.ts";
import { pauseAfterFailure } from "../pause-after-failure.ts";
import { isFinal, isLoading, isPassing } from "./kafkajs-errors.ts";

/** The configuration for `new Kafka(...)`: `brokers`, `clientId`, `ssl`, `sasl`, … */
export type KafkajsConfig = Readonly<Record<string, unknown>>;

export interface KafkajsOptions {
  /** Whether a new group starts at the first record, or only with new ones. Default true. */
  readonly fromBeginning?: boolean | undefined;
  /**
   * The configuration for `kafka.consumer(...)`, without `groupId`: `sessionTimeout`, `heartbeatInterval`, `maxBytes`, …
   * One fetch returns up to 4 MiB (`maxBytes`), and new partitions are found within 10 seconds (`metadataMaxAge`). Do
   * not set `partitionAssigners`: the member that assigns partitions may then skip topics that it does not read, and
   * those show as stuck.
   */
  readonly consumer?: Readonly<Record<string, unknown>> | undefined;
}

// kafkajs restarts forever. If it restarts this often without a record, although a broker answers, it will not recover.
const maxRestarts = 10;
const restartMs = 1_000;
// Partitions take turns, with small batches, so that none of them has to wait long.
const concurrentBatches = 50;
const mostRecords = 100;
const configTimeoutMs = 10_000;
// With the pauses between them, about four seconds.
const leastReachTries = 7;
// How long to wait for brokers when disconnecting.
const leaveMs = 5_000;

/**
 * Uses `kafkajs`. `Kafka` is its class. Throws `invalid-option`.
 *
 * @remarks
 * kafkajs notices a broker that hangs only after its `requestTimeout`, 30 seconds by default. If producers use LZ4,
 * Snappy or ZSTD without a registered codec, the service stops at the first such batch. A `socketFactory` must return a
 * normal Node.js socket, because the inbox watches the socket.
 */
export function kafkajs(
  Kafka: KafkajsKafka,
  config: KafkajsConfig,
  options: KafkajsOptions = {},
): KafkaClient {
  checkOptions("kafkajs: ", options, { fromBeginning: aFlag, consumer: anything });
  if (typeof Kafka !== "function") refuseOption("kafkajs: Kafka must be the class of kafkajs", Kafka);
  checkConfig("kafkajs", config);
  const { consumer = {} } = options;
  checkConfig("kafkajs", consumer, ["groupId"]);
  const heartbeatMs = timeIn(consumer, "heartbeatInterval") ?? 3_000;
  const make = (more: object): KafkaClass => new Kafka({ ...config, ...more } as never) as KafkaClass;
  const given = { make, config, options, heartbeatMs };
  return {
    name: "kafkajs",
    startsAt: options.fromBeginning === false ? "latest" : "earliest",
    rebalanceTimeoutMs: timeIn(consumer, "rebalanceTimeout") ?? 60_000,
    reach: (signal) => reach(given, signal),
    open: (request, events) => open(given, request, events),
    topicConfig: (topic) => askTopicConfig(given, topic),
  };
}

interface Given {
  readonly make: (more: object) => KafkaClass;
  readonly config: KafkajsConfig;
  readonly options: KafkajsOptions;
  readonly heartbeatMs: number;
}

function checkVersion(admin: Admin): void {
  // Only version 1 has this method. That version cannot subscribe to a list of topics.
  if ("getTopicMetadata" in admin)
    throw invalidOption("kafkajs 1 is too old for a source. Run: npm install kafkajs@2");
}

/** Connects once, without the retries of kafkajs. Those cannot be cancelled, and take 20 seconds to report a refused connection. */
async function reach({ make, config }: Given, signal: AbortSignal): Promise<void> {
  const sockets = createKafkajsSockets(undefined, config["socketFactory"] as ISocketFactory | undefined);
  const admin = make({ socketFactory: sockets.factory, retry: { retries: 0 } }).admin();
  checkVersion(admin);
  admin.on("admin.network.request_timeout", sockets.timedOut);
  // Each try takes the next broker of the list.
  const tries = Math.max(leastReachTries, Array.isArray(config["brokers"]) ? config["brokers"].length : 0);
  signal.addEventListener("abort", sockets.close);
  try {
    for (let failures = 1; ; failures++) {
      signal.throwIfAborted();
      try {
        return await admin.connect();
      } catch (error) {
        if (failures === tries || isFinal(error)) throw error;
      }
      await pauseAfterFailure(Math.min(failures, 5), signal);
    }
  } finally {
    signal.removeEventListener("abort", sockets.close);
    await within(admin.disconnect(), leaveMs).catch(ignore);
    sockets.close();
  }
}

async function open(given: Given, request: ClientRequest, events: ClientEvents): Promise<KafkaSession> {
  const { make, config, options, heartbeatMs } = given;
  const { groupId, facts } = request;
  const topics = [...request.topics];
  let isStopped = false;
  let isClosing = false;
  let restarts = 0;
  const stopped = (): boolean => isStopped;
  const closing = (): boolean => isClosing;

  const makeSocket = config["socketFactory"] as ISocketFactory | undefined;
  const sockets = createKafkajsSockets(() => batches.beforeJoin(), makeSocket);
  const kafka = make({ socketFactory: sockets.factory });
  const admin = kafka.admin();
  checkVersion(admin);
  const consumer = kafka.consumer({
    partitionAssigners: [assignerByTopic((topic) => partitionsOfOthers(admin, topic, events))],
    metadataMaxAge: metadataEveryMs,
    // A long fetch delays heartbeats, and so the start of a rebalance.
    maxWaitTimeInMs: 500,
    // kafkajs decodes a whole fetch at once, into objects of several times its size. Its own limit is 10 MB.
    maxBytes: 4 * 1024 * 1024,
    ...options.consumer,
    groupId,
    retry: retryOf(given, closing),
  });
  const watermarks = createKafkajsWatermarks(admin);
  const { fromBeginning = true } = options;
  const parts = { groupId, fromBeginning, consumer, admin, watermarks, events, stopped, closing };
  const membership = new KafkajsMembership(parts);
  const batches = new KafkajsBatches({
    ...parts,
    membership,
    heartbeatMs,
    mostAtOnce: Math.min(mostRecords, facts.maxInHand),
    progress: () => (restarts = 0),
  });

  admin.on("admin.network.request_timeout", sockets.timedOut);
  consumer.on("consumer.network.request_timeout", sockets.timedOut);
  consumer.on("consumer.group_join", ({ payload }) => {
    events.alive();
    void membership.joined(payload.memberAssignment);
  });
  consumer.on("consumer.heartbeat", () => events.alive());
  consumer.on("consumer.rebalancing", () => void membership.handBack());
  consumer.on("consumer.start_batch_process", ({ payload }) => batches.filtered(payload));
  consumer.on("consumer.crash", ({ payload: { error, restart } }) => {
    membership.lost();
    batches.ended();
    if (isClosing) return;
    if (!restart) {
      if (!isPassing(error)) return events.failed(gaveUp(error));
      setTimeout(run, restartMs);
    }
    events.warn(`The Kafka client restarts: ${errorToLog(error)}`, error);
    if (isLoading(error)) return;
    // Count restarts only while a broker answers. BrokerWatch limits the time without one.
    admin.listTopics().then((existing) => {
      if (++restarts < maxRestarts) return;
      // The last error may only be a consequence of the restarts.
      const gone = topics.find((topic) => !existing.includes(topic));
      const text = `The topic ${gone} does not exist any more.`;
      events.failed(gaveUp(gone === undefined ? error : new Error(text, { cause: error })));
    }, ignore);
  });

  async function leave(): Promise<void> {
    isClosing = true;
    await within(consumer.disconnect(), leaveMs).catch(ignore);
    await within(admin.disconnect(), leaveMs).catch(ignore);
    sockets.close();
  }

  try {
    await admin.connect();
    checkTopics(topics, await admin.listTopics());
    await consumer.connect();
    // A seek determines where reading starts. This option is for later, if the broker deletes the next records: then
    // continue with the first one that is left.
    await consumer.subscribe({ topics, fromBeginning: true });
  } catch (error) {
    await leave();
    throw error;
  }

  // Joining the group can take long, if other members must first give partitions back.
  let running = Promise.resolve();
  function run(): void {
    if (isClosing) return;
    running = consumer
      .run({
        autoCommit: false,
        eachBatchAutoResolve: false,
        partitionsConsumedConcurrently: concurrentBatches,
        eachBatch: (payload) => batches.take(payload),
      })
      .catch((error: unknown) => {
        if (!isClosing) events.failed(gaveUp(error));
      });
  }
  run();

  return {
    commit: (positions) => batches.commit(positions),
    pause: (partition) => batches.pause(partition),
    resume: (partition) => batches.resume(partition),
    seek: async (position) => batches.seek(position),
    watermarks,
    partitions: async (topic) => (await admin.fetchTopicOffsets(topic)).length,
    groupOffsets: () => askGroupOffsets(admin, groupId, topics),
    // kafkajs uses a version of the protocol without topic ids.
    identify: async () => ({ clusterId: (await admin.describeCluster()).clusterId, topicId: undefined }),
    async stop() {
      // Stopping the consumer would leave the group before the last commit, so only pause it.
      isStopped = true;
      attempt(() => consumer.pause(topics.map((topic) => ({ topic }))));
    },
    async close() {
      if (isClosing) return;
      isClosing = true;
      // If kafkajs disconnects while it joins for the first time, it joins anyway.
      await within(running, leaveMs);
      await leave();
    },
  };
}

/** Counts the partitions of a topic that only other members read. If that fails, the group must still get its other topics. */
async function partitionsOfOthers(admin: Admin, topic: string, events: ClientEvents): Promise<number> {
  try {
    // With a list of topics, the client would forget all others, also for requests that are running.
    const { topics } = await admin.fetchTopicMetadata();
    return topics.find(({ name }) => name === topic)?.partitions.length ?? 0;
  } catch (error) {
    events.warn(
      `Other members subscribe to ${topic}, and are given none of its partitions: ${errorToLog(error)}`,
      error,
    );
    return 0;
  }
}

/** Uses the retry options of the user, but never restarts a client that is closing. */
function retryOf({ config, options }: Given, closing: () => boolean): object {
  const { restartOnFailure, ...retry } = {
    retries: 5,
    ...(config["retry"] as object | undefined),
    ...(options.consumer?.["retry"] as object | undefined),
  } as { readonly restartOnFailure?: (error: Error) => Promise<boolean> };
  return {
    ...retry,
    restartOnFailure: async (error: Error) => !closing() && ((await restartOnFailure?.(error)) ?? true),
  };
}

/** Asks for the configuration of a topic over a separate connection. */
async function askTopicConfig({ make, config }: Given, topic: string): Promise<TopicConfig> {
  const sockets = createKafkajsSockets(undefined, config["socketFactory"] as ISocketFactory | undefined);
  const admin = make({ socketFactory: sockets.factory }).admin();
  admin.on("admin.network.request_timeout", sockets.timedOut);
  try {
    const asking = admin.connect().then(() => topicConfigOf(admin, topic));
    return await answerWithin(asking, configTimeoutMs, "asking for the configuration of a topic");
  } finally {
    await within(admin.disconnect(), leaveMs).catch(ignore);
    sockets.close();
  }
}
