import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { Agent, request, type IncomingMessage } from "node:http";
import { connect } from "amqplib";
import { inParallel } from "../../src/util/in-parallel.ts";
import type { Payment } from "./booking.ts";
import { webhookPath, type Queue } from "./plan.ts";

/** Brings payments to the replicas. */
export interface Sender {
  readonly queue: Queue | undefined;
  send(payments: readonly Payment[], ports: readonly number[]): Promise<void>;
  close(): Promise<void>;
}

const requestsAtOnce = 64;

/** Posts to the replicas by turns, as a load balancer would. Rejects unless every request is accepted. */
export function byWebhook(): Sender {
  const agent = new Agent({ keepAlive: true });
  async function post(payment: Payment, port: number): Promise<void> {
    const headers = { "content-type": "application/json" };
    const posted = request({ host: "127.0.0.1", port, path: webhookPath, method: "POST", headers, agent });
    const [response] = (await once(posted.end(JSON.stringify(payment)), "response")) as [IncomingMessage];
    await once(response.resume(), "end");
    if (response.statusCode! >= 300) throw new Error(`A webhook got the status ${response.statusCode}.`);
  }
  return {
    queue: undefined,
    async send(payments, ports) {
      await inParallel([...payments.entries()], requestsAtOnce, ([at, payment]) =>
        post(payment, ports[at % ports.length]!),
      );
    },
    close: () => Promise.resolve(agent.destroy()),
  };
}

/** Publishes to a new, durable queue of RabbitMQ. */
export async function byBroker(url: string): Promise<Sender> {
  const connection = await connect(url);
  const channel = await connection.createConfirmChannel();
  const name = `bench-${randomUUID()}`;
  await channel.assertQueue(name, { durable: true, arguments: { "x-queue-type": "classic" } });
  return {
    queue: { url, name },
    async send(payments) {
      for (const payment of payments)
        channel.sendToQueue(name, Buffer.from(JSON.stringify(payment)), { persistent: true });
      await channel.waitForConfirms();
    },
    async close() {
      await channel.deleteQueue(name);
      await connection.close();
    },
  };
}
