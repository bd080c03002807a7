import type * as Kafkajs from "kafkajs";
import { InboxError } from "../errors.ts";
import { importPackage } from "../util/import-package.ts";
import { UsageError } from "./exit-codes.ts";
import type { Io } from "./io.ts";

/** An environment variable. Throws a usage error if it is not set. */
export function variable(io: Io, name: string): string {
  const value = io.env[name]?.trim();
  if (value) return value;
  throw new UsageError(`The environment variable ${name} is not set.`);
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
