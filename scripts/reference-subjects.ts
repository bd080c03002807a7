import type { DocumentedType } from "./documented-types.ts";

/** A page in `docs/reference/options/`. */
export interface Subject {
  /** The name of its file. */
  readonly page: string;
  readonly title: string;
  /** What the index says of it. */
  readonly about: string;
  /** The types that it has because of their names. A name counts before a folder. */
  readonly names?: RegExp;
  /** The types that it has because of their folders in `src/`. */
  readonly folders?: RegExp;
}

/** The pages, in the order of the index. If several of them match a type, the first one has it. */
export const subjects: readonly Subject[] = [
  {
    page: "consumer",
    title: "The consumer and its routes",
    about: "`defineConsumer`, routes, retries and `start`",
    names: /^(?:RetryOptions|ConsumerModuleOptions|DueReport)$/,
    folders: /^(?:consumer|integrations\/nestjs)/,
  },
  {
    page: "handlers",
    title: "Handlers and messages",
    about: "what a handler gets, `byType`, and the outcome of `process`",
    names:
      /^(?:Message|Route(?:Context|Outbox)|Handler(?:Context|Outbox|Tx)?|Tx|Statement|QueryResult|Processed|SafeResult|JsonMessageInput)$/,
    folders: /^inbox\/(?:handlers|calls)|^message$/,
  },
  {
    page: "formats",
    title: "Formats and protection",
    about: "where a message has its id, key, type and tenant",
    names: /^(?:DebeziumOutboxOptions|OffsetsOptions|VersionsOptions|Protection)$/,
    folders: /^message\/formats/,
  },
  {
    page: "webhooks",
    title: "Webhooks and senders",
    about: "signatures, limits and responses",
    names: /^Webhook$/,
    folders: /^brokers\/http|^webhooks|senders/,
  },
  {
    page: "destinations",
    title: "Effects and destinations",
    about: "`outbox.send`, `deliver`, rate limits and the built-in destinations",
    names:
      /Destination(?:Options)?$|^(?:DeliveryOptions|HandlerEffect|KafkaProducer|OutgoingRecord|SendFailure)$/,
    folders: /^(?:outbox|relay)/,
  },
  {
    page: "brokers",
    title: "Brokers and files",
    about: "Kafka, RabbitMQ, NATS, SQS, Pub/Sub and files",
    names:
      /^(?:Kafka|Nats|Rabbitmq|SqsSource|SqsLambda|Ndjson|Documents)Options$|^(?:QueueFacts|Management)$/,
    folders: /^brokers/,
  },
  {
    page: "sources",
    title: "Writing a source",
    about: "what a source of your own gets and returns",
    folders: /^inbox$/,
  },
  { page: "testing", title: "Testing", about: "the test kit and the certification", folders: /^testing/ },
  {
    page: "monitoring",
    title: "Monitoring and the console",
    about: "health, the doctor, logs, metrics and the console",
    names: /(?:Health|Stats)$/,
    folders: /^(?:doctor|observe|integrations\/telemetry|console|store\/stuck)/,
  },
  {
    page: "quarantine",
    title: "Quarantine and decisions",
    about: "`createAdmin`, entries, repairs and erasing",
    names: /^Erase/,
    folders: /^operate$|^store\/quarantine/,
  },
  {
    page: "waiting",
    title: "Waiting messages and history",
    about: "what `waiting`, `status` and `explain` return",
    names: /^Expla/,
    folders: /^store\/(?:queue|explain)/,
  },
  {
    page: "replay",
    title: "Replay and reconciliation",
    about: "handling old messages again, and finding missing messages",
    names: /Replay|^(?:RetireOptions|Sent(?:Inbox|Query)Options)$/,
    folders: /^\w+\/(?:replay|reconcile)/,
  },
  {
    page: "storage",
    title: "Migration and retention",
    about: "the tables, encryption keys, and how long ids are kept",
    folders: /^store|^operate\/retention/,
  },
];

/** The page that describes a type. Throws if no subject has its name or its folder. */
export function subjectOf({ symbol }: DocumentedType): Subject {
  const file = symbol.declarations?.[0]?.getSourceFile().fileName ?? "";
  const folder = /.*\/src\/(.*)\//.exec(file)?.[1] ?? "";
  const subject =
    subjects.find(({ names }) => names?.test(symbol.name)) ??
    subjects.find(({ folders }) => folders?.test(folder));
  if (subject === undefined)
    throw new Error(`Give ${symbol.name} of ${file} a subject in reference-subjects.ts.`);
  return subject;
}
