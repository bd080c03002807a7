import { rollingReleases } from "../../releases/releases.ts";
import { randomFor, weightedFor } from "./chance.ts";
import { isSince, type ReleaseName } from "./release-names.ts";

/** How a message reaches the service: one of two queues, a webhook, `inbox.accept` or `inbox.process`. */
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
  /** Whether a webhook is stored if it cannot begin soon, although its sender repeats. */
  readonly storesWebhooks: boolean;
  readonly ways: readonly Way[];
  readonly mode: "inline" | "store-first";
  readonly replicas: number;
  readonly poolSize: number;
  readonly client: "pg" | "postgres.js" | "drizzle" | "kysely" | "knex";
  readonly form: "tx" | "statements" | "batch";
  readonly transactions: "auto" | "own" | "shared";
  readonly isolation: "read committed" | "serializable";
  readonly encrypted: boolean;
  /** Whether messages can be slow, fail at COMMIT, ask for delays and so on. */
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
  /** Where the handler finds its outbox: in its context, through `around`, or from `createOutbox`. */
  readonly outbox: "context" | "around" | "own";
  readonly effectIds: "given" | "derived";
  readonly destinations: "http" | "function";
  /** Whether `webhookDestination` takes the place of `httpDestination`. */
  readonly sendsWebhooks?: boolean;
  /** How long a call of a destination may take. */
  readonly callTimeoutMs: number;
  /** Whether a function as destination first passes each effect through a plain `natsDestination`. */
  readonly plainNats?: boolean;
  /** Whether `acceptFrom` keeps a copy of the queue `orders`. */
  readonly archive: boolean;
  /** Whether messages of different ways have the same keys. */
  readonly sharedKeys: boolean;
  /** Whether ids are deleted during the history. Each message then has a time. */
  readonly forgets: boolean;
  /** Whether its routes have `decodeJsonValues`. */
  readonly decodesJson?: boolean;
  /** Whether the service is written with `defineConsumer`. Before an upgrade from 0.4.0, it uses the older calls. */
  readonly declared: boolean;
  /** Whether its routes keep a history, if `keepsHistory` allows it. */
  readonly history: boolean;
  /** Whether its destinations keep a history. Only if it is declared. */
  readonly sentHistory?: boolean;
  /** Whether the routes send dead letters. */
  readonly deadLetters?: boolean;
  readonly startService: boolean;
  /** `job`: the service has no relay, and one is started with `untilDrained` now and then. */
  readonly relay: "service" | "job";
  /** Whether calls of `runDue` take the place of its workers and its relay. */
  readonly scheduled: boolean;
  /** Whether each scheduled call has a new relay, or a new declared consumer, as in a new instance of a function. */
  readonly newInstances: boolean;
  readonly maxElapsedMs: number | undefined;
  /** Whether the destinations have a rate limit, and one for each tenant. */
  readonly rateLimit: boolean;
  /** Whether careless code shares the pool, which then has `pipeline`. Only with `pg`. */
  readonly neighbour: boolean;
  /** The release that runs first, if the history has an upgrade. */
  readonly from: ReleaseName | undefined;
}

export const isKafka = ({ broker }: Pick<Setup, "broker">): boolean =>
  broker === "kafkajs" || broker === "confluent";

/** Whether the history begins with a release before 0.5.0, which has no `defineConsumer`. */
export const beginsBefore050 = ({ from }: Pick<Setup, "from">): boolean =>
  !isSince(from ?? "src", "02e4e385");

/** Ids cannot be deleted before the history is. */
export const keepsHistory = ({ history, declared, forgets }: Setup): boolean =>
  history && declared && !forgets;

/** The ways on which the service knows its handler before it claims a message, and which need no broker. */
export const waysOfIgnoredCopies = ({ ways, declared }: Pick<Setup, "ways" | "declared">): Way[] =>
  ways.filter((way) => way === "call" || (declared && (way === "http" || way === "accept")));

/** How often a history begins with each earlier release. */
const weightsOfReleases = Object.fromEntries(
  rollingReleases.map(({ commit }) => [commit, commit === "bdd1d3b9" ? 2 : 1]),
) as Record<Exclude<ReleaseName, "src">, number>;

