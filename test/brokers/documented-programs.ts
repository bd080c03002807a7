// docs/brokers.md has one consumer, and each broker's page begins with its route. Other blocks show only what differs from these.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { examplesOf } from "../support/run-example.ts";

const [consumer = ""] = examplesOf("docs/brokers.md");

/** Returns the text of a program under examples/. */
export const exampleFile = (path: string): string =>
  readFileSync(resolve(import.meta.dirname, "../../examples", path), "utf8");

type Broker = "rabbitmq" | "kafka" | "nats" | "sqs" | "pubsub";

/** Returns that consumer with another route in place of its own. */
export function consumerWith(route: string): string {
  const own = /^const payments\b.*?^};\n/ms;
  assert.match(consumer, own);
  return consumer.replaceAll(/^import .*(amqplib|rabbitmq)";\n/gm, "").replace(own, () => route);
}

/** Returns the module of a broker's consumer. */
export const brokerModule = (broker: Broker): string =>
  broker === "rabbitmq" ? consumer : consumerWith(examplesOf(`docs/sources/${broker}.md`)[0]!);

/** Puts a module in place of the line with which an example imports its default export. */
export const withModule = (example: string, module: string): string =>
  example.replace(/^import (\w+) from "\.\/.*/m, (_, name: string) =>
    module.replace("export default", `const ${name} =`),
  );

/** Returns a service that reads the `QUEUE`, `TOPIC`, `STREAM`, `QUEUE_URL` or `SUBSCRIPTION` of its environment. */
export const brokerService = (broker: Broker): string =>
  brokerModule(broker)
    .replace(
      /(queue|stream|subscription): "\w+"/,
      (_, name: string) => `${name}: process.env.${name.toUpperCase()}!`,
    )
    .replace('["payments"]', "[process.env.TOPIC!]")
    .replace("export default", "const accounting =")
    .concat("const service = await accounting.start();\nawait service.finished;\n");

/** Returns Kafka's service with the changed lines of docs/sources/kafka.md. */
export function confluentService(): string {
  const [imports = "", client = ""] = examplesOf("docs/sources/kafka.md")[1]!.split("// in kafka():\n");
  return (
    imports +
    brokerService("kafka")
      .replaceAll(/^import .*kafkajs.*\n/gm, "")
      .replace(/client: .*/, client)
  );
}
