import type { Command } from "commander";
import { retentionPlan, windowFaults } from "../../operate/retention/plan.ts";
import type { DeclaredFacts } from "../../operate/retention/scenarios.ts";
import { measureLedger } from "../../store/retention/measure-ledger.ts";
import { command, withStore, type StoreOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { again, duration, schemaOption } from "../flags/options.ts";
import { askBrokers, type BrokerOptions } from "../input/retention-brokers.ts";
import { printPlan } from "../output/retention-plan-output.ts";

/** What only people know: the options for it, without their dashes. */
const declarable = {
  longestOutage: "the longest time the consumer may be down",
  maxRewind: "how far back someone will ever set the consumer of a log",
  maxRedrive: "after how long dead letters are redriven at the latest",
  producerRetry: "how long a producer without an answer sends again",
  outboxReplay: "how far back an outbox may be sent again",
  partnerRetry: "how long partners send a document again",
  restore: "the age of the oldest backup that you may restore the database from",
  producerRestore: "the same for the producer's database",
  plannedReplay: "how far back you plan to replay messages",
  requestTolerance: "how old a signed request may be",
} as const;

type Declared = { readonly [Name in keyof typeof declarable]?: number };

interface Options extends BrokerOptions, StoreOptions, Declared {
  readonly margin?: number;
  readonly window?: number;
  readonly measure: boolean;
}

const notes = `
Brokers are asked how long they keep messages. Addresses come from the
environment: NATS_URL, KAFKA_BROKERS (host:port), RABBITMQ_MANAGEMENT_URL
(http://user:password@host:15672), and for SQS and Pub/Sub what their clients
read. Only you know the rest. Give what can happen, and 0s for what cannot. What
you leave out is listed and does not count.

Examples:
  $ inbox retention plan --sqs https://sqs.eu-west-1.amazonaws.com/1/orders \\
      --longest-outage 2d --partner-retry 0s
  $ inbox retention plan --kafka payments --longest-outage 2d --window 14d
  $ inbox retention plan --no-measure --partner-retry 30d --json

Exit code 3: ids must be kept forever, or longer than --window.`;

/** `inbox retention plan`: calculates how long ids must be kept. */
export function retentionPlanCommand(io: Io): Command {
  const plan = command("plan", "calculate how long ids must be kept, and what that costs", notes)
    .option("--sqs <queue-url>", "a queue that you read; you can repeat this", again, [])
    .option("--pubsub <subscription>", "a subscription of Google Pub/Sub that you read", again, [])
    .option("--jetstream <stream>", "a stream that you read, or stream/consumer", again, [])
    .option("--rabbitmq <queue>", "a queue that you read", again, [])
    .option("--rabbitmq-vhost <name>", "its virtual host", "/")
    .option("--kafka <topic>", "a topic that you read", again, [])
    .option("--broker-retention <duration>", "how long another queue keeps messages", duration)
    .option("--log-retention <duration>", "how long another log keeps messages", duration);
  for (const [name, text] of Object.entries(declarable)) {
    const option = name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    plan.option(`--${option} <duration>`, text, duration);
  }
  return plan
    .option("--margin <duration>", "added to the longest scenario (default: 1d)", duration)
    .option("--window <duration>", "the window that you use, to check it", duration)
    .option("--no-measure", "do not measure the ledger; then no database is needed")
    .addOption(schemaOption())
    .action(async (options: Options) => {
      const brokers = await askBrokers(io, options);
      const names = Object.keys(declarable) as (keyof Declared)[];
      const given = names.filter((name) => options[name] !== undefined);
      const declared: DeclaredFacts = Object.fromEntries(given.map((name) => [`${name}Ms`, options[name]]));
      if (brokers.length + given.length === 0)
        throw new UsageError(
          "Name what you read (--sqs, --kafka, ...) or what can happen (--partner-retry 30d, ...).",
        );
      const measured = options.measure
        ? await withStore(io, options, ({ store }) => measureLedger(store))
        : undefined;
      if (options.measure && measured === undefined)
        io.say(
          "The ledger is too small to measure: it has less than 1,000 ids, or ids of less than an hour.",
        );
      const { window, margin: marginMs } = options;
      const result = retentionPlan({ brokers, declared, measured, marginMs });
      const faults = window === undefined ? [] : windowFaults(result, window);
      printPlan(io, options.json === true, { plan: result, measured, window, faults });
      const endless = window === undefined && !Number.isFinite(result.windowMs);
      if (endless || faults.length > 0) io.end(exitCodes.foundSomething);
    });
}
