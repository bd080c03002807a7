/** A metric, as OpenTelemetry names it. Prometheus gets the same names with underscores. */
export interface Metric {
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly unit: string;
  readonly description: string;
  readonly attributes: readonly string[];
  /** The upper bounds of a histogram's buckets. */
  readonly buckets?: readonly number[];
}

const consumer = "inbox.consumer.name";
const destination = "inbox.destination.name";
const route = "inbox.route.name";
const state = "inbox.state";
const reason = "error.type";
const seconds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

/** Counted by each process: see `countEvents`. */
export const processMetrics = {
  messages: {
    name: "inbox.messages",
    type: "counter",
    unit: "{message}",
    description: "Messages by their outcome. One that is stored gets a second outcome when it is handled.",
    attributes: [consumer, "inbox.producer.name", "inbox.outcome"],
  },
  handlerFailures: {
    name: "inbox.handler.failures",
    type: "counter",
    unit: "{failure}",
    description: "Attempts that failed, by reason.",
    attributes: [consumer, reason],
  },
  quarantined: {
    name: "inbox.quarantine.entries",
    type: "counter",
    unit: "{entry}",
    description: "Messages that went to quarantine, by reason.",
    attributes: [consumer, reason],
  },
  transactionRetries: {
    name: "inbox.transaction.retries",
    type: "counter",
    unit: "{retry}",
    description: "Transactions that were rolled back and tried again, by reason.",
    attributes: [consumer, reason],
  },
  claimDuration: {
    name: "inbox.claim.duration",
    type: "histogram",
    unit: "s",
    description: "How long a transaction took to claim its messages, including waits for locks.",
    attributes: [consumer],
    buckets: [0.00025, 0.0005, ...seconds],
  },
  lockWait: {
    name: "inbox.lock.wait",
    type: "counter",
    unit: "s",
    description:
      "How long the inbox's transactions in all processes have waited for locks, in claims and handlers. Sampled.",
    attributes: [],
  },
  handlerDuration: {
    name: "inbox.handler.duration",
    type: "histogram",
    unit: "s",
    description: "How long the handlers of a transaction took.",
    attributes: [consumer],
    buckets: seconds,
  },
  transactionDuration: {
    name: "inbox.transaction.duration",
    type: "histogram",
    unit: "s",
    description: "From the start of a transaction's first handler until the server has committed.",
    attributes: [consumer],
    buckets: seconds,
  },
  transactionMessages: {
    name: "inbox.transaction.messages",
    type: "histogram",
    unit: "{message}",
    description: "Messages that a transaction applied.",
    attributes: [consumer],
    buckets: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000],
  },
  sourceLag: {
    name: "inbox.source.lag",
    type: "gauge",
    unit: "{message}",
    description: "Messages that wait at the broker.",
    attributes: [consumer, "inbox.source.name"],
  },
  idFaults: {
    name: "inbox.id.faults",
    type: "counter",
    unit: "{message}",
    description: "Messages that show that the ids of their producer are wrong, by the code of the finding.",
    attributes: [consumer, "inbox.producer.name", "inbox.finding"],
  },
  // Routes have metrics of their own. One more attribute would split the series of the others, and change queries that do not add them up.
  routeMessages: {
    name: "inbox.route.messages",
    type: "counter",
    unit: "{message}",
    description: "The messages of each route of a declared consumer, by their outcome.",
    attributes: [consumer, route, "inbox.outcome"],
  },
  routeFailures: {
    name: "inbox.route.handler.failures",
    type: "counter",
    unit: "{failure}",
    description: "The attempts of each route that failed, by reason.",
    attributes: [consumer, route, reason],
  },
  routeRefusals: {
    name: "inbox.route.refusals",
    type: "counter",
    unit: "{request}",
    description: "The requests that each route refused, by reason.",
    attributes: [consumer, route, reason],
  },
  routeDuration: {
    name: "inbox.route.handler.duration",
    type: "histogram",
    unit: "s",
    description: "How long the handlers of a transaction took, for each route.",
    attributes: [consumer, route],
    buckets: seconds,
  },
  outboxAttempts: {
    name: "inbox.outbox.attempts",
    type: "counter",
    unit: "{attempt}",
    description: "Attempts to send an effect, by what the destination answered.",
    attributes: [destination, "inbox.answer"],
  },
} as const satisfies Record<string, Metric>;

