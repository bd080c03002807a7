import { lastRelease } from "../../releases/releases.ts";
import { randomFor, weightedFor } from "./chance.ts";
import type { ReleaseName } from "./release-names.ts";

/** How a message reaches the service: one of two queues, a webhook, `route.accept` or `route.process`. */
export type Way = "orders" | "refunds" | "http" | "accept" | "call";

/** Whether its sender waits while the handler runs, and keeps a message that fails. */
export const isCall = (way: string): boolean => way === "http" || way === "call";

/** How the service is written and deployed. It stays the same for a whole history. */
export interface Setup {
  /** The queues of SQS are FIFO queues, and the tenants share their groups. */
  readonly broker: "nats" | "rabbitmq" | "kafkajs" | "confluent" | "pubsub" | "sqs";
  /** Only RabbitMQ has other queues than `plain`. */
  readonly queue: "plain" | "quorum" | "auto-delete";
  /** How many of Kafka's topics a run reads. */
  readonly topics: 1 | 2;
  /** Who checks the signature of a webhook. `github` also has its format, and a sender that does not repeat. `shopify` gives up on most after one or two tries. */
  readonly webhook: "unsigned" | "function" | "vendor" | "github" | "shopify";
  /** Whether the route has a short `storeAfterMs`, so that a webhook is stored if it cannot begin soon. */
  readonly storesWebhooks: boolean;
  /** Whether the route has `keepFailed: false`. Only with the webhooks `function` and `vendor`, which otherwise have `true`. */
  readonly keepsNothing?: boolean;
  /** Whether that route takes an `Idempotency-Key`. Its messages have no key, type or time, so only kept histories have it. */
  readonly idempotencyKey?: boolean;
  /** Whether that route has `redirectsCommit`, and its handler answers 303. Only with the form `tx`, in kept histories. */
  readonly redirects?: boolean;
  /** Whether the handler reads a header that `keepHeaders` lists. Only with the webhook `vendor`. */
  readonly readsPageToken?: boolean;
  /** Whether `verify` and `principal` ask the database. Only with the webhook `function`, or with `idempotencyKey`. */
  readonly looksUp?: boolean;
  /** Whether the format's `producer` is a function. */
  readonly producerFunction?: boolean;
  /** Whether the format gives the producer another name, for which it has an alias. */
  readonly producerAlias?: boolean;
  /** Whether the format computes the key. */
  readonly keyFrom?: boolean;
  /** Whether the quorum queue or the NATS consumer has a delivery limit, which no history reaches, and its source has `allowDrops`. */
  readonly allowsDrops?: boolean;
  readonly ways: readonly Way[];
  readonly mode: "inline" | "store-first";
  readonly replicas: number;
  readonly poolSize: number;
  readonly client: "pg" | "postgres.js" | "drizzle" | "kysely" | "knex";
  readonly form: "tx" | "statements" | "batch";
  readonly transactions: "auto" | "own" | "shared";
  readonly isolation: "read committed" | "serializable";
  readonly encrypted: boolean;
  /** Whether messages can be slow, fail at COMMIT, ask for delays and so on. Only a kept history does without. */
  readonly rough: boolean;
  /** Whether the database's clock jumps by days. */
  readonly days: boolean;
  readonly byType: boolean;
  /** Whether copies that no handler takes can come with the ids of other messages. */
  readonly ignoresCopies: boolean;
  /** Whether the type `viewed` has a handler, which books the message, requests its effects, and returns `ignored(…)`. Only with `byType`. */
  readonly returnsIgnored?: boolean;
  /** Whether the handler books in a transaction of a joined client, and imports `afterCommit`. Not with `pg`. */
  readonly joined?: boolean;
  /** Whether the handler uses `afterCommit`. */
  readonly callbacks: boolean;
  /** Whether the handler stores `now()`. */
  readonly stamps: boolean;
  readonly protect: "ids" | "versions" | "idempotent";
  readonly order: "park-key" | "block" | "skip";
  /** With tenants, each has a schema. */
  readonly tenants: readonly string[];
  readonly times: "none" | "zoned" | "zoneless";
  /** Where the handler finds its outbox: in its context, through `around`, or as `consumer.outbox`. */
  readonly outbox: "context" | "around" | "own";
  readonly effectIds: "given" | "derived";
  readonly destinations: "http" | "function";
  /** Whether `webhookDestination` takes the place of `httpDestination`. */
  readonly sendsWebhooks?: boolean;
  /** How long a call of a destination may take. */
  readonly callTimeoutMs: number;
  /** Whether a function as destination first passes each effect through a plain `natsDestination`. */
  readonly plainNats?: boolean;
  /** Whether messages of different ways have the same keys. */
  readonly sharedKeys: boolean;
  /** Whether ids are deleted during the history. Each message then has a time. */
  readonly forgets: boolean;
  /** Whether its routes have `decodeJsonValues`. */
  readonly decodesJson?: boolean;
  /** Whether its routes keep a history, if `keepsHistory` allows it. */
  readonly history: boolean;
  /** Whether its destinations keep a history. */
  readonly sentHistory?: boolean;
  /** Whether the consumer hides the cards and the amounts of its messages. */
  readonly redacts?: boolean;
  /** Whether the routes send dead letters. */
  readonly deadLetters?: boolean;
  /** Whether those letters also have a header that the route names. */
  readonly letterHeaders?: boolean;
  /** Whether it has a route destination for reminders, and its other destinations have a `failureRoute`. */
  readonly ownRoutes?: boolean;
  /** Whether it has the routes of test/system/later, with schedules and timers. */
  readonly later?: boolean;
  /** Whether its routes have `keyless: "parallel"`. Messages with a key must keep their order then too. */
  readonly keylessInParallel?: boolean;
  /** Whether the broken handler returns an update that changes no row, instead of throwing. */
  readonly missesRow?: boolean;
  /** Whether calls of `runDue` take the place of its workers and its relay. */
  readonly scheduled: boolean;
  /** Whether each scheduled call has a new consumer, as in a new instance of a function. */
  readonly newInstances: boolean;
  readonly maxElapsedMs: number | undefined;
  /** Whether the destinations have an `idempotencyWindowMs` of half of `maxElapsedMs`, or of two hours without that. */
  readonly statesWindow?: boolean;
  /** Whether the destinations have a rate limit, and one for each tenant. */
  readonly rateLimit: boolean;
  /** Whether careless code shares the pool, which then has `pipeline`. Only with `pg`. */
  readonly neighbour: boolean;
  /** The release that runs first, if the history has an upgrade. */
  readonly from: ReleaseName | undefined;
}

