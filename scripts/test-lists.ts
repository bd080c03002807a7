// Says when CI runs each slow test file. An entry is the start of a path below test/.

/** Every slow file is in exactly one of these. `rest` has the files that `eachPush` does not name, and only `.ci/run --all` runs it. */
export const listNames = ["guards", "wider", "rest"] as const;

export type ListName = (typeof listNames)[number];

/** The slow files of each push. Plain `.ci/run` has time for `guards`, and GitHub's parallel jobs add `wider`. */
export const eachPush: Readonly<Record<"guards" | "wider", readonly string[]>> = {
  guards: [
    // The earlier releases, the README and the reference.
    "releases/",
    "examples/readme",
    "examples/guide-blocks.",
    "docs.",
    "reference.",
    "built-modules.",
    // The tables of ways in, of senders and of webhooks that are sent once.
    "consumer/ways-in",
    "senders/senders",
    "webhooks/sent-once",
    // PgBouncer, the cleanup, and each guarantee that has no quick test. test/guarantees.test.ts checks that none is missing.
    "inbox/attempt/keys.",
    "inbox/pgbouncer.",
    "inbox/waiting/progress.",
    "operate/retention/cleanup.",
    "system/failover/queues.",
    // Order and redeliveries, for stored webhooks, corrections and effects.
    "webhooks/order.",
    "webhooks/repeats.",
    "webhooks/partial-outage.",
    "webhooks/copies.",
    "history/keys.",
    "relay/marks.",
    // Each tick of a schedule commits once.
    "consumer/schedules/ticks.",
    // Each client commits a message whole or not at all.
    "orm/programs/generated.",
    "orm/joined/prisma-rollbacks.",
    // Crashes.
    "system/crash/crash-loop.",
    "system/crash/fatal-with-ready.",
    "system/crash/process-dies.",
    "system/crash/quarantine.",
    "system/crash/server-dies.",
    "system/crash/worker-dies.",
    "system/crash/worker-stopped.",
    // Kafka with the README's client, and RabbitMQ.
    "brokers/kafka/kafkajs.",
    "system/conformance/kafka-kafkajs.",
    "system/conformance/rabbitmq-amqplib.",
  ],
  wider: [
    "limits/",
    // The files of these folders that are not in `guards`.
    "webhooks/",
    "history/",
    "system/crash/",
    // The public types, joined clients, and the versions of peers that applications have.
    "types.",
    "orm/joined/",
    "orm/programs/",
    "peers.",
    // The bodies of effects, the counts of routes, routes that share a pool, decisions in a replay, and a failover.
    "consumer/accepted-bodies.",
    "consumer/route-traffic.",
    "consumer/lanes.",
    "consumer/one-watch.",
    "operate/replay/decisions.",
    "system/failover/logs.",
    // Route destinations and failure routes.
    "consumer/route-destinations.",
    "consumer/failure-routes.",
    "examples/dunning.",
    "examples/marketplace.",
    // Sentry and OpenTelemetry.
    "telemetry/tracers.",
    // Each form of the console, in Chromium.
    "console/forms.",
    // The second Kafka client, and the usual setup of each other broker.
    "system/conformance/kafka-confluent.",
    "system/conformance/nats.",
    "system/conformance/pubsub-ordered.",
    "system/conformance/sqs-standard.",
    // The tests of the pairs, the simulation and the soak themselves.
    "system/pairs/",
    "system/simulation/",
    "system/soak/",
  ],
};

/** Returns the first list that names a slow file. */
export function listOf(path: string): ListName {
  const isIn = (starts: readonly string[]): boolean =>
    starts.some((start) => path.startsWith(`test/${start}`));
  if (isIn(eachPush.guards)) return "guards";
  return isIn(eachPush.wider) ? "wider" : "rest";
}
