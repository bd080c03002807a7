import { randomUUID } from "node:crypto";
import { connect } from "amqplib";
import { bodyOf, partOf, type BrokerInlet } from "./inlet.ts";

/** Declares a queue for each replica, because replicas that share a queue keep no order. */
export async function rabbitmqInlet(url: string, replicas: number): Promise<BrokerInlet> {
  const connection = await connect(url, { noDelay: true });
  const channel = await connection.createConfirmChannel();
  const queues = Array.from({ length: replicas }, () => `bench-${randomUUID()}`);
  for (const queue of queues) await channel.assertQueue(queue);
  return {
    sourceOf: (replica) => ({ addresses: [url], name: queues[replica]! }),
    send(events) {
      for (const event of events)
        channel.sendToQueue(queues[partOf(event, replicas)]!, Buffer.from(bodyOf(event)));
      return channel.waitForConfirms();
    },
    async remove() {
      for (const queue of queues) await channel.deleteQueue(queue);
      await connection.close();
    },
  };
}
