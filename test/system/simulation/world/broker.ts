import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect as connectNats } from "@nats-io/transport-node";
import { connect as connectAmqp } from "amqplib";
import type { Broker as Server } from "../../../support/services/broker.ts";
import { deliveryLimit } from "../protocol.ts";
import type { Setup } from "../setup.ts";

/** A broker as the producer and the operator use it. */
export interface Broker {
  readonly url: string;
  create(queue: string, setup: Setup): Promise<void>;
  /** Keeps the order of the calls for each key. */
  publish(queue: string, text: string, key: string): Promise<unknown>;
  readonly addPartitions?: (queue: string) => Promise<void>;
  remove(queue: string): Promise<unknown>;
  /** Rejects unless these queues are there. */
  check(queues: readonly string[]): Promise<unknown>;
  /** Kills it and starts it again. Only a broker that serves one stage alone has this. */
  readonly crash?: (() => Promise<void>) | undefined;
  close(): Promise<void>;
}

export async function natsBroker(url: string, own: Server<unknown> | undefined): Promise<Broker> {
  const connection = await connectNats({ servers: url, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
  const manager = await jetstreamManager(connection, { timeout: 60_000 });
  // A request that is sent while the server is down gets no answer.
  const impatient = await jetstreamManager(connection, { timeout: 1_000, checkAPI: false });
  const client = jetstream(connection, { timeout: 60_000 });
  return {
    url,
    async create(name, { allowsDrops }) {
      await manager.streams.add({ name, subjects: [name], storage: own ? "file" : "memory" });
      // What a killed process had in flight comes again after three seconds.
      await manager.consumers.add(name, {
        durable_name: "service",
        ack_policy: "explicit",
        ack_wait: 3e9,
        max_deliver: allowsDrops === true ? deliveryLimit : -1,
      });
    },
    publish: (queue, text) => client.publish(queue, text),
    remove: (queue) => manager.streams.delete(queue),
    check: (queues) => Promise.all(queues.map((queue) => impatient.consumers.info(queue, "service"))),
    crash: own && (() => own.kill().then(() => own.start())),
    close: () => connection.close(),
  };
}

export async function rabbitmqBroker(url: string): Promise<Broker> {
  const connection = await connectAmqp(url);
  const channel = await connection.createConfirmChannel();
  return {
    url,
    async create(name, { queue, allowsDrops }) {
      const type = queue === "quorum" ? "quorum" : "classic";
      await channel.assertQueue(name, {
        autoDelete: queue === "auto-delete",
        arguments: {
          "x-queue-type": type,
          ...(allowsDrops === true && { "x-delivery-limit": deliveryLimit }),
        },
      });
    },
    publish(queue, text) {
      channel.sendToQueue(queue, Buffer.from(text));
      return channel.waitForConfirms();
    },
    remove: (queue) => channel.deleteQueue(queue),
    check: (queues) => Promise.all(queues.map((queue) => channel.checkQueue(queue))),
    close: () => connection.close(),
  };
}
