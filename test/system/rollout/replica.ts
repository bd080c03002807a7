// A service as the guides write it, with default settings: GitHub's webhooks, and the broker that BROKER names.
import { jetstream } from "@nats-io/jetstream";
import { connect as connectNats } from "@nats-io/transport-node";
import { connect as connectRabbitmq } from "amqplib";
import { Kafka, logLevel } from "kafkajs";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { defineConsumer, formats, sql, type RouteDefinition } from "../../../src/index.ts";
import { kafka, kafkajs } from "../../../src/kafka.ts";
import { nats } from "../../../src/nats.ts";
import { rabbitmq } from "../../../src/rabbitmq.ts";
import { github } from "../../../src/senders.ts";

const { BROKER = "", BROKER_ADDRESS: address = "", SCHEMA: schema = "", SECRET: secret } = process.env;

const sources: Record<string, NonNullable<RouteDefinition["source"]>> = {
  kafka: (route) =>
    kafka({
      ...route,
      client: kafkajs(Kafka, { brokers: [address], logLevel: logLevel.NOTHING }),
      topics: ["payments"],
      groupId: "billing",
    }),
  rabbitmq: (route) => rabbitmq({ ...route, client: () => connectRabbitmq(address), queue: "payments" }),
  async nats(route, { onClose }) {
    const connection = await connectNats({ servers: address, maxReconnectAttempts: -1 });
    onClose(() => connection.close());
    return nats({ ...route, jetstream: jetstream(connection), stream: "payments", consumer: "billing" });
  },
};

/** Slow, so that each stop finds handlers running. */
const book = async ({ id }: { readonly id: string }) => {
  await sleep(100);
  return sql`insert into booked values (${id})`;
};

const billing = defineConsumer({
  name: "billing",
  schema,
  pool: (url) => new pg.Pool({ connectionString: url, options: `-c search_path=${schema}` }),
  routes: {
    github: { webhook: github({ secret }), handler: book },
    payments: {
      source: sources[BROKER]!,
      format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/id" }),
      handler: book,
    },
  },
});

const service = await billing.start({ host: "127.0.0.1" });
await service.finished;
