// A service as the guides write it, whose broker is at 127.0.0.1:BROKER_PORT. It never calls process.exit.
import { connect as connectSocket } from "node:net";
import { once } from "node:events";
import pg from "pg";
import { defineConsumer, formats, type RouteDefinition } from "../../src/index.ts";

const { BROKER, BROKER_PORT, DATABASE_URL } = process.env;
const address = `127.0.0.1:${BROKER_PORT}`;
const topics = { topics: ["orders"], groupId: "shop" };

type MakeSource = NonNullable<RouteDefinition["source"]>;

const brokers: Record<string, () => Promise<MakeSource>> = {
  async rabbitmq() {
    const [{ connect }, { rabbitmq }] = [await import("amqplib"), await import("../../src/rabbitmq.ts")];
    return (route) => rabbitmq({ ...route, client: () => connect(`amqp://${address}`), queue: "orders" });
  },
  async nats() {
    const { connect } = await import("@nats-io/transport-node");
    const [{ jetstream }, { nats }] = [await import("@nats-io/jetstream"), await import("../../src/nats.ts")];
    return async (route, { onClose }) => {
      const connection = await connect({ servers: address, maxReconnectAttempts: -1 });
      onClose(() => connection.close());
      return nats({ ...route, jetstream: jetstream(connection), stream: "SHOP", consumer: "shop" });
    };
  },
  async sqs() {
    const [{ SQSClient }, { sqs }] = [await import("@aws-sdk/client-sqs"), await import("../../src/sqs.ts")];
    const endpoint = `http://${address}`;
    const config = { endpoint, region: "eu-west-1", credentials: { accessKeyId: "a", secretAccessKey: "b" } };
    return (route) => sqs({ ...route, client: new SQSClient(config), queueUrl: `${endpoint}/1/orders` });
  },
  async pubsub() {
    const { localPubsub } = await import("../support/pubsub-client.ts");
    const { pubsub } = await import("../../src/pubsub.ts");
    return (route) => pubsub({ ...route, client: localPubsub(address), subscription: "orders" });
  },
  async kafkajs() {
    const [{ Kafka }, { kafka, kafkajs }] = [await import("kafkajs"), await import("../../src/kafka.ts")];
    return (route) => kafka({ ...route, ...topics, client: kafkajs(Kafka, { brokers: [address] }) });
  },
  async confluent() {
    const { loadConfluent } = await import("../support/services/confluent.ts");
    const { kafka, confluent } = await import("../../src/kafka.ts");
    const client = confluent(loadConfluent() as never, { "bootstrap.servers": address });
    return (route) => kafka({ ...route, ...topics, client });
  },
  own: async () => (route) => ({
    name: "own",
    format: route.identity,
    start: async () => void (await once(connectSocket(Number(BROKER_PORT), "127.0.0.1"), "data")),
    settle: async () => undefined,
    stop: async () => undefined,
    close: async () => undefined,
  }),
};

const format = formats.json({ producer: "shop", idPath: "/id", keyPath: "/id" });
const consumer = defineConsumer({
  name: `shop-${process.pid}`,
  pool: () => new pg.Pool({ connectionString: DATABASE_URL, max: 3 }),
  routes: { orders: { source: await brokers[BROKER!]!(), format, handler: () => undefined } },
});
try {
  const service = await consumer.start({ port: 0, host: "127.0.0.1" });
  console.log(service.port === undefined ? "never listened" : `health: ${(await service.health()).status}`);
  await service.finished;
} catch (error) {
  console.log(`start failed: ${String(error)}`);
}
