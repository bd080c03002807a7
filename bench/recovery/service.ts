import { setTimeout as sleep } from "node:timers/promises";
import type { FaultProxy } from "../../test/support/fault-proxy.ts";
import type { RunningProgram } from "../start-program.ts";
import { peakMegabytes } from "../turns/process-figures.ts";
import type { Inlet } from "./inlets/inlet.ts";
import type { WebhookSender } from "./inlets/webhook-sender.ts";
import { instant, now, usual, type Behavior, type Event, type Request, type Way } from "./job.ts";
import type { Ledger } from "./ledger.ts";
import { ownKeys, type Mix } from "./mix.ts";

export interface ServiceParts {
  readonly way: Way;
  /** How many calls all replicas together can make at a time. */
  readonly lanes: number;
  readonly ledger: Ledger;
  readonly replicas: readonly RunningProgram<Request>[];
  readonly inlet: Inlet;
  readonly sender: WebhookSender | undefined;
  readonly proxy: FaultProxy | undefined;
}

const patienceMs = 120_000;
const tickMs = 50;

/** The running replicas of one service, and the traffic that they get. */
export class Service {
  readonly parts: ServiceParts;
  /** How many events have been offered so far. */
  offered = 0;
  readonly #unsent: Event[] = [];
  #sending: Promise<unknown> = Promise.resolve();
  #traffic: NodeJS.Timeout | undefined;

  constructor(parts: ServiceParts) {
    this.parts = parts;
  }

  /** How many events a second the lanes could apply if only the handler's wait took time. */
  get capacity(): number {
    return (this.parts.lanes * 1_000) / usual.waitMs;
  }

  /** The peak memory of each replica. */
  get megabytes(): number[] {
    return this.parts.replicas.map(({ pid }) => peakMegabytes(pid));
  }

  /** Sends a request to all replicas, and returns how many of their calls have failed so far. */
  async ask(request: Request): Promise<number> {
    const failures = await Promise.all(this.parts.replicas.map(({ ask }) => ask<number>(request)));
    return failures.reduce((all, count) => all + count);
  }

  async behave(changes: Partial<Behavior> = {}): Promise<void> {
    await this.ask({ kind: "behave", behavior: { ...usual, ...changes } });
  }

  /** Events that gather during a slow send go together, so that the sender never falls behind. */
  async offer(count: number, mix: Mix): Promise<void> {
    for (let left = count; left > 0; left--) this.#unsent.push(mix(++this.offered));
    this.#sending = this.#sending.then(() =>
      this.#unsent.length > 0 ? this.parts.inlet.send(this.#unsent.splice(0)) : undefined,
    );
    await this.#sending;
  }

  /** Offers events at a steady rate, whether or not the service keeps up. */
  startTraffic(perSecond: number, mix: Mix): void {
    const began = now();
    let count = 0;
    this.#traffic = setInterval(() => {
      const due = Math.floor(((now() - began) * perSecond) / 1_000) - count;
      count += due;
      // The next call of `until` reports a failure.
      if (due > 0) this.offer(due, mix).catch(() => undefined);
    }, tickMs);
  }

  stopTraffic(): void {
    clearInterval(this.#traffic);
  }

  /** Asks until the answer is true. `what` completes the sentence "The service did not …". */
  async until(what: string, isTrue: () => Promise<boolean>): Promise<void> {
    for (const deadline = now() + patienceMs; !(await isTrue()); await sleep(2 * tickMs)) {
      await this.#sending;
      if (now() < deadline) continue;
      const applied = await this.parts.ledger.count();
      throw new Error(`The service did not ${what}. It has applied ${applied} of ${this.offered} events.`);
    }
  }

  /** Resolves when each event so far is applied, or has been stored after a failure. */
  async untilStored(): Promise<void> {
    const { way, ledger } = this.parts;
    const { offered } = this;
    await this.#sending;
    // Effects and jobs are stored before their first attempt.
    if (way === "relay" || way === "pg-boss") return;
    const settled = "select (select count(*) from done) + (select count(*) from inbox.waiting)";
    await this.until("store its backlog", async () => (await ledger.value(settled)) >= offered);
  }

  async untilApplied(): Promise<void> {
    await this.until("catch up", async () => (await this.parts.ledger.count()) >= this.offered);
  }

  /** Ends the traffic and all faults, and lets an instant handler apply what is left. This is never measured. */
  async catchUp(): Promise<void> {
    this.stopTraffic();
    await this.behave(instant);
    let before = -1;
    await this.until("catch up", async () => {
      const applied = await this.parts.ledger.count();
      if (applied === before) await this.parts.replicas[0]!.ask({ kind: "retry-now" });
      before = applied;
      return applied >= this.offered;
    });
  }

  /** Applies some events. With Kafka, it goes on until each replica has its partition. */
  async warmUp(): Promise<void> {
    const { way, lanes, ledger, replicas } = this.parts;
    await this.until("share the work", async () => {
      const before = this.offered;
      await this.offer(4 * lanes, ownKeys);
      await this.untilApplied();
      const working = await ledger.value("select count(distinct replica) from done where n > $1", [before]);
      return way !== "kafka" || working === replicas.length;
    });
  }
}
