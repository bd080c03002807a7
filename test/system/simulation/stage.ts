import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { startTestServer } from "../../support/server.ts";
import { services } from "../../support/services/service.ts";
import { buildRelease, buildService, type Release, type ReleaseName } from "./release.ts";
import type { Setup } from "./setup.ts";
import { natsBroker, rabbitmqBroker, type Broker } from "./world/broker.ts";

/** What all seeds of a run share. */
export interface Stage {
  readonly databaseUrl: string;
  /** The service's program. */
  readonly program: string;
  /** For sockets and files. */
  readonly directory: string;
  /** How long something may stand still before it counts as stuck. */
  readonly patienceMs: number;
  /** Builds a release, once for all seeds. */
  release(name: ReleaseName): Promise<Release>;
  /** Connects to the broker that the environment names, or starts one. */
  broker(kind: Setup["broker"]): Promise<Broker>;
  close(): Promise<void>;
}

/** Without `databaseUrl`, it starts a server. */
export async function openStage(patienceMs: number, databaseUrl?: string): Promise<Stage> {
  const cache = join(import.meta.dirname, "../../../.cache");
  mkdirSync(cache, { recursive: true });
  const builds = mkdtempSync(join(cache, "simulation-"));
  const program = await buildService(builds);
  const releases = new Map<ReleaseName, Promise<Release>>();
  const settings = { max_connections: 400, deadlock_timeout: "200ms", jit: "off" };
  const server = databaseUrl === undefined ? await startTestServer(settings, "trust") : undefined;
  const directory = mkdtempSync(join(tmpdir(), "simulation-"));
  const brokers = new Map<string, Promise<Broker>>();
  const closers: (() => Promise<void>)[] = [];

  async function connect(kind: Setup["broker"]): Promise<Broker> {
    const given = services[kind].given();
    const own = given === undefined ? await services[kind].start() : undefined;
    if (own !== undefined) closers.unshift(() => own.remove());
    const broker = await (kind === "nats" ? natsBroker : rabbitmqBroker)((given ?? own!.facts).url);
    closers.unshift(() => broker.close());
    return broker;
  }

  return {
    databaseUrl: databaseUrl ?? server!.url,
    program,
    directory,
    patienceMs,
    release(name) {
      if (!releases.has(name)) releases.set(name, buildRelease(name, builds));
      return releases.get(name)!;
    },
    broker(kind) {
      if (!brokers.has(kind)) brokers.set(kind, connect(kind));
      return brokers.get(kind)!;
    },
    async close() {
      for (const close of closers) await close();
      await server?.stop();
      for (const made of [directory, builds]) rmSync(made, { recursive: true });
    },
  };
}
