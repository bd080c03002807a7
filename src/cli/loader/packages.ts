import type * as Pubsub from "@google-cloud/pubsub";
import type * as Kafkajs from "kafkajs";
import { InboxError } from "../../errors.ts";
import { importPackage } from "../../util/import-package.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";

/** An environment variable. Throws a usage error if it is not set. */
export function variable(io: Io, name: string): string {
  const value = io.env[name]?.trim();
  if (value) return value;
  throw new UsageError(`The environment variable ${name} is not set.`);
}

/** Makes a client of Pub/Sub for a subscription. It finds its credentials itself, and its project unless the name has one. */
export async function pubsubClient(subscription: string): Promise<Pubsub.PubSub> {
  const { PubSub } = await importPackage<typeof Pubsub>("@google-cloud/pubsub");
  const projectId = /^projects\/([^/]+)\//.exec(subscription)?.[1];
  return new PubSub(projectId === undefined ? {} : { projectId });
}

/** Connects an admin client of kafkajs to the brokers in KAFKA_BROKERS. Rejects with `source-failed` if none answers. */
export async function connectKafka(io: Io) {
  const brokers = variable(io, "KAFKA_BROKERS").split(",");
  const { Kafka, logLevel } = (await importPackage<{ readonly default: typeof Kafkajs }>("kafkajs")).default;
  const config = { clientId: "inbox", brokers, logLevel: logLevel.NOTHING };
  const admin = new Kafka(config).admin({ retry: { retries: 2 } });
  try {
    await admin.connect();
    return { Kafka, config, admin };
  } catch (cause) {
    await admin.disconnect().catch(() => undefined);
    const text = `No Kafka broker can be used: ${(cause as Error).message}`;
    throw new InboxError("source-failed", text, { cause });
  }
}
