import { hasCode } from "../errors.ts";
import type { Log } from "../observe/log.ts";
import type { StoreCore } from "../store/connection.ts";
import { isStoreAway } from "../store/outage.ts";
import { pausedByOperator, readBreakers, saveBreakers, type ReadBreaker } from "../store/queue/breakers.ts";
import { within } from "../util/within.ts";
import { troubleOf, type BreakerState, type Recalled, type Trouble } from "./breaker.ts";

/** What one process passes on to the next. Later releases read it, so only add optional fields. */
export interface Lesson {
  readonly breaker?: BreakerState;
  /** Whether other processes must save their successes, although the breaker counts no failure. */
  readonly awaitsSuccess?: boolean;
}

/** A breaker, with whatever belongs to it. Its times come from `performance.now()`. */
export interface Learner {
  /** Returns its state, with times that count from `now`. */
  lesson(now: number): Lesson;
  /** Takes in the state that another process has saved. */
  learn(lesson: Lesson, recalled: Recalled): void;
  /** How long nothing may be sent, in milliseconds. */
  pausedForMs?(now: number): number;
}

export interface BreakerMemoryParts {
  readonly store: StoreCore;
  readonly queue: string;
  readonly log: Log;
  /** Returns `undefined` for a row that is not for this process. */
  readonly learnerOf: (name: string) => Learner | undefined;
  /** For how long after an outcome the process goes by its own evidence, in milliseconds. */
  readonly trustsItselfMs: number;
  /** How long an answer of the database is good enough while nothing fails, in milliseconds. */
  readonly freshMs: number;
  /** Called after each read, with whether someone has paused the destination. */
  readonly onRead?: (isPaused: boolean, askedAt: number) => void;
}

/** Why the stored state has not been read yet. Without an error, the first answer is still to come. */
export interface Unread {
  readonly error?: unknown;
}

/** What this process knows about one row. */
interface Row {
  version: number;
  trouble: Trouble;
  /** Until then, the process keeps its own state, because the fault may lie in only one of several replicas. */
  trustedUntil: number;
  lastOutcomeAt: number;
}

/** Outcomes that the database does not know yet. */
interface News {
  hasFailure: boolean;
  /** Repeats each outcome, after the stored state has replaced the state of this process. */
  readonly outcomes: (() => void)[];
}

/** Times from two processes cannot be compared more exactly. */
export const toleranceMs = 1_000;
const longestWaitMs = 2_000;
/** Scheduled calls may be a day apart. */
const outdatedMs = 36 * 3_600_000;
/** A row is dated before its commit. */
const commitMs = 5_000;
/** Each try lets at least one of the competing processes save. */
const mostTries = 10;
const mostOutcomes = 100;
const mostRows = 30_000;

function troubleIn({ breaker, awaitsSuccess }: Lesson): Trouble {
  const trouble = troubleOf(breaker);
  return trouble === "none" && awaitsSuccess === true ? "fading" : trouble;
}

/** An outage, or a statement or lock that timed out. */
const mayPass = (error: unknown): boolean =>
  isStoreAway(error) || hasCode(error, "57014") || hasCode(error, "55P03");

/**
 * Keeps the breakers of one queue in PostgreSQL. A process without evidence of its own continues from the stored state. While all
 * goes well, this costs one read in `freshMs` at most, and no write. No method rejects, or waits for more than two seconds at a time.
 */
export class BreakerMemory {
  readonly #parts: BreakerMemoryParts;
  readonly #rows = new Map<string, Row>();
  #news = new Map<string, News>();
  /** Whether the news changes what the next process would do. */
  #isUrgent = false;
  #triedAt = -Infinity;
  #readAt: number | undefined;
  #running: Promise<unknown> | undefined;
  #unread: Unread | undefined = {};

  constructor(parts: BreakerMemoryParts) {
    this.#parts = parts;
  }

  /** `undefined` once a read has succeeded, or has failed for a reason that waiting does not end. */
  get unread(): Unread | undefined {
    return this.#unread;
  }

  /** Call it after telling a learner of an outcome. `repeat` tells it again. */
  note(name: string, outcome: "failed" | "succeeded", repeat: () => void): void {
    const row = this.#rowOf(name);
    row.lastOutcomeAt = performance.now();
    const news = this.#news.getOrInsertComputed(name, () => ({ hasFailure: false, outcomes: [] }));
    if (news.outcomes.length < mostOutcomes) news.outcomes.push(repeat);
    else row.trustedUntil = row.lastOutcomeAt + this.#parts.trustsItselfMs;
    news.hasFailure ||= outcome === "failed";
    this.#isUrgent ||= news.hasFailure || row.trouble === "failing";
  }

