import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { killWithUs } from "../kill-with-us.ts";
import { freePorts, isFree } from "./ports.ts";

/** How to run a broker: all that differs from one to another. */
export interface Plan<Facts> {
  /** What a test has to know, such as the address. */
  readonly facts: Facts;
  /** In the order of their start. */
  readonly commands: readonly Command[];
  /** Rejects until the broker does its work. */
  readonly check: () => Promise<unknown>;
}

export interface Command {
  readonly program: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** A running broker. It keeps its address and its data when it is stopped or killed. */
export interface Broker<Facts> {
  readonly facts: Facts;
  /** Holds its settings, data and log. A test may change a setting before it starts the broker again. */
  readonly directory: string;
  /** One process for each command of the plan. */
  readonly pids: readonly number[];
  readonly log: () => string;
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Kills all processes with SIGKILL. */
  kill(): Promise<void>;
  restart(): Promise<void>;
  /** Kills it and removes the directory. */
  remove(): Promise<void>;
}

interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<unknown>;
  readonly guard: { cancel(): void };
}

const startTimeoutMs = 120_000;
const stopTimeoutMs = 20_000;
const inherited = ["PATH", "HOME", "LANG", "TMPDIR", "JAVA_HOME"];

/** Starts a broker in a new directory, with free ports of these names. It ends with this process at the latest. */
export async function startBroker<Facts>(
  portNames: readonly string[],
  planFor: (directory: string, ports: Readonly<Record<string, number>>) => Promise<Plan<Facts>>,
): Promise<Broker<Facts>> {
  const directory = mkdtempSync(join(tmpdir(), "inbox-broker-"));
  const ports = await freePorts(portNames);
  const plan = await planFor(directory, ports);
  const logPath = join(directory, "log");
  let running: Running[] = [];

  const launch = ({ program, args, env }: Command): Running => {
    const log = openSync(logPath, "a");
    const few = inherited.map((name) => [name, process.env[name]] as const);
    const child = spawn(program, args, {
      cwd: directory,
      env: { ...Object.fromEntries(few), ...env },
      // A group of its own: one signal reaches the broker's helpers too, and Ctrl-C reaches only us.
      detached: true,
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    return { child, ended: once(child, "exit").catch(() => undefined), guard: killWithUs(child.pid!) };
  };

  const broker: Broker<Facts> = {
    facts: plan.facts,
    directory,
    get pids() {
      return running.map(({ child }) => child.pid!);
    },
    log: () => (existsSync(logPath) ? readFileSync(logPath, "utf8") : ""),
    async start() {
      if (running.length > 0) return;
      running = plan.commands.map(launch);
      for (const deadline = performance.now() + startTimeoutMs; ; await sleep(50)) {
        try {
          await plan.check();
          return;
        } catch (error) {
          const ended = running.some(({ child }) => child.exitCode !== null || child.signalCode !== null);
          if (!ended && performance.now() < deadline) continue;
          const lastLines = broker.log().trim().split("\n").slice(-8).join("\n");
          throw new Error(`The broker did not start: ${String(error)}\n${lastLines}`, { cause: error });
        }
      }
    },
    async stop() {
      // The last one first: what it needs stays until it has ended.
      for (const { child, ended } of running.toReversed()) {
        child.kill("SIGTERM");
        await Promise.race([ended, sleep(stopTimeoutMs, undefined, { ref: false })]);
      }
      await broker.kill();
    },
    async kill() {
      for (const { child, ended, guard } of running) {
        try {
          process.kill(-child.pid!, "SIGKILL");
        } catch {
          // The whole group has ended.
        }
        await ended;
        guard.cancel();
      }
      running = [];
      // Its helpers need a moment longer.
      for (const port of Object.values(ports)) while (!(await isFree(port))) await sleep(10);
    },
    async restart() {
      await broker.stop();
      await broker.start();
    },
    async remove() {
      await broker.kill();
      // A helper of RabbitMQ may still write a file. Unlike `rmSync`, this lists the directory again for each retry.
      await rm(directory, { recursive: true, force: true, maxRetries: 5 });
    },
  };
  try {
    await broker.start();
    return broker;
  } catch (error) {
    await broker.remove();
    throw error;
  }
}

/** The path of an installed program. Throws with the command that installs all brokers. */
export function programPath(name: string, ...moreDirectories: readonly string[]): string {
  const directories = (process.env["PATH"] ?? "").split(delimiter);
  const found = [...directories, "/usr/sbin", "/usr/local/sbin", ...moreDirectories]
    .map((directory) => join(directory, name))
    .find((path) => existsSync(path));
  if (found === undefined) throw new Error(`${name} is not installed: see scripts/install-brokers.sh`);
  return found;
}

/** The folder of the version that a variable chooses: TEST_NATS=2.15 gives `.cache/nats-2.15`. Undefined without the variable. */
export function chosenHome(broker: "rabbitmq" | "nats"): string | undefined {
  const version = process.env[`TEST_${broker.toUpperCase()}`];
  if (!version) return undefined;
  const home = resolve(import.meta.dirname, "../../../.cache", `${broker}-${version}`);
  if (!existsSync(home)) throw new Error(`${home} is not installed: see scripts/install-brokers.sh --newest`);
  return home;
}
