import { codeOf, hasCode } from "../../errors.ts";
import type { IdFault } from "../../observe/id-watch.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { addToTallies, type RouteCount, type RouteOutcome } from "../../store/route-tally.ts";
import { addToTally, type OutcomeCount } from "../../store/tally.ts";
import type { Outcome } from "../../message/outcome.ts";
import { RouteCounts } from "./route-counts.ts";
import type { RouteWatch } from "./route-watch.ts";

export interface TallyParts {
  readonly store: StoreCore;
  readonly consumer: string;
  readonly everyMs: number;
  readonly log: Log;
  /** Missing for a detour. The watch reports what is new whenever the counts are written. */
  readonly watch?: RouteWatch | undefined;
}

/** What is counted in the tally: outcomes, and what is wrong with ids. `stray`: went to quarantine outside its schema. `ignored`: a part of `applied`. */
type Counted = Outcome | IdFault | "stray" | "ignored";
type Counts = Map<Counted, number>;

const maxProducers = 20;
/** How long after a missing right the counts of routes are tried again. */
const forbiddenMs = 600_000;

/** Counts the outcomes of a consumer in this process, and adds them to the table `tally`. */
export class OutcomeTally {
  readonly #parts: TallyParts;
  readonly #producers = new Map<string, Counts>();
  readonly #lastAt = new Map<Counted, number>();
  readonly #routes = new RouteCounts();
  #home: OutcomeTally | undefined;
  #forbiddenAt = -Infinity;
  #timer: NodeJS.Timeout | undefined;
  #writtenAt = -Infinity;
  #writing: Promise<void> = Promise.resolve();
  #failing = false;
  #isAway = false;

  constructor(parts: TallyParts) {
    this.#parts = parts;
  }

  add(producer: string, outcome: Counted, messages = 1): void {
    this.#lastAt.set(outcome, performance.now());
    this.#count(producer, outcome, messages);
  }

  /** How often the counts are written, in milliseconds. */
  get everyMs(): number {
    return this.#parts.everyMs;
  }

  /** Whether counts of routes are not written yet. */
  get hasRouteCounts(): boolean {
    return !this.#routes.isEmpty;
  }

  /** `source`: the name under which the route stores its messages. */
  addToRoute(source: string, outcome: RouteOutcome): void {
    this.#routes.add(source, outcome);
    if (outcome === "taken" || outcome === "ignored") this.#home?.addToRoute(source, outcome);
  }

  /** With many schemas, `home` shows what a route takes in all of them, beside what it refuses. */
  addsUpIn(home: OutcomeTally): void {
    if (home !== this) this.#home = home;
  }

  #count(producer: string, outcome: Counted, messages: number): void {
    let counts = this.#producers.get(producer);
    if (counts === undefined) {
      const name = this.#producers.size < maxProducers ? producer : "other";
      counts = this.#producers.getOrInsertComputed(name, () => new Map<Counted, number>());
    }
    counts.set(outcome, (counts.get(outcome) ?? 0) + messages);
  }

  /** Writes regularly until `stop` is called. */
  start(): void {
    this.#writing = this.#writing.then(() => this.#syncRoutes());
    this.#timer ??= setInterval(() => void this.write(), this.#parts.everyMs).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /** Whether a process without a timer should write now. */
  isDue(): boolean {
    return performance.now() - this.#writtenAt >= this.#parts.everyMs;
  }

  /** Adds what was counted since the last time. Never rejects. */
  write(): Promise<void> {
    this.#writtenAt = performance.now();
    return (this.#writing = this.#writing.then(() => this.#write()).then(() => this.#syncRoutes()));
  }

  async #syncRoutes(): Promise<void> {
    const { store, consumer, watch } = this.#parts;
    // During an outage, a caller would wait for one more connection.
    if (!this.#isAway) await watch?.sync(store, consumer);
  }

  async #write(): Promise<void> {
    const { consumer, log } = this.#parts;
    const counts = this.#take();
    const ofRoutes = this.#routes.take();
    if (counts.length + ofRoutes.routes.length === 0) return;
    try {
      await this.#add(counts, ofRoutes.routes);
      this.#failing = this.#isAway = false;
    } catch (error) {
      const code = codeOf(error);
      this.#isAway = code === "connection-lost" || code === "store-unavailable";
      // If the connection was lost, they may be written. Rather none than twice.
      if (code !== "connection-lost")
        for (const { producer, outcome, messages } of counts) this.#count(producer, outcome, messages);
      ofRoutes.putBack(code === "connection-lost");
      // The run or the caller tells of an outage.
      if (this.#failing || this.#isAway) return;
      this.#failing = true;
      log.warn(
        `What consumer ${JSON.stringify(consumer)} did is missing in inbox status. This is tried again: ${log.textOf(error)}`,
      );
    }
  }

  /** A role that may not write the counts of routes still writes those of the consumer. */
  async #add(counts: readonly OutcomeCount[], routes: readonly RouteCount[]): Promise<void> {
    const { store, consumer, log } = this.#parts;
    if (routes.length > 0 && performance.now() - this.#forbiddenAt >= forbiddenMs) {
      try {
        return await addToTallies(store, consumer, { counts, routes });
      } catch (error) {
        if (!hasCode(error, "42501")) throw error;
        this.#forbiddenAt = performance.now();
        log.warnOnce(
          `What the routes of ${JSON.stringify(consumer)} take and refuse is missing in inbox status: ${log.textOf(error)}`,
        );
      }
    }
    if (counts.length > 0) await addToTally(store, consumer, counts);
  }

  #take(): readonly (OutcomeCount & { readonly outcome: Counted })[] {
    const taken = [...this.#producers].flatMap(([producer, counts]) =>
      [...counts].map(([outcome, messages]) => ({
        producer,
        outcome,
        messages,
        agoMs: performance.now() - this.#lastAt.get(outcome)!,
      })),
    );
    for (const counts of this.#producers.values()) counts.clear();
    return taken;
  }
}
