import type { Command } from "commander";
import { retentionPlan, windowFaults } from "../../operate/retention/plan.ts";
import type { DeclaredFacts } from "../../operate/retention/scenarios.ts";
import { measureLedger } from "../../store/retention/measure-ledger.ts";
import { command, withStore, type StoreOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { again, duration, schemaOption } from "../flags/options.ts";
import type { BrokerOptions } from "../input/retention-brokers.ts";
import { printPlan } from "../output/retention-plan-output.ts";

/** What only people know: the options for it, without their dashes. */
const declarable = {
  longestOutage: "the longest time the consumer may be down",
  maxRewind: "how far back you may rewind a log's consumer",
  maxRedrive: "the longest time before dead letters are redriven",
  producerRetry: "how long a producer keeps retrying an unacknowledged send",
  outboxReplay: "how far back an outbox may be replayed",
  partnerRetry: "how long partners keep resending a document",
  restore: "the age of the oldest backup that you may restore the database from",
  producerRestore: "like --restore, for the producer's database",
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
Asks your brokers how long they keep messages. Their addresses come from
NATS_URL, KAFKA_BROKERS (host:port) and RABBITMQ_MANAGEMENT_URL
(http://user:password@host:15672). SQS and Pub/Sub use their clients' usual
environment variables.

Pass a duration for each scenario that can happen, and 0s for each that cannot.
Scenarios that you omit are listed, but not counted.

Examples:
  $ inbox retention plan --sqs https://sqs.eu-west-1.amazonaws.com/1/orders \\
      --longest-outage 2d --partner-retry 0s
  $ inbox retention plan --kafka payments --longest-outage 2d --window 14d
  $ inbox retention plan --no-measure --partner-retry 30d --json

Exit code 3: ids must be kept forever, or longer than --window.`;

/** `inbox retention plan`: calculates how long ids must be kept. */
export function retentionPlanCommand(io: Io): Command {
  const plan = command("plan", "calculate how long ids must be kept, and what that costs", notes)
    .option("--sqs <queue-url>", "an SQS queue that you read (repeatable)", again, [])
    .option("--pubsub <subscription>", "a Google Pub/Sub subscription that you read", again, [])
    .option("--jetstream <stream>", "a JetStream stream, or stream/consumer, that you read", again, [])
    .option("--rabbitmq <queue>", "a RabbitMQ queue that you read", again, [])
    .option("--rabbitmq-vhost <name>", "the RabbitMQ queue's virtual host", "/")
    .option("--kafka <topic>", "a Kafka topic that you read", again, [])
    .option("--broker-retention <duration>", "how long any other queue keeps messages", duration)
    .option("--log-retention <duration>", "how long any other log keeps messages", duration);
  for (const [name, text] of Object.entries(declarable)) {
    const option = name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    plan.option(`--${option} <duration>`, text, duration);
  }
  return plan
    .option("--margin <duration>", "a safety margin added to the longest scenario (default: 1d)", duration)
    .option("--window <duration>", "check whether this retention window is long enough", duration)
    .option("--no-measure", "skip measuring the ledger, so that no database is needed")
    .addOption(schemaOption())
    .action(async (options: Options) => {
      const brokers = await (await import("../input/retention-brokers.ts")).askBrokers(io, options);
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
