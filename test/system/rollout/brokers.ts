import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect as connectNats, nanos } from "@nats-io/transport-node";
import { connect as connectRabbitmq } from "amqplib";
import type { TestContext } from "node:test";
import { connectKafka } from "../../brokers/kafka/connect.ts";
import { createTopic } from "../../brokers/kafka/create-topic.ts";
import { ownService, type Broker } from "../../support/services/service.ts";

/** A broker of the test's own, with the topic, queue or stream `payments`. */
export interface Payments {
  readonly broker: Broker<unknown>;
  readonly address: string;
  /** Resolves when the broker has stored them. It connects anew, because the broker may have restarted. */
  publish(bodies: readonly string[]): Promise<void>;
}

/** Each resolves with `undefined` if it has skipped the test. */
export const brokers: Record<string, (t: TestContext) => Promise<Payments | undefined>> = {
  async nats(t) {
    const broker = await ownService(t, "nats");
    if (broker === undefined) return undefined;
    const address = broker.facts.url;
    const admin = await connectNats({ servers: address });
    const { streams, consumers } = await jetstreamManager(admin);
    await streams.add({ name: "payments", subjects: ["payments"] });
    await consumers.add("payments", {
      durable_name: "billing",
      ack_policy: "explicit",
      ack_wait: nanos(5_000),
    });
    await admin.close();
    async function publish(bodies: readonly string[]): Promise<void> {
      const connection = await connectNats({ servers: address });
      const stored = bodies.map((body) => jetstream(connection).publish("payments", body));
      await Promise.all(stored).finally(() => connection.close());
    }
    return { broker, address, publish };
  },

  async rabbitmq(t) {
    const broker = await ownService(t, "rabbitmq");
    if (broker === undefined) return undefined;
    const address = broker.facts.url;
    async function publish(bodies: readonly string[]): Promise<void> {
      const connection = await connectRabbitmq(address);
      const channel = await connection.createConfirmChannel();
      await channel.assertQueue("payments", { durable: true });
      for (const body of bodies) channel.sendToQueue("payments", Buffer.from(body), { persistent: true });
      await channel.waitForConfirms().finally(() => connection.close());
    }
    await publish([]);
    return { broker, address, publish };
  },

  async kafka(t) {
    const broker = await ownService(t, "kafka");
    if (broker === undefined) return undefined;
    const { brokers: addresses } = broker.facts;
    const { admin } = await connectKafka(t, "admin", addresses);
    await createTopic(admin, { topic: "payments", numPartitions: 4 });
    async function publish(bodies: readonly string[]): Promise<void> {
      const { producer } = await connectKafka(t, "shop", addresses);
      await producer.send({ topic: "payments", acks: -1, messages: bodies.map((value) => ({ value })) });
      await producer.disconnect();
    }
    return { broker, address: addresses[0]!, publish };
  },
};
