import { setImmediate as nextTurn } from "node:timers/promises";
import { seededRandom, type Random } from "../../../../examples/demo/random.ts";
import { Backend, type BackendUser } from "./backend.ts";
import { now, real, runNextTimer, Timer } from "./clock.ts";
import type { Database } from "./database.ts";

/** Transactions begin only at multiples of this time, so that those of different connections often meet. */
const stepMs = 4;
/** After so much real time without an answer, the server is asked who waits for a lock. It has ended a deadlock by then. */
const lockLookMs = 60;
const mostMicrotasks = 12;

/** Carries statements to the database, and moves the virtual time whenever none is on its way. So a busy machine changes no wait. */
export class Network {
  /** Decides the order of answers that arrive together. */
  random: Random = seededRandom(0);
  readonly #database: Database;
  readonly #awaited = new Set<Backend | Promise<unknown>>();
  readonly #spare = new Map<string, Set<Backend>>();
  readonly #departures: (() => void)[] = [];
  readonly #arrivals: (() => void)[] = [];
  readonly #nextStep: (() => void)[] = [];
  #onQuiet: (() => void) | undefined;

  constructor(database: Database) {
    this.#database = database;
  }

  /** Runs real work while the virtual time stands still. */
  async outside<Result>(work: (database: Database) => Promise<Result>): Promise<Result> {
    const working = work(this.#database);
    this.#awaited.add(working);
    return working.finally(() => this.stopAwaiting(working));
  }

  /** Calls `send` once the database shows the time. Only the start of a transaction takes time, so no lock is held for longer than its work. */
  depart(isInTransaction: boolean, send: () => void): void {
    if (isInTransaction) {
      this.#departures.push(send);
      // Others may wait for this transaction's locks, so it must not wait for their answers.
      return this.#onQuiet?.();
    }
    if (this.#nextStep.push(send) > 1) return;
    new Timer(() => this.#departures.push(...this.#nextStep.splice(0)), stepMs - (now() % stepMs));
  }

  /** Calls `deliver` in one turn of the event loop with all other answers of this moment, a few microtasks before or after them. */
  arrive(deliver: () => void): void {
    this.#arrivals.push(deliver);
  }

  /** Time stands still until `stopAwaiting`. */
  await(backend: Backend): void {
    this.#awaited.add(backend);
  }

  stopAwaiting(awaited: Backend | Promise<unknown>): void {
    this.#awaited.delete(awaited);
    if (this.#awaited.size === 0) this.#onQuiet?.();
  }

  /** Returns a spare backend that has had the same startup message, or a new one. */
  backendFor(startup: string, user: BackendUser): Backend {
    const [backend] = this.#spare.get(startup) ?? [];
    if (backend === undefined) return new Backend(new URL(this.#database.url), user);
    this.#spare.get(startup)!.delete(backend);
    backend.user = user;
    return backend;
  }

  /** Takes back the backend of a client that has ended. */
  giveBack(startup: string, backend: Backend): void {
    const spare = this.#spare.get(startup) ?? new Set();
    this.#spare.set(startup, spare);
    const isReusable = backend.unanswered === 0 && !backend.isInTransaction;
    backend.user = {
      onAnswer: () => {
        if (!isReusable || !this.#awaited.has(backend)) return;
        spare.add(backend);
        this.stopAwaiting(backend);
      },
      onClose: () => {
        spare.delete(backend);
        this.stopAwaiting(backend);
      },
    };
    this.await(backend);
    if (isReusable) backend.forgetClient();
    else backend.close();
  }

  /** Never ends. */
  async run(): Promise<never> {
    for (;;) {
      // The product puts work off with `setImmediate`, at times twice in a row.
      for (let turns = 0; turns < 3; turns++) await nextTurn();
      if (this.#departures.length > 0) await this.#sendDepartures();
      else if (this.#awaited.size > 0) await this.#untilQuiet();
      else if (this.#arrivals.length > 0)
        for (const deliver of this.#arrivals.splice(0)) void this.#jitter(deliver);
      else runNextTimer();
    }
  }

  async #sendDepartures(): Promise<void> {
    await this.#database.showTime();
    for (const send of this.#departures.splice(0)) send();
  }

  async #jitter(deliver: () => void): Promise<void> {
    for (let left = this.random.whole(0, mostMicrotasks); left > 0; left--) await Promise.resolve();
    deliver();
  }

  async #untilQuiet(): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const isLate = await new Promise<boolean>((resolve) => {
      this.#onQuiet = () => resolve(false);
      timer = real.setTimeout(resolve, lockLookMs, true);
    });
    real.clearTimeout(timer);
    if (!isLate) return;
    // The lock may be that of a handler which waits for the virtual time.
    const blocked = await this.#database.rows<{ pid: number }>("select pid from pg_locks where not granted");
    const isBlocked = (one: unknown): boolean =>
      one instanceof Backend && blocked.some(({ pid }) => pid === one.pid);
    if (this.#departures.length === 0 && [...this.#awaited].every(isBlocked)) this.#awaited.clear();
  }
}