export const isKafka = ({ broker }: Pick<Setup, "broker">): boolean =>
  broker === "kafkajs" || broker === "confluent";

/** Ids cannot be deleted before the history is. */
export const keepsHistory = ({ history, forgets }: Setup): boolean => history && !forgets;

/** The ways on which the service knows its handler before it claims a message, and which need no broker. */
export const waysOfIgnoredCopies = ({ ways }: Pick<Setup, "ways">): Way[] =>
  ways.filter((way) => isCall(way) || way === "accept");

/** Chooses a setup, and leaves out the combinations that the docs rule out. */
export function chooseSetup(seed: number, release: ReleaseName): Setup {
  const oneOf = <Value extends string>(field: string, weights: Record<Value, number>): Value =>
    weightedFor(seed, field, weights);
  const chance = (field: string, probability: number): boolean => randomFor(seed, field).chance(probability);

  const from = release === "src" && chance("from", 0.25) ? lastRelease : undefined;
  const broker = chance("pubsub", 0.08)
    ? "pubsub"
    : chance("sqs", 0.1)
      ? "sqs"
      : oneOf("broker", { nats: 5, rabbitmq: 3, kafkajs: 1, confluent: 1 });
  const queue = oneOf("queue", { plain: 2, quorum: 3, "auto-delete": from === undefined ? 1 : 0 });
  const form = oneOf("form", { tx: 3, statements: 2, batch: 1 });
  const client = oneOf("client", { pg: 6, "postgres.js": 2, drizzle: 1, kysely: 1, knex: 1 });
  const outbox = oneOf("outbox", { context: 2, around: 1, own: form === "tx" ? 1 : 0 });
  const protect = oneOf("protect", { ids: 8, versions: 1, idempotent: 1 });
  const tenants = chance("tenants", broker === "sqs" ? 0.6 : 0.12) ? ["a", "b"] : [];
  const others = (["refunds", "http", "accept", "call"] as const).filter((way) =>
    chance(way, way === "http" ? 0.55 : 0.35),
  );
  const scheduled = chance("scheduled", 0.25);
  // docs/advanced/serverless.md: without a running worker, GitHub is shown each failure.
  const webhook = oneOf("webhook", {
    function: 1,
    vendor: 1,
    github: scheduled ? 0 : 2,
    shopify: 3,
  });
  const times = oneOf("times", { none: 7, zoned: 7, zoneless: 1 });
  const byType = chance("byType", 0.4) && form !== "batch";
  const forgets = chance("forgets", 0.6) && times === "zoned" && protect === "ids";
  const destinations = oneOf("destinations", { http: 3, function: 2 });
  const knowsEarly = byType && outbox !== "around" && waysOfIgnoredCopies({ ways: others }).length > 0;
  const days = chance("days", 0.25);
  const isNewest = release === "src" && from === undefined;
  const isOwnSender = others.includes("http") && (webhook === "function" || webhook === "vendor");
  const keepsNothing = isNewest && isOwnSender && chance("keepsNothing", 0.4);
  return {
    broker,
    queue: broker === "rabbitmq" ? queue : "plain",
    topics: isKafka({ broker }) && chance("topics", 0.5) ? 2 : 1,
    webhook: others.includes("http") ? webhook : "unsigned",
    storesWebhooks:
      chance("storesWebhooks", 0.6) && others.includes("http") && webhook !== "github" && !keepsNothing,
    keepsNothing,
    readsPageToken: isNewest && isOwnSender && webhook === "vendor" && chance("readsPageToken", 0.6),
    looksUp: isNewest && isOwnSender && webhook === "function" && chance("looksUp", 0.6),
    producerAlias: isNewest && chance("producerAlias", 0.3),
    keyFrom: isNewest && chance("keyFrom", 0.3),
    producerFunction: isNewest && chance("producerFunction", 0.3),
    allowsDrops:
      isNewest &&
      (broker === "nats" || (broker === "rabbitmq" && queue === "quorum")) &&
      chance("allowsDrops", 0.5),
    ways: ["orders", ...others],
    mode: oneOf("mode", { inline: 2, "store-first": 1 }),
    replicas: chance("replicas", 0.45) ? 2 : 1,
    poolSize: chance("poolSize", 0.5) ? 3 : 6,
    client,
    form,
    transactions: oneOf("transactions", { auto: 4, own: 1, shared: 2 }),
    // Handlers that count the rows of one table would all conflict.
    isolation: chance("isolation", 0.3) && form === "statements" ? "serializable" : "read committed",
    encrypted: chance("encrypted", 0.3),
    rough: true,
    days,
    byType,
    ignoresCopies: knowsEarly,
    // A copy of an applied message is a conflict before its handler can ignore it.
    returnsIgnored: chance("returnsIgnored", 0.5) && byType && !knowsEarly,
    joined: chance("joined", 0.6) && client !== "pg" && form !== "statements",
    callbacks: chance("callbacks", 0.3),
    stamps: chance("stamps", 0.4),
    protect,
    order: oneOf("order", { "park-key": 6, block: 1, skip: 1 }),
    tenants,
    times,
    outbox,
    effectIds: chance("effectIds", 0.5) || outbox === "own" ? "given" : "derived",
    destinations,
    sendsWebhooks: chance("sendsWebhooks", 0.4) && destinations === "http",
    callTimeoutMs: chance("callTimeoutMs", 0.5) ? 400 : 3_600_000,
    plainNats: chance("plainNats", 0.4) && destinations === "function",
    decodesJson: chance("decodesJson", 0.3),
    sharedKeys: chance("sharedKeys", 0.6),
    forgets,
    history: chance("history", 0.8),
    // The check needs the outcomes of effects, which are deleted with their ids.
    sentHistory: chance("sentHistory", 0.6) && !forgets,
    redacts: isNewest && chance("redacts", 0.5),
    keylessInParallel: isNewest && chance("keylessInParallel", 0.5),
    missesRow: isNewest && form === "statements" && protect !== "idempotent" && chance("missesRow", 0.5),
    deadLetters: chance("deadLetters", 0.6) && !forgets,
    letterHeaders: isNewest && chance("letterHeaders", 0.5),
    // The check needs the outcomes of effects, which are deleted with their ids.
    ownRoutes: isNewest && chance("ownRoutes", 0.5) && !forgets,
    // Many schemas cannot have a schedule. The oracle expects no tick that comes by itself, and the steps end processes.
    later: isNewest && chance("later", 0.4) && tenants.length === 0 && !days && queue !== "auto-delete",
    scheduled,
    newInstances: chance("newInstances", 0.6) && scheduled,
    maxElapsedMs: chance("maxElapsedMs", 0.2) ? 500 : undefined,
    statesWindow: isNewest && chance("statesWindow", 0.5),
    rateLimit: chance("rateLimit", 0.3),
    neighbour: chance("neighbour", 0.2) && client === "pg",
    from,
  };
}
