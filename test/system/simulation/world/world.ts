import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Admin, Logger, Store } from "transactional-inbox";
import { seededRandom } from "../../../../examples/demo/random.ts";
import { cronAt, farHour } from "../../later/schedules.ts";
import { endedWait, failedStart, forgottenWait } from "../check/excuses.ts";
import type { Plan } from "../history.ts";
import { cardNumber, now, type Report, type Start } from "../protocol.ts";
import type { Release } from "../release.ts";
import { encryptionOf } from "../service/application.ts";
import { isKafka, type Setup } from "../setup.ts";
import type { Stage } from "../stage.ts";
import type { Broker } from "./broker.ts";
import { Clock } from "./clock.ts";
import { Database } from "./database.ts";
import { Destinations } from "./destinations.ts";
import { Fleet, type Member } from "./fleet.ts";
import { Journal } from "./journal.ts";
import type { Replay } from "./replay.ts";

/** This process serves several histories, so it may take long to get to a connection. */
export const operatorPatience = { connectTimeoutMs: 60_000 };

/** Thrown when a history cannot go on. The journal says why. */
export class GaveUp extends Error {}

/** A pause of the consumer. */
export interface Pause {
  /** The number of the first process that started in it. */
  readonly firstProcess: number;
  readonly begunAt: number;
  endedAt: number;
}

/** Everything around the product during one history, and the faults that last. */
export class World {
  readonly name = `sim${randomBytes(5).toString("hex")}`;
  readonly journal = new Journal();
  readonly setup: Setup;
  readonly database: Database;
  readonly clock: Clock;
  readonly destinations: Destinations;
  readonly fleet: Fleet;
  /** The queue of each way that has one. */
  readonly queues: Record<string, string> = {};
  /** The names of the sources, as the last process reported them. */
  sources: Readonly<Record<string, string>> = {};
  /** The release that the operator uses: the one that has migrated the schemas. */
  release!: Release;
  /** The release with which each replica starts next. */
  deployed: Release[] = [];
  broker!: Broker;
  broken = false;
  breaks = 0;
  readonly tickHour = farHour();
  /** Whether new processes have the second expression of the schedules. */
  hasMovedTicks = false;
  readonly pauses: Pause[] = [];
  readonly replays: Replay[] = [];
  /** What the processes have logged. */
  readonly logs: string[] = [];
  closed = false;
  processes = 0;
  readonly plan: Plan;
  readonly stage: Stage;
  readonly #createdQueues: string[] = [];
  readonly #stores = new Map<string, Store>();
  /** When a process was told to leave a destination alone. */
  readonly #waits = new Map<string, { readonly from: number; readonly to: number }>();
  #destinationUrl = "";

  constructor(plan: Plan, stage: Stage) {
    this.plan = plan;
    this.stage = stage;
    this.setup = plan.setup;
    this.database = new Database(stage.databaseUrl, this.name, plan.setup);
    this.clock = new Clock(this.database.pool);
    this.destinations = new Destinations(this.journal, seededRandom(plan.seed));
    this.fleet = new Fleet({
      replicas: plan.setup.replicas,
      next: (replica) => this.#nextStart(replica),
      onReport: (report, from) => this.hear(report, from),
      onEnd: (member, signal, failure) => this.#ended(member, signal, failure),
    });
  }

  /** Creates the schemas and the queues. It starts no process. */
  async open(): Promise<void> {
    const { setup } = this;
    this.release = await this.stage.release(setup.from ?? this.plan.release);
    this.deployed = Array<Release>(setup.replicas).fill(this.release);
    this.broker = await this.stage.broker(setup.broker);
    this.#destinationUrl = await this.destinations.listen();
    if (setup.days && this.stage.server !== undefined) await this.clock.install();
    await this.database.create(this.release.product);
    const queued = setup.ways.filter((way) => way === "orders" || way === "refunds");
    for (const way of queued) this.queues[way] = await this.createQueue();
  }

  async createQueue(): Promise<string> {
    const queue = `${this.name}-${this.#createdQueues.length}`;
    await this.broker.create(queue, this.setup);
    this.#createdQueues.push(queue);
    return queue;
  }

  get paused(): boolean {
    return this.pauses.at(-1)?.endedAt === Infinity;
  }

  /** Whether only the release under test is running. */
  get upgraded(): boolean {
    return this.fleet.members.every(({ start }) => !this.journal.oldProcesses.has(start.process));
  }

  store(schema = this.database.schemas[0]!): Store {
    const name = `${this.release.name} ${schema}`;
    if (!this.#stores.has(name))
      this.#stores.set(
        name,
        this.release.product.core.postgres(this.database.pool, {
          schema,
          ...operatorPatience,
          ...encryptionOf(this.setup),
        }),
      );
    return this.#stores.get(name)!;
  }

  admin(schema?: string): Admin {
    return this.release.product.core.createAdmin({ store: this.store(schema) });
  }

  /** For a part of the product that runs in this process. */
  loggerOf(who: string): Logger {
    const log = (text: unknown): void => {
      this.logs.push(String(text));
      this.journal.note(`${who} logs: ${String(text)}`, "log");
    };
    return { error: log, warn: log, info: () => undefined, debug: () => undefined };
  }

  ready(): Promise<void> {
    return this.eventually("a process starts", () =>
      this.fleet.members.every(({ ready }) => ready) ? undefined : { detail: "it is not ready" },
    );
  }