/** Chooses a setup, and leaves out the combinations that the docs rule out. */
export function chooseSetup(seed: number, release: ReleaseName): Setup {
  const oneOf = <Value extends string>(field: string, weights: Record<Value, number>): Value =>
    weightedFor(seed, field, weights);
  const chance = (field: string, probability: number): boolean => randomFor(seed, field).chance(probability);

  const older = oneOf("from", { none: 16, ...weightsOfReleases });
  const from = older === "none" || isSince(older, release) ? undefined : older;
  // 4b8679f has neither `byType`, `around`, `afterCommit` nor many schemas.
  const recent = from !== "4b8679f";
  const modern = isSince(from ?? release, "80943bf5");
  const since040 = isSince(from ?? release, "bdd1d3b9");
  const since0100 = isSince(from ?? release, "a60baeff");
  const current = since040 || (from === undefined && modern);
  const kafka = current ? 1 : 0;
  const broker =
    chance("pubsub", 0.08) && since040
      ? "pubsub"
      : chance("sqs", 0.1) && since040
        ? "sqs"
        : oneOf("broker", { nats: 5, rabbitmq: 3, kafkajs: kafka, confluent: kafka });
  const mayDelete = current && from === undefined;
  const queue = oneOf("queue", { plain: 2, quorum: current ? 3 : 0, "auto-delete": mayDelete ? 1 : 0 });
  const form = oneOf("form", { tx: 3, statements: 2, batch: 1 });
  const client = oneOf("client", { pg: 6, "postgres.js": 2, drizzle: 1, kysely: 1, knex: 1 });
  const outbox = oneOf("outbox", { context: 2, around: recent ? 1 : 0, own: form === "tx" ? 1 : 0 });
  const protect = oneOf("protect", { ids: 8, versions: 1, idempotent: 1 });
  const tenants = chance("tenants", broker === "sqs" ? 0.6 : 0.12) && recent ? ["a", "b"] : [];
  const others = (["refunds", "http", "accept", "call"] as const).filter(
    (way) => chance(way, way === "http" ? 0.55 : 0.35) && (modern || way !== "call"),
  );
  const declared =
    chance("declared", from === undefined ? 0.4 : 0.8) && since040 && isSince(release, "02e4e385");
  const scheduled = chance("scheduled", 0.25) && since040;
  // docs/advanced/serverless.md: without a running worker, GitHub is shown each failure.
  const webhook = oneOf("webhook", {
    function: 1,
    vendor: 1,
    github: declared && scheduled ? 0 : 2,
    shopify: declared && isSince(from ?? release, "2f2d290d") ? 3 : 0,
  });
  // a35947f0 refuses a time without a zone.
  const times = oneOf("times", { none: 7, zoned: 7, zoneless: from === "a35947f0" ? 0 : 1 });
  const relay = chance("relay", 0.2) && current && !declared ? "job" : "service";
  const byType = chance("byType", 0.4) && recent && form !== "batch";
  const forgets = chance("forgets", 0.6) && times === "zoned" && protect === "ids";
  const destinations = oneOf("destinations", { http: 3, function: 2 });
  const knowsEarly =
    byType && outbox !== "around" && waysOfIgnoredCopies({ ways: others, declared }).length > 0;
  return {
    broker,
    queue: broker === "rabbitmq" ? queue : "plain",
    topics: isKafka({ broker }) && chance("topics", 0.5) ? 2 : 1,
    webhook: current && others.includes("http") ? webhook : "unsigned",
    storesWebhooks:
      chance("storesWebhooks", 0.6) && since040 && others.includes("http") && webhook !== "github",
    ways: ["orders", ...others],
    mode: oneOf("mode", { inline: 2, "store-first": 1 }),
    replicas: chance("replicas", 0.45) ? 2 : 1,
    poolSize: chance("poolSize", 0.5) ? 3 : 6,
    client,
    form,
    transactions: modern ? oneOf("transactions", { auto: 4, own: 1, shared: 2 }) : "auto",
    // Handlers that count the rows of one table would all conflict.
    isolation:
      chance("isolation", 0.3) && current && form === "statements" ? "serializable" : "read committed",
    encrypted: chance("encrypted", 0.3) && modern,
    rough: modern,
    days: chance("days", 0.25) && current,
    byType,
    ignoresCopies: knowsEarly && isSince(from ?? release, "2f2d290d"),
    // A copy of an applied message is a conflict before its handler can ignore it.
    returnsIgnored: chance("returnsIgnored", 0.5) && byType && !knowsEarly && since0100,
    joined: chance("joined", 0.6) && client !== "pg" && form !== "statements" && since0100,
    callbacks: chance("callbacks", 0.3) && recent,
    stamps: chance("stamps", 0.4),
    protect,
    order: oneOf("order", { "park-key": 6, block: 1, skip: 1 }),
    tenants,
    times,
    outbox,
    effectIds: chance("effectIds", 0.5) || outbox === "own" ? "given" : "derived",
    destinations,
    sendsWebhooks: chance("sendsWebhooks", 0.4) && destinations === "http" && (from ?? release) === "src",
    // A job runs in the simulation's own process. On a busy machine, none of its calls would end in 400 ms.
    callTimeoutMs: chance("callTimeoutMs", 0.5) && relay === "service" ? 400 : 3_600_000,
    plainNats: chance("plainNats", 0.4) && destinations === "function" && (from ?? release) === "src",
    archive: chance("archive", 0.3) && tenants.length === 0,
    decodesJson: declared && (from ?? release) === "src" && chance("decodesJson", 0.3),
    sharedKeys: chance("sharedKeys", 0.6) && (from === undefined || since040),
    forgets,
    declared,
    history: chance("history", 0.8) && isSince(release, "e3030e72"),
    // The check needs the outcomes of effects, which are deleted with their ids.
    sentHistory: chance("sentHistory", 0.6) && declared && !forgets && since0100,
    deadLetters:
      chance("deadLetters", 0.6) &&
      declared &&
      !forgets &&
      relay === "service" &&
      (from ?? release) === "src",
    startService: chance("startService", 0.3),
    relay,
    scheduled,
    newInstances: chance("newInstances", 0.6) && scheduled && relay === "service",
    maxElapsedMs: chance("maxElapsedMs", 0.2) && current ? 500 : undefined,
    rateLimit: chance("rateLimit", 0.3) && since040,
    neighbour: chance("neighbour", 0.2) && client === "pg",
    from,
  };
}
