import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Admin, Store } from "transactional-inbox";
import { seededRandom } from "../../../../examples/demo/random.ts";
import type { Plan } from "../history.ts";
import type { Report, Start } from "../protocol.ts";
import type { Release } from "../release.ts";
import type { Setup } from "../setup.ts";
import type { Stage } from "../stage.ts";
import type { Broker } from "./broker.ts";
import { Database } from "./database.ts";
import { Destinations } from "./destinations.ts";
import { Fleet } from "./fleet.ts";
import { Journal } from "./journal.ts";
import type { RelayJob } from "./relay-job.ts";

/** Thrown when a history cannot go on. The journal says why. */
export class GaveUp extends Error {}

/** Everything around the product during one history, and the faults that last. */
export class World {
  readonly name = `sim${randomBytes(5).toString("hex")}`;
  readonly journal = new Journal();
  readonly setup: Setup;
  readonly database: Database;
  readonly destinations: Destinations;
  readonly fleet: Fleet;
  /** The queue of each way that has one, and that of the archive. */
  readonly queues: Record<string, string> = {};
  readonly retired: string[] = [];
  /** The names of the sources, as the last process reported them. */
  sources: Readonly<Record<string, string>> = {};
  /** The release that the operator uses: the one that has migrated the schemas. */
  release!: Release;
  /** The release with which each replica starts next. */
  deployed: Release[] = [];
  broker!: Broker;
  broken = false;
  breaks = 0;
  /** During a pause: the number of the first process that started in it, and when it ended. */
  readonly pauses: { readonly firstProcess: number; endedAt: number }[] = [];
  job: RelayJob | undefined;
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
    this.destinations = new Destinations(this.journal, seededRandom(plan.seed));
    this.fleet = new Fleet({
      replicas: plan.setup.replicas,
      next: (replica) => this.#nextStart(replica),
      onReport: (report, from) => this.hear(report, from),
      onEnd: ({ process }, signal, failure) => {
        this.journal.deaths++;
        this.journal.note(
          `process ${process} ended${signal ? ` by ${signal}` : ""}${failure ? `: ${failure.slice(-700)}` : ""}`,
        );
        // A process that starts while a server is away may end, and is started again.
        const isExcused =
          this.journal.oldProcesses.has(process) ||
          (this.journal.cuts + this.journal.kills.broker > 0 &&
            /connect|database system/i.test(failure ?? ""));
        if (failure !== undefined && !isExcused)
          this.journal.violate("a process ends only when it is told to", `process ${process}`);
      },
    });
  }

  async open(): Promise<void> {
    const { setup } = this;
    this.release = await this.stage.release(setup.from ?? this.plan.release);
    this.deployed = Array<Release>(setup.replicas).fill(this.release);
    this.broker = await this.stage.broker(setup.broker);
    this.#destinationUrl = await this.destinations.listen();
    await this.database.create(this.release.product);
    const queued = setup.ways.filter((way) => way === "orders" || way === "refunds");
    for (const way of setup.archive ? [...queued, "archive"] : queued)
      this.queues[way] = await this.createQueue();
    this.fleet.start();
    await this.ready();
  }

  async createQueue(): Promise<string> {
    const queue = `${this.name}-${this.#createdQueues.length}`;
    await this.broker.create(queue);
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
      this.#stores.set(name, this.release.product.core.postgres(this.database.pool, { schema }));
    return this.#stores.get(name)!;
  }

  admin(schema?: string): Admin {
    return this.release.product.core.createAdmin({ store: this.store(schema) });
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
    for (let waitMs = 40; ; waitMs = Math.min(400, waitMs * 1.5)) {
      const found = await missing();
      if (found === undefined) return;
      if (!since.has(found.detail)) since.set(found.detail, performance.now());
      if (performance.now() - since.get(found.detail)! > this.stage.patienceMs) {
        this.journal.violate(promise, found.detail, found.id);
        throw new GaveUp();
      }
      await sleep(waitMs);
    }
  }

  /** Ends all that changes the tables. */
  async halt(): Promise<void> {
    this.closed = true;
    await this.fleet.close();
    await this.job?.stop();
  }

  async close(): Promise<void> {
    await this.halt();
    this.destinations.close();
    for (const queue of this.#createdQueues) await this.broker.remove(queue);
    await this.database.close();
  }

  addresses(): Pick<Start, "name" | "setup" | "databaseUrl" | "brokerUrl" | "destinationUrl"> {
    const { name, setup, stage, broker } = this;
    const { databaseUrl } = stage;
    return { name, setup, databaseUrl, brokerUrl: broker.url, destinationUrl: this.#destinationUrl };
  }

  #nextStart(replica: number): Start {
    const { name, stage, queues, retired, broken } = this;
    const release = this.deployed[replica]!;
    const process = ++this.processes;
    if (release.name !== this.plan.release) this.journal.oldProcesses.add(process);
    this.journal.note(`process ${process} starts with ${release.name}`);
    return {
      ...this.addresses(),
      // Beside a careless neighbour, 4b8679f applies copies again, as docs/upgrading.md says.
      setup: { ...this.setup, neighbour: this.setup.neighbour && release.name !== "4b8679f" },
      process,
      queues,
      retired,
      broken,
      program: release.program,
      socket: join(stage.directory, `${name}-${process}`),
    };
  }

  hear(report: Report, { process }: Pick<Start, "process">): void {
    const { journal } = this;
    switch (report.kind) {
      case "ready":
        this.sources = report.sources;
        return;
      case "delivered":
        journal.delivered(report.text, report.at, `process ${process}`);
        if (
          this.setup.mode === "inline" &&
          this.pauses.some(({ firstProcess, endedAt }) => process >= firstProcess && report.at < endedAt)
        )
          journal.violate(
            "a paused run takes nothing",
            `process ${process} started during the pause`,
            journal.sent.get(report.text)!.body.id,
          );
        return;
      case "acknowledged":
        return journal.acknowledged(report.text, report.at, report.deliveredAt);
      case "failed":
        journal.failed.add(report.id);
        if (report.broken) journal.outages.add(`${this.breaks} ${process} ${report.way}`);
        return void journal.note(`${report.id} failed in process ${process}`, report.id);
      case "told to wait":
        return void this.#waits.set(`${process} ${report.destination}`, {
          from: report.at,
          to: report.at + report.forMs,
        });
      case "called": {
        const { from = 0, to = 0 } = this.#waits.get(`${process} ${report.destination}`) ?? {};
        if (from < report.at && report.at < to - 10 && !journal.oldProcesses.has(process))
          journal.violate(
            "a relay waits as long as it is asked to",
            `process ${process} called ${report.destination} ${Math.round(to - report.at)} ms early`,
          );
        return;
      }
      case "stalled":
        return void journal.stalls++;
      case "trapped":
        return;
      case "log":
        return void journal.note(`process ${process} logs: ${report.text.slice(0, 400)}`, "log");
    }
  }
}

/** What a promise still waits for, or `undefined` if it is kept. */
export type Missing = { readonly detail: string; readonly id?: string | undefined } | undefined;