  /**
   * Waits until nothing is `missing`. It gives up when the same has been missing for the stage's patience, so a busy machine
   * that makes progress fails no seed.
   */
  async eventually(promise: string, missing: () => Missing | Promise<Missing>): Promise<void> {
    const since = new Map<string, number>();
    for (let waitMs = 40; ; waitMs = Math.min(1_000, waitMs * 1.5)) {
      const found = await missing();
      if (found === undefined) return;
      this.journal.tested.add(promise);
      if (!since.has(found.detail)) since.set(found.detail, performance.now());
      if (performance.now() - since.get(found.detail)! > this.stage.patienceMs) {
        this.journal.violate(promise, found.detail, found.id);
        throw new GaveUp();
      }
      await sleep(waitMs);
    }
  }

  /** Stops the process of a replica with SIGTERM, and resolves when the next one is ready. */
  async restart(replica: number): Promise<void> {
    await this.ready();
    const member = this.fleet.members[replica]!;
    member.child.kill("SIGTERM");
    await this.eventually("a process stops", () =>
      this.fleet.members[replica] === member ? { detail: `process ${member.start.process}` } : undefined,
    );
    await this.ready();
  }

  /** Ends all that changes the tables. */
  async halt(): Promise<void> {
    this.closed = true;
    await this.fleet.close();
  }

  async close(): Promise<void> {
    await this.halt();
    this.destinations.close();
    for (const queue of this.#createdQueues) await this.broker.remove(queue);
    await this.database.close(() => this.clock.remove());
  }

  addresses(): Pick<Start, "name" | "setup" | "databaseUrl" | "brokerUrl" | "destinationUrl"> {
    const { name, setup, stage, broker } = this;
    const { databaseUrl } = stage;
    return { name, setup, databaseUrl, brokerUrl: broker.url, destinationUrl: this.#destinationUrl };
  }

  #ended(member: Member, signal: string | null, failure: string | undefined): void {
    const { process } = member.start;
    const { journal } = this;
    const { killedBy } = member;
    const kind =
      killedBy !== undefined ? "crash" : signal === null && failure === undefined ? "stop" : "kill";
    // The news of an end takes a moment.
    journal.record({ kind, process, from: now() - 1_000, ...(killedBy && { subject: killedBy }) });
    journal.note(
      `process ${process} ended${signal ? ` by ${signal}` : ""}${failure ? `: ${failure.slice(-700)}` : ""}`,
    );
    if (failure === undefined) return;
    if (failedStart(journal, member, failure).length === 0)
      journal.violate("a process ends only when it is told to", `process ${process}`);
  }

  #nextStart(replica: number): Start {
    const { name, stage, queues, broken } = this;
    const release = this.deployed[replica]!;
    const process = ++this.processes;
    const isOld = release.name !== this.plan.release;
    if (isOld) this.journal.oldProcesses.add(process);
    this.journal.note(`process ${process} starts with ${release.name}`);
    return {
      ...this.addresses(),
      process,
      queues,
      broken,
      cron: cronAt(this.tickHour, this.hasMovedTicks),
      program: release.program,
      version: release.version,
      socket: join(stage.directory, `${name}-${process}`),
    };
  }

  hear(report: Report, { process }: Pick<Start, "process">): void {
    const { journal } = this;
    switch (report.kind) {
      case "ready":
        this.sources = report.sources;
        return;
      case "delivered": {
        journal.delivered(report.text, report.at, process);
        const pause = this.pauses.findLast(({ firstProcess }) => process >= firstProcess);
        // docs/advanced/pending.md: with Kafka, a paused run keeps its partitions, and so it may hold records.
        const mayHold = isKafka(this.setup);
        if (this.setup.mode === "inline" && pause !== undefined && !mayHold)
          journal.expect(
            "a paused run takes nothing",
            report.at >= pause.endedAt,
            `process ${process} started during the pause`,
            journal.sent.get(report.text)!.body.id,
          );
        return;
      }
      case "acknowledged":
        return journal.acknowledged(report.text, report.at, report.deliveredAt);
      case "failed":
        journal.failed.set(report.id, (journal.failed.get(report.id) ?? 0) + 1);
        journal.failures.push({ ...report, process });
        if (report.broken) journal.outages.add(`${this.breaks} ${process} ${report.way}`);
        return void journal.note(`${report.id} failed in process ${process}`, report.id);
      case "due":
        return void journal.dueTimes.push({ ...report, process });
      case "scheduled call":
        return void journal.scheduledCalls++;
      case "began":
        return void journal.lastBegun.set(
          report.id,
          Math.max(report.at, journal.lastBegun.get(report.id) ?? 0),
        );
      case "unreadable":
        return void journal.record({ kind: "unreadable", process, subject: report.id });
      case "told to wait":
        return void this.#waits.set(`${process} ${report.destination}`, {
          from: report.at,
          to: report.at + report.forMs,
        });
      case "called": {
        journal.begun.push({ ...report, process });
        const { from = 0, to = 0 } = this.#waits.get(`${process} ${report.destination}`) ?? {};
        if (to > 0 && from < report.at)
          journal.expect(
            "a relay waits as long as it is asked to",
            report.at >= to - 10 ||
              [endedWait, forgottenWait].some((excuse) => excuse(this, from, report.at).length > 0),
            `process ${process} called ${report.destination} ${Math.round(to - report.at)} ms early`,
          );
        return;
      }
      case "stalled":
        return void journal.record({ kind: "stall", process, from: report.from, to: report.to });
      case "trapped":
      case "dying":
        return;
      case "log":
        this.logs.push(report.text);
        journal.expect(
          "payloads stay secret",
          !report.text.includes(cardNumber),
          `the log says: ${report.text}`,
        );
        return void journal.note(`process ${process} logs: ${report.text.slice(0, 400)}`, "log");
    }
  }
}

/** What a promise still waits for, or `undefined` if it is kept. */
export type Missing = { readonly detail: string; readonly id?: string | undefined } | undefined;