/** Read from the database, so they are the same in every process. */
export const storeMetrics = {
  waitingMessages: {
    name: "inbox.waiting.messages",
    type: "gauge",
    unit: "{message}",
    description: "Stored messages that are not applied yet, by state.",
    attributes: [consumer, state],
  },
  waitingAge: {
    name: "inbox.waiting.age",
    type: "gauge",
    unit: "s",
    description: "For how long the oldest of these messages has waited.",
    attributes: [consumer],
  },
  stuckMessages: {
    name: "inbox.stuck.messages",
    type: "gauge",
    unit: "{message}",
    description:
      "Messages that have been failing or overdue for more than a minute. An overdue schedule counts as one.",
    attributes: [consumer],
  },
  stuckEffects: {
    name: "inbox.stuck.effects",
    type: "gauge",
    unit: "{effect}",
    description: "Effects that have been failing or overdue for more than a minute.",
    attributes: [destination],
  },
  quarantineOpen: {
    name: "inbox.quarantine.open",
    type: "gauge",
    unit: "{entry}",
    description: "Messages in quarantine that need a decision.",
    attributes: [consumer],
  },
  quarantineDecided: {
    name: "inbox.quarantine.decided",
    type: "counter",
    unit: "{entry}",
    description: "Messages and effects in quarantine that someone has decided about.",
    attributes: ["inbox.decision"],
  },
  quarantineRecovered: {
    name: "inbox.quarantine.recovered",
    type: "gauge",
    unit: "{message}",
    description:
      "Messages that were applied after quarantine, of the last 10,000 entries that someone has decided about.",
    attributes: [consumer],
  },
  outboxEffects: {
    name: "inbox.outbox.effects",
    type: "gauge",
    unit: "{effect}",
    description: "Committed effects that are not sent yet, by state. Counting ends at 10,000 for scheduled.",
    attributes: [destination, state],
  },
  outboxAge: {
    name: "inbox.outbox.age",
    type: "gauge",
    unit: "s",
    description: "For how long the oldest effect has waited.",
    attributes: [destination],
  },
  ledgerAge: {
    name: "inbox.ledger.age",
    type: "gauge",
    unit: "s",
    description: "How long ago the oldest id that is kept was applied.",
    attributes: [],
  },
  ledgerOverdue: {
    name: "inbox.ledger.overdue",
    type: "gauge",
    unit: "s",
    description: "How long ago the oldest id should have been deleted.",
    attributes: [consumer],
  },
  routeWaiting: {
    name: "inbox.route.waiting.messages",
    type: "gauge",
    unit: "{message}",
    description:
      "The stored messages of each route that are not applied yet, by state. Counting ends at 10,000 for each route, and for behind at 10,000 for each consumer.",
    attributes: [consumer, route, state],
  },
  routeAge: {
    name: "inbox.route.waiting.age",
    type: "gauge",
    unit: "s",
    description: "For how long the oldest counted message of each route has waited.",
    attributes: [consumer, route],
  },
  routeQuarantine: {
    name: "inbox.route.quarantine.open",
    type: "gauge",
    unit: "{entry}",
    description:
      "The messages of each route in quarantine that need a decision, among the consumer's newest 10,000.",
    attributes: [consumer, route],
  },
  routeTaken: {
    name: "inbox.route.day.taken",
    type: "gauge",
    unit: "{message}",
    description: "The messages that each route took in the last 24 hours.",
    attributes: [consumer, route],
  },
  routeRefused: {
    name: "inbox.route.day.refused",
    type: "gauge",
    unit: "{request}",
    description: "The requests that each route refused in the last 24 hours, by reason.",
    attributes: [consumer, route, reason],
  },
  routeTakenAge: {
    name: "inbox.route.taken.age",
    type: "gauge",
    unit: "s",
    description: "How long ago each route last took a message. Missing for a route that has taken none.",
    attributes: [consumer, route],
  },
  paused: {
    name: "inbox.paused",
    type: "gauge",
    unit: "{pause}",
    description:
      "1 for each consumer, route and destination that someone has paused, and otherwise missing. Attributes that do not apply are empty.",
    attributes: [consumer, route, destination],
  },
  routeRefusing: {
    name: "inbox.route.refusing",
    type: "gauge",
    unit: "{route}",
    description: "1 while a route refuses all its requests, and otherwise 0.",
    attributes: [consumer, route],
  },
  storageSize: {
    name: "inbox.storage.size",
    type: "gauge",
    unit: "By",
    description: "What the inbox's tables and their indexes take on disk.",
    attributes: ["inbox.table"],
  },
} as const satisfies Record<string, Metric>;

/** Every metric that there is. */
export const metrics: readonly Metric[] = [processMetrics, storeMetrics].flatMap((some) =>
  Object.values<Metric>(some),
);
