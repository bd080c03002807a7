import assert from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import test from "node:test";
import { Kafka, logLevel, PartitionAssigners, type ConsumerConfig, type ISocketFactory } from "kafkajs";
import { InboxError } from "../../../src/errors.ts";
import { kafka, kafkajs, type KafkaClient, type KafkajsKafka } from "../../../src/kafka.ts";
import { connectKafka } from "./connect.ts";
import { assertCommitted, drive, eventually, identity, idOf, quickKafka, testTopic } from "./support.ts";

// What is this client's own; what all clients must do is in the files beside.

test("what the source sets itself, and what is no class or no configuration, is refused", () => {
  const config = { brokers: ["127.0.0.1:9092"] };
  assert.throws(() => kafkajs(new Kafka(config) as never, config), /Kafka must be the class/);
  assert.throws(() => kafkajs(Kafka, undefined as never), /config must be an object/);
  assert.throws(
    () => kafkajs(Kafka, config, { consumer: { groupId: "g" } }),
    /leave out groupId, which cannot be set here/,
  );
  assert.throws(
    () => kafkajs(Kafka, config, { consumer: { heartbeatInterval: 0 } }),
    /heartbeatInterval must be a whole number/,
  );
  const client = kafkajs(Kafka, config, { consumer: { rebalanceTimeout: 7_000 } });
  assert.equal(client.rebalanceTimeoutMs, 7_000);
});

type Listener = (event: { readonly payload: object }) => void;

/** kafkajs itself, but for a way to have its consumer say that it crashed. */
function crashing(): { readonly Kafka: KafkajsKafka; crash(payload: object): void } {
  let listeners: Listener[] = [];
  class Crashing extends Kafka {
    override consumer(config: ConsumerConfig): ReturnType<Kafka["consumer"]> {
      const consumer = super.consumer(config);
      const on = consumer.on.bind(consumer) as (event: string, listener: Listener) => unknown;
      return {
        ...consumer,
        on: ((event: string, listener: Listener) => {
          if (event === "consumer.crash") listeners = [...listeners, listener];
          return on(event, listener);
        }) as never,
      };
    }
  }
  return { Kafka: Crashing, crash: (payload) => listeners.forEach((listener) => listener({ payload })) };
}

test("a crash that the client does not mend ends the source with its error", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const { Kafka: Crashing, crash } = crashing();
  const client = kafkajs(Crashing, { brokers: at.brokers, logLevel: logLevel.NOTHING });
  const driven = await drive(t, kafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
  crash({ error: new Error("Snappy is not there"), restart: false });
  const error = await driven.ended;
  assert.ok(error instanceof InboxError && error.code === "source-failed", String(error));
  assert.match(error.message, /gave up: Snappy is not there/);
});

const findCoordinator = 10;
const syncGroup = 14;

/** A client whose connection is cut at the requests that `isCut` chooses, as by a broker that stops or starts. */
function cuttingClient(brokers: readonly string[], isCut: (apiKey: number) => boolean): KafkaClient {
  const socketFactory: ISocketFactory = ({ host, port, onConnect }) => {
    const socket = net.connect({ host, port }, onConnect);
    const write = socket.write.bind(socket) as (...args: unknown[]) => boolean;
    socket.write = (...args: unknown[]): boolean => {
      if (!isCut((args[0] as Buffer).readInt16BE(4))) return write(...args);
      // kafkajs looks at "end" only.
      socket.emit("end");
      socket.destroy();
      return true;
    };
    return socket;
  };
  return kafkajs(Kafka, { brokers, logLevel: logLevel.NOTHING, socketFactory, retry: { retries: 0 } });
}

test("a group whose coordinator is not found for a while does not end the source", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  let cuts = 0;
  const client = cuttingClient(at.brokers, (apiKey) => {
    if (cuts === 2 || apiKey !== findCoordinator) return false;
    cuts++;
    return true;
  });
  await at.publish([{ id: "after the cut" }]);
  const driven = await drive(t, kafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
  await driven.until("the message", () => driven.delivered.length === 1);
  assert.equal(cuts, 2);
  assert.match(driven.warnings.join(), /restarts: Failed to find group coordinator/);
});

test("a coordinator that is not found when the committed offsets are read does not end the source", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  let hasJoined = false;
  let questions = 0;
  const client = cuttingClient(at.brokers, (apiKey) => {
    hasJoined ||= apiKey === syncGroup;
    return hasJoined && apiKey === findCoordinator && ++questions <= 2;
  });
  await at.publish([{ id: "after the cut" }]);
  const driven = await drive(t, kafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
  await driven.until("the message", () => driven.delivered.length === 1);
  assert.match(driven.warnings.join(), /offsets could not be read: Failed to find group coordinator/);
});

