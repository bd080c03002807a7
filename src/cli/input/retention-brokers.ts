import type * as Sqs from "@aws-sdk/client-sqs";
import type * as JetStream from "@nats-io/jetstream";
import type * as Nats from "@nats-io/transport-node";
import { askJetStream } from "../../brokers/nats/kept.ts";
import { askKafka } from "../../brokers/kafka/kept.ts";
import { askPubsub } from "../../brokers/pubsub/kept.ts";
import { askRabbitmq } from "../../brokers/rabbitmq/kept.ts";
import { askSqs } from "../../brokers/sqs/kept.ts";
import type { BrokerFacts } from "../../brokers/broker-facts.ts";
import type { Io } from "../io.ts";
import { importPackage } from "../../util/import-package.ts";
import { connectKafka, pubsubClient, variable } from "../loader/packages.ts";
import { UsageError } from "../exit-codes.ts";

export interface BrokerOptions {
  readonly sqs: readonly string[];
  readonly pubsub: readonly string[];
  readonly jetstream: readonly string[];
  readonly rabbitmq: readonly string[];
  readonly rabbitmqVhost: string;
  readonly kafka: readonly string[];
  readonly brokerRetention?: number;
  readonly logRetention?: number;
}

/** Asks the brokers that the options name how long they keep messages. Addresses come from the environment. */
export async function askBrokers(io: Io, options: BrokerOptions): Promise<readonly BrokerFacts[]> {
  const { brokerRetention, logRetention } = options;
  const facts: BrokerFacts[] = [];
  if (brokerRetention !== undefined)
    facts.push({ name: "queue", kind: "queue", retentionMs: brokerRetention });
  if (logRetention !== undefined) facts.push({ name: "log", kind: "log", retentionMs: logRetention });
  if (options.sqs.length > 0) facts.push(...(await askAllSqs(options.sqs)));
  for (const name of options.pubsub) facts.push(await askPubsub(await pubsubClient(name), name));
  if (options.jetstream.length > 0) {
    facts.push(...(await askAllStreams(options.jetstream, variable(io, "NATS_URL"))));
  }
  if (options.rabbitmq.length > 0) {
    const management = managementAt(variable(io, "RABBITMQ_MANAGEMENT_URL"));
    for (const queue of options.rabbitmq) {
      facts.push(await askRabbitmq({ ...management, vhost: options.rabbitmqVhost }, queue));
    }
  }
  if (options.kafka.length > 0) {
    const { admin } = await connectKafka(io);
    const asked = Promise.all(options.kafka.map((topic) => askKafka(admin, topic)));
    facts.push(...(await asked.finally(() => admin.disconnect())));
  }
  return facts;
}

function managementAt(text: string): { url: string; username?: string; password?: string } {
  if (!/^https?:/i.test(text) || !URL.canParse(text))
    throw new UsageError("RABBITMQ_MANAGEMENT_URL must be a URL, such as http://host:15672.");
  const url = new URL(text);
  const [username, password] = [decodeURIComponent(url.username), decodeURIComponent(url.password)];
  url.username = "";
  url.password = "";
  return { url: url.href, ...(username === "" ? {} : { username, password }) };
}

async function askAllSqs(urls: readonly string[]): Promise<readonly BrokerFacts[]> {
  for (const url of urls) if (!URL.canParse(url)) throw new UsageError("--sqs needs the URL of a queue.");
  const { SQSClient } = await importPackage<typeof Sqs>("@aws-sdk/client-sqs");
  const sqs = new SQSClient({ maxAttempts: 2 });
  return Promise.all(urls.map((url) => askSqs(sqs, url))).finally(() => sqs.destroy());
}

async function askAllStreams(names: readonly string[], servers: string): Promise<readonly BrokerFacts[]> {
  const { connect } = await importPackage<typeof Nats>("@nats-io/transport-node");
  const { jetstreamManager } = await importPackage<typeof JetStream>("@nats-io/jetstream");
  const connection = await connect({ servers, maxReconnectAttempts: 0 });
  try {
    const manager = await jetstreamManager(connection);
    return await Promise.all(
      names.map((name) => {
        const [stream = "", consumer] = name.split("/");
        return askJetStream(manager, stream, consumer);
      }),
    );
  } finally {
    await connection.close();
  }
}
