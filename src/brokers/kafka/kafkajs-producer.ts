import type { ISocketFactory, Kafka as KafkaClass, Producer } from "kafkajs";
import { ignore } from "../../errors.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { checkConfig } from "./kafka-options.ts";
import type { KafkajsKafka } from "./kafkajs-shapes.ts";
import { createKafkajsSockets } from "./kafkajs-sockets.ts";
import { failureOf, type KafkaProducer, type OutgoingRecord, type SendFailure } from "./kafka-producer.ts";

/** A producer of kafkajs, and its running requests. */
interface Session {
  readonly producer: Promise<Producer>;
  readonly requests: Set<Promise<unknown>>;
}

const mostDoubtful = 1_000;
const closed: SendFailure = { error: new Error("The producer is closed."), kind: "not-sent" };

/**
 * Uses `kafkajs`. `config` is for `new Kafka(...)`, and `producer` for `kafka.producer(...)`, such as `createPartitioner`.
 * Throws `invalid-option`.
 *
 * It does not use the retries of kafkajs. After the leader of a partition has changed, a retry can confirm records that were
 * never sent. The relay sends them again instead. It does not use the idempotence of kafkajs either. After a lost answer,
 * kafkajs reuses sequence numbers for other records, and the broker confirms and drops those as duplicates.
 */
export function kafkajsProducer(
  Kafka: KafkajsKafka,
  config: Readonly<Record<string, unknown>>,
  producer: Readonly<Record<string, unknown>> = {},
): KafkaProducer {
  if (typeof Kafka !== "function") refuseOption("kafkajsProducer: Kafka must be the class of kafkajs", Kafka);
  checkConfig("kafkajsProducer", config);
  checkConfig("kafkajsProducer", producer, ["idempotent", "transactionalId", "retry"]);
  const sockets = createKafkajsSockets(undefined, config["socketFactory"] as ISocketFactory | undefined);
  return replaceableProducer(async () => {
    const kafka = new Kafka({
      requestTimeout: 15_000,
      ...config,
      socketFactory: sockets.factory,
    } as never) as KafkaClass;
    const made = kafka.producer({ allowAutoTopicCreation: false, ...producer, retry: { retries: 0 } });
    made.on("producer.network.request_timeout", sockets.timedOut);
    await made.connect();
    return made;
  });
}

/**
 * A producer of kafkajs asks for every topic that it has ever used. If one of them is deleted or forbidden, it fails for all.
 * So after such an error it is replaced, and the topic is tried with a producer of its own until that works.
 */
function replaceableProducer(start: () => Promise<Producer>): KafkaProducer {
  const doubtful = new Set<string>();
  let shared: Session | undefined;
  let isConnected = false;

  function sharedSession(): Session {
    if (shared !== undefined) return shared;
    const session = (shared = openSession(start));
    session.producer.catch(() => forget(session));
    return session;
  }

  function forget(session: Session): void {
    if (shared === session) shared = undefined;
  }

  async function sendAlone(
    topic: string,
    records: readonly OutgoingRecord[],
  ): Promise<SendFailure | undefined> {
    const session = openSession(start);
    const failure = await sendWith(session, records);
    void endSession(session);
    if (doubtful.size >= mostDoubtful) doubtful.clear();
    if (isAboutTopic(failure)) doubtful.add(topic);
    else doubtful.delete(topic);
    return failure;
  }

  async function send(records: readonly OutgoingRecord[]): Promise<SendFailure | undefined> {
    const topic = records[0]?.topic ?? "";
    if (!isConnected) return closed;
    if (doubtful.has(topic)) return sendAlone(topic, records);
    const session = sharedSession();
    const failure = await sendWith(session, records);
    if (!isAboutTopic(failure)) return failure;
    if (shared === session) void endSession(session);
    forget(session);
    return sendAlone(topic, records);
  }

  return {
    name: "kafkajs",
    async connect() {
      isConnected = true;
      await sharedSession().producer;
    },
    async send(records) {
      // Some partitions may have stored their records.
      const failure = await send(records);
      const ofEach = failure && records.length > 1 ? { ...failure, mayBeStored: true } : failure;
      return records.map(() => ofEach);
    },
    async close() {
      const last = shared;
      shared = undefined;
      isConnected = false;
      // A send that still runs would connect again, and keep the process alive.
      if (last !== undefined) await endSession(last);
    },
  };
}

const openSession = (start: () => Promise<Producer>): Session => ({ producer: start(), requests: new Set() });

/** Disconnects when the running requests have their answers. Never rejects. */
async function endSession({ producer, requests }: Session): Promise<void> {
  await Promise.allSettled(requests);
  await producer.then((made) => made.disconnect()).catch(ignore);
}

function sendWith(
  { producer, requests }: Session,
  records: readonly OutgoingRecord[],
): Promise<SendFailure | undefined> {
  const messages = records.map(({ key, value, headers }) => ({ key, value, headers }));
  const request: Promise<SendFailure | undefined> = producer
    .then((made) => made.send({ topic: records[0]?.topic ?? "", acks: -1, messages }))
    .then(() => undefined, failureOf)
    .finally(() => requests.delete(request));
  requests.add(request);
  return request;
}

const isAboutTopic = (failure: SendFailure | undefined): boolean =>
  failure?.kind === "no-topic" || failure?.kind === "forbidden";