  /** Continues from the stored state, whichever process saved it. Call it when a worker starts. */
  async recall(): Promise<void> {
    await this.#running;
    for (const row of this.#rows.values()) Object.assign(row, { version: 0, trustedUntil: -Infinity });
    this.#readAt = undefined;
    await this.#run();
  }

  /** Reads the database, unless the last answer is fresh. */
  refresh(): Promise<unknown> | undefined {
    return this.#isStale() ? this.#run() : this.#running;
  }

  /** Saves a failure, or the success that ends failures, at once. Other outcomes may wait for a later call. */
  sync(): Promise<unknown> | undefined {
    if (this.#isUrgent) return this.#runAgain();
    return this.#news.size > 0 && this.#isStale() ? this.#run() : undefined;
  }

  /** Saves what is left. Call it before the process may end. */
  async flush(): Promise<void> {
    await this.#running;
    if (this.#toSave(this.#news).length > 0) await this.#run();
    else await this.sync();
  }

  #isStale(): boolean {
    return performance.now() - this.#triedAt >= this.#parts.freshMs;
  }

  /** An exchange that is running may have begun before the news. */
  async #runAgain(): Promise<void> {
    await this.#running;
    await (this.#isUrgent ? this.#run() : this.#running);
  }

  #run(): Promise<unknown> {
    return (this.#running ??= within(
      this.#exchange().finally(() => (this.#running = undefined)),
      longestWaitMs,
    ));
  }

  async #exchange(): Promise<void> {
    this.#triedAt = performance.now();
    try {
      for (let tries = 0; tries < mostTries; tries++) {
        await this.#read();
        if (await this.#save()) return;
      }
    } catch (error) {
      // The next failure tries again. Until then, good items do not wait for it.
      this.#isUrgent = false;
      this.#unread &&= mayPass(error) ? { error } : undefined;
      if (isStoreAway(error)) return;
      this.#parts.log.failed("breaker", "Recent failures could not be shared with other processes", error);
    }
  }

  async #read(): Promise<void> {
    const { store, queue } = this.#parts;
    const startedAt = performance.now();
    const withinMs = this.#readAt === undefined ? undefined : startedAt - this.#readAt + commitMs;
    const found = await readBreakers(store, queue, { withinMs, names: this.#toSave(this.#news) });
    this.#readAt = startedAt;
    this.#unread = undefined;
    const rows = found.filter(({ name }) => name !== pausedByOperator);
    this.#parts.onRead?.(rows.length < found.length, startedAt);
    for (const stored of rows) this.#learn(stored);
  }

  #learn({ name, version, state, ageMs, pausedForMs }: ReadBreaker): void {
    const row = this.#rowOf(name);
    if (row.version === version) return;
    row.version = version;
    const learner = this.#parts.learnerOf(name);
    if (learner === undefined || (ageMs > outdatedMs && pausedForMs === undefined)) return;
    const now = performance.now();
    const lesson = JSON.parse(state) as Lesson;
    const savedAt = now - ageMs;
    const replaces = now > row.trustedUntil;
    const news = this.#news.get(name);
    row.trouble = troubleIn(lesson);
    learner.learn(lesson, { savedAt, replaces, isPaused: pausedForMs !== undefined });
    // A success from before those failures does not end them.
    if (news?.hasFailure === false && row.lastOutcomeAt < savedAt - toleranceMs) this.#news.delete(name);
    else if (replaces) for (const repeat of news?.outcomes ?? []) repeat();
  }

  /** Resolves with false if another process was faster. */
  async #save(): Promise<boolean> {
    const { store, queue, learnerOf, trustsItselfMs } = this.#parts;
    const now = performance.now();
    const news = this.#news;
    this.#news = new Map();
    this.#isUrgent = false;
    const rows = this.#toSave(news).flatMap((name) => {
      const learner = learnerOf(name);
      if (learner === undefined) return [];
      const lesson = learner.lesson(now);
      const pausedForMs = Math.ceil(learner.pausedForMs?.(now) ?? 0) || undefined;
      const version = this.#rowOf(name).version + 1;
      return [{ name, version, pausedForMs, state: JSON.stringify(lesson), trouble: troubleIn(lesson) }];
    });
    const unsaved = new Set(rows.map(({ name }) => name));
    try {
      if (rows.length > 0) for (const name of await saveBreakers(store, queue, rows)) unsaved.delete(name);
    } finally {
      for (const { name, version, trouble } of rows)
        if (!unsaved.has(name)) Object.assign(this.#rowOf(name), { version, trouble });
      for (const [name, one] of news) {
        if (unsaved.has(name)) this.#putBack(name, one);
        else this.#rowOf(name).trustedUntil = now + trustsItselfMs;
      }
      // Successes that came during the statement were judged by the row as it was before.
      this.#isUrgent ||= [...this.#news.keys()].some((name) => this.#rowOf(name).trouble === "failing");
    }
    return unsaved.size === 0;
  }

  #putBack(name: string, { hasFailure, outcomes }: News): void {
    const later = this.#news.get(name);
    this.#news.set(name, {
      hasFailure: hasFailure || later?.hasFailure === true,
      outcomes: [...outcomes, ...(later?.outcomes ?? [])].slice(0, mostOutcomes),
    });
  }

  #toSave(news: ReadonlyMap<string, News>): readonly string[] {
    return [...news]
      .filter(([name, { hasFailure }]) => hasFailure || this.#rowOf(name).trouble !== "none")
      .map(([name]) => name);
  }

  #rowOf(name: string): Row {
    return this.#rows.getOrInsertComputed(name, () => {
      if (this.#rows.size >= mostRows) this.#rows.clear();
      return { version: 0, trouble: "none", trustedUntil: -Infinity, lastOutcomeAt: -Infinity };
    });
  }
}