test("ten restarts without a record between, though a broker answers, end the source", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const { Kafka: Crashing, crash } = crashing();
  const client = kafkajs(Crashing, { brokers: at.brokers, logLevel: logLevel.NOTHING });
  const driven = await drive(t, kafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
  for (let i = 0; i < 9; i++) crash({ error: new Error("again"), restart: true });
  await driven.until("a warning", () => driven.warnings.some((text) => /restarts: again/.test(text)));
  crash({ error: new Error("the last"), restart: true });
  assert.match(String(await driven.ended), /gave up/);
});

test("a slow broker that closes an old connection late does not break the next one", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  // The broker gets each request, and the end of a connection, later than the client restarts.
  const later = (action: () => unknown) => void setTimeout(action, 150);
  const slow = net.createServer({ allowHalfOpen: true }, (client) => {
    const [host, port] = at.brokers[0]!.split(":");
    const broker = net.connect({ host, port: Number(port) });
    client.on("data", (data) => later(() => broker.write(data))).on("end", () => later(() => broker.end()));
    client.on("error", () => broker.destroy());
    broker.on("error", () => client.destroy()).pipe(client);
  });
  await once(slow.listen(0, "127.0.0.1").unref(), "listening");
  t.after(() => void slow.close());
  const socketFactory: ISocketFactory = ({ onConnect }) =>
    net.connect((slow.address() as net.AddressInfo).port, "127.0.0.1", onConnect);
  let crashes = 0;
  const crashingOnce: typeof PartitionAssigners.roundRobin = (parts) => {
    const assigner = PartitionAssigners.roundRobin(parts);
    const assign: typeof assigner.assign = (group) =>
      crashes++ === 0
        ? Promise.reject(Object.assign(new Error("once"), { retriable: true }))
        : assigner.assign(group);
    return { ...assigner, assign };
  };
  const client = kafkajs(
    Kafka,
    { brokers: at.brokers, logLevel: logLevel.NOTHING, socketFactory, retry: { initialRetryTime: 50 } },
    { consumer: { partitionAssigners: [crashingOnce], sessionTimeout: 2_000, heartbeatInterval: 500 } },
  );
  await at.publish([{ id: "after the restart" }]);
  const driven = await drive(t, kafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
  await driven.until("the message", () => driven.delivered.length === 1);
  assert.match(driven.warnings.join(), /restarts: once/);
  assert.doesNotMatch(driven.warnings.join(), /Closed connection/);
});

test("restarts while the coordinator loads its groups do not count", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const { Kafka: Crashing, crash } = crashing();
  const client = kafkajs(Crashing, { brokers: at.brokers, logLevel: logLevel.NOTHING });
  const driven = await drive(t, kafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
  const loading = Object.assign(new Error("loading"), { type: "GROUP_LOAD_IN_PROGRESS" });
  for (let i = 0; i < 12; i++) crash({ error: loading, restart: true });
  for (let i = 0; i < 12; i++) crash({ error: new Error("wrapped", { cause: loading }), restart: true });
  for (let i = 0; i < 10; i++) crash({ error: new Error("something else"), restart: true });
  assert.match(String(await driven.ended), /gave up: something else/);
});

test("a group without committed offsets begins with what comes after, where that is asked for", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  await at.publish([{ id: "before" }]);
  const config = { brokers: at.brokers, logLevel: logLevel.NOTHING };
  const client = kafkajs(Kafka, config, { fromBeginning: false });
  const source = quickKafka({ client, topics: [at.topic], groupId: at.groupId, identity });
  const driven = await drive(t, source);
  driven.ackAll();
  // It has begun when it knows where.
  await eventually(
    () => source.progress().partitions[0]?.settledTo,
    (settledTo) => settledTo !== undefined,
  );
  await at.publish([{ id: "after" }]);
  assert.deepEqual((await driven.take(1)).map(idOf), ["after"]);
  await assertCommitted(at, 2);
});

test("partitions that a topic gets while the source runs are read", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const config = { brokers: at.brokers, logLevel: logLevel.NOTHING };
  const client = kafkajs(Kafka, config, { consumer: { metadataMaxAge: 200, heartbeatInterval: 200 } });
  const source = quickKafka({ client, topics: [at.topic], groupId: at.groupId, identity });
  const driven = await drive(t, source);
  driven.ackAll();
  await at.publish([{ id: "old" }]);
  await driven.take(1);
  await at.admin.createPartitions({ topicPartitions: [{ topic: at.topic, count: 3 }] });
  const { producer } = await connectKafka(t, "fresh", at.brokers);
  // One request each: if a new partition is not served yet, the producer sends the whole request again.
  for (const partition of [1, 2]) {
    const message = { partition, value: "v", headers: { "message-id": `new${partition}` } };
    await producer.send({ topic: at.topic, messages: [message] });
  }
  assert.deepEqual((await driven.take(2)).map(idOf).sort(), ["new1", "new2"]);
  for (const partition of [0, 1, 2]) await assertCommitted(at, 1, partition);
});
