import type { Job, Scenario } from "../scenario.ts";
import { now } from "../world/clock.ts";

/** What has become of a job. Times are in milliseconds from the start of the scenario. */
export interface Entry {
  readonly job: Job;
  /** All jobs with its tenant and key, in their order. */
  readonly line: readonly Entry[];
  readonly calls: Call[];
  /** When the transaction that stores it began, and when it had committed. */
  storingAt: number;
  storedAt: number;
  succeededAt: number;
  /** When its cancel began, and when it had committed. */
  cancellingAt: number;
  cancelledAt: number;
  cancelAnswer?: string;
}

/** One call of the destination or of a handler. Only a batch has several entries. */
export interface Call {
  readonly entries: readonly Entry[];
  readonly replica: number;
  readonly at: number;
  endedAt: number;
  outcome?: "succeeded" | "failed" | "aborted";
}

/** One way in which a seed breaks. */
export interface Fault {
  readonly kind: string;
  readonly text: string;
}

/** What one consumer's application, destination and handlers have seen. A time that has not come is `Infinity`. */
export class Books {
  readonly scenario: Scenario;
  readonly entries = new Map<string, Entry>();
  readonly calls: Call[] = [];
  /** The first fault of each kind. */
  readonly faults = new Map<string, Fault>();
  readonly diary: string[];
  /** When a replica lost its connections. */
  cutAt = Infinity;
  /** How many webhooks got the response 202. */
  storedWebhooks = 0;
  #zero = now();

  /** All consumers of a seed write to one diary. */
  constructor(scenario: Scenario, diary: string[]) {
    this.scenario = scenario;
    this.diary = diary;
    const lines = new Map<string, Entry[]>();
    for (const job of scenario.jobs) {
      const name = job.key === undefined ? job.id : `${job.tenant} ${job.key}`;
      const line = lines.get(name) ?? [];
      const never = Infinity;
      const times = {
        storingAt: never,
        storedAt: never,
        succeededAt: never,
        cancellingAt: never,
        cancelledAt: never,
      };
      const entry = { job, line, calls: [], ...times };
      lines.set(name, line);
      line.push(entry);
      this.entries.set(job.id, entry);
    }
  }

  get time(): number {
    return now() - this.#zero;
  }

  /** The scenario starts now. */
  open(): void {
    this.#zero = now();
  }

  note(text: string): void {
    this.diary.push(`${String(this.time).padStart(6)} ${this.scenario.consumer}: ${text}`);
  }

  fault(kind: string, text: string): void {
    this.note(`FAULT ${kind}: ${text}`);
    if (!this.faults.has(kind)) this.faults.set(kind, { kind, text });
  }

  /** Whether two stored messages without a key must not run at the same time. Neither waits for the other's retry. */
  takeTurns({ job }: Entry, { job: other }: Entry): boolean {
    const { part, webhooks, keyless } = this.scenario;
    if (part !== "worker" || webhooks !== undefined || keyless === "parallel") return false;
    return (job.key ?? other.key) === undefined && job.tenant === other.tenant && job.route === other.route;
  }

  /** Whether nothing more needs to happen to a job. */
  isOver(entry: Entry): boolean {
    return Math.min(entry.succeededAt, entry.cancelledAt, expiryOf(entry)) <= this.time;
  }

  /** Whether all jobs are over, and no call runs. */
  areAllOver(): boolean {
    return this.entries.values().every((entry) => this.isOver(entry)) && !this.calls.some(isRunning);
  }
}

export const expiryOf = ({ job, storedAt }: Entry): number => storedAt + (job.lifetimeMs ?? Infinity);

export const isRunning = (call: Call): boolean => call.outcome === undefined;

export const show = ({ job }: Entry): string => `${job.id} (${job.tenant}, ${job.key ?? "no key"})`;
