// `npm run nestjs-kills`. Uses the servers of DATABASE_URL and AMQP_URL, or starts its own.
import { Command, InvalidArgumentError } from "commander";
import { queueAt } from "../brokers/rabbitmq/support.ts";
import { startRabbitmq } from "../support/services/rabbitmq.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { playKills } from "./play-kills.ts";

function positive(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError("Give a whole number from 1.");
  return Number(text);
}

const { kills, processes, migrationSeconds, seed } = new Command("npm run nestjs-kills --")
  .option("--kills <n>", "how often the example is killed", positive, 100)
  .option("--processes <n>", "how many run at the same time", positive, 3)
  .option("--migration-seconds <n>", "how long its table is broken", positive, 30)
  .option("--seed <n>", "chooses the events", positive, 1)
  .parse()
  .opts<Record<"kills" | "processes" | "migrationSeconds" | "seed", number>>();

const ends: (() => Promise<void> | void)[] = [];
const scope: Scope = { after: (end) => void ends.push(end) };

async function ownBroker(): Promise<string> {
  const broker = await startRabbitmq();
  onTestEnd(scope, () => broker.remove());
  return broker.facts.url;
}

try {
  const url = process.env["AMQP_URL"] || (await ownBroker());
  const { hostname: host, port } = new URL(url);
  const queue = await queueAt(scope, { url, host, port: Number(port) });
  const result = await playKills(scope, queue, {
    processes,
    kills,
    seed,
    migrationMs: migrationSeconds * 1_000,
    onProgress: console.error,
  });
  console.log(JSON.stringify({ kills, processes, migrationSeconds, seed, ...result }));
  process.exitCode = Object.values(result.faults).some((count) => count > 0) ? 1 : 0;
} finally {
  for (const end of ends) await end();
}
