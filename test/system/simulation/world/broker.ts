import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect as connectNats } from "@nats-io/transport-node";
import { connect as connectAmqp } from "amqplib";

/** A broker as the producer and the operator use it. All seeds share one. */
export interface Broker {
  readonly url: string;
  create(queue: string): Promise<void>;
  publish(queue: string, text: string): Promise<unknown>;
  remove(queue: string): Promise<unknown>;
  close(): Promise<void>;
}

export async function natsBroker(url: string): Promise<Broker> {
  const connection = await connectNats({ servers: url });
  const manager = await jetstreamManager(connection, { timeout: 60_000 });
  const client = jetstream(connection, { timeout: 60_000 });
  return {
    url,
    async create(name) {
      await manager.streams.add({ name, subjects: [name], storage: "memory" });
      // What a killed process had in flight comes again after a second.
      await manager.consumers.add(name, { durable_name: "service", ack_policy: "explicit", ack_wait: 1e9 });
    },
    publish: (queue, text) => client.publish(queue, text),
    remove: (queue) => manager.streams.delete(queue),
    close: () => connection.close(),
  };
}

export async function rabbitmqBroker(url: string): Promise<Broker> {
  const connection = await connectAmqp(url);
  const channel = await connection.createConfirmChannel();
  return {
    url,
    create: async (queue) => void (await channel.assertQueue(queue)),
    publish(queue, text) {
      channel.sendToQueue(queue, Buffer.from(text));
      return channel.waitForConfirms();
    },
    remove: (queue) => channel.deleteQueue(queue),
    close: () => connection.close(),
  };
}
