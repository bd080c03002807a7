import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestServer, type TestServer } from "../../support/server.ts";
import { givenNats, startNats } from "../../support/services/nats.ts";
import { services, type ServiceFacts, type ServiceName } from "../../support/services/service.ts";
import type { ReleaseName } from "./release-names.ts";
import { buildRelease, type Release } from "./release.ts";
import { isKafka, type Setup } from "./setup.ts";
import { natsBroker, rabbitmqBroker, type Broker } from "./world/broker.ts";
import { kafkaBroker } from "./world/kafka.ts";
import { sqsBroker } from "./world/sqs.ts";

/** Where one history at a time is played. */
export interface Stage {
  readonly databaseUrl: string;
  /** The stage's own PostgreSQL, which a history may kill. A database that was given is never killed. */
  readonly server: TestServer | undefined;
  /** For sockets and files. */
  readonly directory: string;
  /** How long something may stand still before it counts as stuck. */
  readonly patienceMs: number;
  /** Builds a release, once for all stages. */
  release(name: ReleaseName): Promise<Release>;
  /** Connects to the broker that the environment names, or starts one. */
  broker(kind: Setup["broker"]): Promise<Broker>;
}

/** All stages of a run. */
export interface Stages {
  open(): Promise<Stage>;
  close(): Promise<void>;
}

/** Connections live for seconds here, so planning each statement five more times would take a third of the server's time. */
const settings = {
  deadlock_timeout: "200ms",
  jit: "off",
  shared_buffers: "32MB",
  plan_cache_mode: "force_generic_plan",
};

/** Each stage has its own NATS, and without `databaseUrl` its own PostgreSQL. They share the other brokers, which no history kills. */
export function createStages(patienceMs: number, databaseUrl?: string): Stages {
  const cache = join(import.meta.dirname, "../../../.cache");
  mkdirSync(cache, { recursive: true });
  const builds = mkdtempSync(join(cache, "simulation-"));
  const directory = mkdtempSync(join(tmpdir(), "simulation-"));
  const releases = new Map<ReleaseName, Promise<Release>>();
  const closers: (() => Promise<void>)[] = [];
  let rabbitmq: Promise<Broker> | undefined;
  let kafka: Promise<Broker> | undefined;
  let pubsub: Promise<Broker> | undefined;
  let sqs: Promise<Broker> | undefined;

  function release(name: ReleaseName): Promise<Release> {
    if (!releases.has(name)) releases.set(name, buildRelease(name, builds));
    return releases.get(name)!;
  }

  async function connectNats(): Promise<Broker> {
    const given = givenNats();
    const own = given === undefined ? await startNats() : undefined;
    if (own !== undefined) closers.unshift(() => own.remove());
    return closing(await natsBroker((given ?? own!.facts).url, own));
  }

  async function factsOf<Name extends ServiceName>(name: Name): Promise<ServiceFacts[Name]> {
    const given = services[name].given();
    if (given !== undefined) return given;
    const own = await services[name].start();
    closers.unshift(() => own.remove());
    return own.facts;
  }

  /** Google's client is slow to load, so a run without Pub/Sub leaves it out. */
  async function connectPubsub(): Promise<Broker> {
    const { pubsubBroker } = await import("./world/pubsub.ts");
    return closing(pubsubBroker((await factsOf("pubsub")).apiEndpoint));
  }

  function sharedBroker(broker: Setup["broker"]): Promise<Broker> {
    if (broker === "sqs") return (sqs ??= sqsBroker().then(closing));
    if (broker === "pubsub") return (pubsub ??= connectPubsub());
    return isKafka({ broker })
      ? (kafka ??= factsOf("kafka").then(({ brokers }) => kafkaBroker(brokers).then(closing)))
      : (rabbitmq ??= factsOf("rabbitmq").then(({ url }) => rabbitmqBroker(url).then(closing)));
  }

  function closing(broker: Broker): Broker {
    closers.unshift(() => broker.close());
    return broker;
  }

  return {
    async open() {
      const server = databaseUrl === undefined ? await startTestServer(settings, "trust") : undefined;
      if (server !== undefined) closers.unshift(() => server.stop());
      let nats: Promise<Broker> | undefined;
      return {
        databaseUrl: databaseUrl ?? server!.url,
        server,
        directory,
        patienceMs,
        release,
        broker: (kind) => (kind === "nats" ? (nats ??= connectNats()) : sharedBroker(kind)),
      };
    },
    async close() {
      for (const close of closers) await close();
      for (const made of [directory, builds]) rmSync(made, { recursive: true });
    },
  };
}
