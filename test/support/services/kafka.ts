import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { Kafka, logLevel } from "kafkajs";
import { programPath, startBroker, type Broker } from "./broker.ts";

const host = "127.0.0.1";
const programs = resolve(import.meta.dirname, "../../../.cache/kafka");

interface Address {
  readonly host: string;
  readonly port: number;
}

export interface KafkaFacts {
  /** `host:port` of each node. */
  readonly brokers: readonly string[];
  /**
   * A second listener for a fault proxy: the node listens at `target` and tells its clients to connect to `advertised`,
   * where the test starts its proxy. Single nodes of a test's own have it.
   */
  readonly proxied?: { readonly target: Address; readonly advertised: Address };
}

/** Starts one or more Kafka nodes, each broker and controller. Topics have up to three replicas. */
export function startKafka(nodes: number): Promise<Broker<KafkaFacts>> {
  const ids = Array.from({ length: nodes }, (_, i) => i + 1);
  const names = ids.flatMap((id) => [`client${id}`, `controller${id}`]);
  return startBroker([...names, "target", "advertised"], async (directory, ports) => {
    if (!existsSync(programs)) throw new Error("Kafka is not installed: see scripts/install-brokers.sh");
    const address = (name: string): string => `${host}:${ports[name]}`;
    const brokers = ids.map((id) => address(`client${id}`));
    const proxied = {
      target: { host, port: ports["target"]! },
      advertised: { host, port: ports["advertised"]! },
    };
    // A second listener of one node only, where clients cannot mix the two up.
    const also = (name: string): string => (nodes === 1 ? `,PROXIED://${address(name)}` : "");
    const controllers = ids.map((id) => `${id}@${address(`controller${id}`)}`).join(",");
    const cluster = clusterId();
    const configs = await Promise.all(
      ids.map(async (id) => {
        const config = join(directory, `node-${id}.properties`);
        const client = `CLIENT://${address(`client${id}`)}`;
        writeFileSync(
          config,
          properties({
            "node.id": id,
            "controller.quorum.voters": controllers,
            listeners: `${client}${also("target")},CONTROLLER://${address(`controller${id}`)}`,
            "advertised.listeners": `${client}${also("advertised")}`,
            "log.dirs": join(directory, `node-${id}`),
            ...settingsFor(nodes),
          }),
        );
        const format = java("kafka.tools.StorageTool", [
          "format",
          "--cluster-id",
          cluster,
          "--config",
          config,
        ]);
        await promisify(execFile)(format.program, format.args);
        return config;
      }),
    );
    return {
      facts: nodes === 1 ? { brokers, proxied } : { brokers },
      commands: configs.map((config) => java("kafka.Kafka", [config])),
      check: () => checkKafka(brokers),
    };
  });
}

/** The cluster that KAFKA_BROKERS names. */
export function givenKafka(): KafkaFacts | undefined {
  const brokers = (process.env["KAFKA_BROKERS"] ?? "").split(",").filter((address) => address !== "");
  return brokers.length === 0 ? undefined : { brokers };
}

function settingsFor(nodes: number): Readonly<Record<string, string | number | boolean>> {
  const replicas = Math.min(3, nodes);
  const needed = Math.max(1, replicas - 1);
  return {
    "process.roles": "broker,controller",
    "listener.security.protocol.map": "CLIENT:PLAINTEXT,PROXIED:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "CLIENT",
    "controller.listener.names": "CONTROLLER",
    "auto.create.topics.enable": false,
    "default.replication.factor": replicas,
    "min.insync.replicas": needed,
    "offsets.topic.replication.factor": replicas,
    "offsets.topic.num.partitions": 4,
    "transaction.state.log.replication.factor": replicas,
    "transaction.state.log.min.isr": needed,
    "transaction.state.log.num.partitions": 4,
    "share.coordinator.state.topic.replication.factor": replicas,
    "share.coordinator.state.topic.min.isr": needed,
    // Groups form at once, and give up a dead member soon.
    "group.initial.rebalance.delay.ms": 0,
    "group.min.session.timeout.ms": 1_000,
    // The default would take a third of the heap.
    "log.cleaner.dedupe.buffer.size": 8 * 1024 * 1024,
    "log.cleaner.threads": 1,
    "num.network.threads": 2,
    "num.io.threads": 4,
    "controlled.shutdown.enable": nodes > 1,
    // A cluster gives up a killed node soon.
    "broker.heartbeat.interval.ms": 500,
    "broker.session.timeout.ms": nodes === 1 ? 9_000 : 3_000,
  };
}

const java = (main: string, args: readonly string[]): { program: string; args: string[] } => ({
  program: programPath("java"),
  args: [
    "-Xms96m",
    "-Xmx384m",
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-XX:MaxDirectMemorySize=128m",
    "-cp",
    join(programs, "*"),
    main,
    ...args,
  ],
});

/** A random id that does not begin with a dash: that would be an option. */
function clusterId(): string {
  const id = randomBytes(16).toString("base64url");
  return id.startsWith("-") ? clusterId() : id;
}

const properties = (values: Readonly<Record<string, string | number | boolean>>): string =>
  Object.entries(values)
    .map(([name, value]) => `${name}=${value}\n`)
    .join("");

/** Rejects until all nodes are there as one cluster, and a group has a coordinator. */
async function checkKafka(brokers: readonly string[]): Promise<void> {
  const client = new Kafka({
    brokers: [...brokers],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 2_000,
    requestTimeout: 5_000,
    retry: { retries: 0 },
  });
  const admin = client.admin();
  try {
    await admin.connect();
    const cluster = await admin.describeCluster();
    if (cluster.brokers.length < brokers.length)
      throw new Error(`Only ${cluster.brokers.length} nodes are there.`);
    await admin.listTopics();
    // The first question about a group creates the topic for offsets. Until that is loaded, kafkajs logs errors.
    await admin.fetchOffsets({ groupId: "readiness" });
  } finally {
    await admin.disconnect().catch(() => undefined);
  }
}
