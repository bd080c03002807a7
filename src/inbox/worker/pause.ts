import { setTimeout as sleep } from "node:timers/promises";
import { ignore, InboxError } from "../../errors.ts";
import { shellWord, showValue } from "../../util/show-value.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { readPauses, type Pauses, type PauseSeen } from "../../store/queue/pauses.ts";
import { within } from "../../util/within.ts";
import type { TryLater } from "../../message/outcome.ts";

const freshMs = 500;
const answerMs = 1_000;
/** A pause must reach every process within two seconds. */
const trustedMs = 1_500;
const retryAfterMs = 5_000;

/** What the routes of a consumer know together about its pauses in one schema. */
class Known {
  readonly listeners = new Set<() => void>();
  outer: Pause | undefined;
  isOn = false;
  routes: readonly string[] = [];
  /** The last answer includes every decision before this time. */
  at = -Infinity;
  answeredAt = -Infinity;
  reading: Promise<unknown> | undefined;
}

/** Knows whether someone has paused the consumer, or its own route. It has no timer: whoever is about to run a handler asks. */
export class Pause {
  readonly #store: StoreCore;
  readonly #consumer: string;
  readonly #log: Log;
  #known = new Known();
  #route: string | undefined;

  constructor(store: StoreCore, consumer: string, log: Log) {
    this.#store = store;
    this.#consumer = consumer;
    this.#log = log;
  }

  /** The pause as one route sees it. All routes share each question to the database. */
  ofRoute(route: string): Pause {
    const own = new Pause(this.#store, this.#consumer, this.#log);
    own.#known = this.#known;
    own.#route = route;
    return own;
  }

  /** The last answer. */
  get isOn(): boolean {
    return this.#holdsFor(this.#route);
  }

  /** Whether the last answer is too old to begin a handler on it, or there has been none. */
  get isOutdated(): boolean {
    return this.#isOutdated() || this.#known.outer?.isOutdated === true;
  }

  /** What a caller gets for a message meanwhile. */
  get answer(): TryLater {
    const text = this.#pausedText(this.#holdsFor(undefined) ? undefined : this.#route);
    return {
      outcome: "failed",
      settle: "retry",
      retryAfterMs,
      error: new InboxError("consumer-paused", text),
    };
  }

  /** With many schemas, a pause in the schema `inbox` holds for all. */
  follow(outer: Pause): void {
    if (this.#known.outer !== undefined && this.#known.outer.#known === outer.#known) return;
    this.#known.outer = outer;
    outer.onChange(() => this.#changed());
  }

  /** Calls `listener` when an answer differs from the one before. Returns a function that ends this. */
  onChange(listener: () => void): () => void {
    this.#known.listeners.add(listener);
    return () => void this.#known.listeners.delete(listener);
  }

  /** Asks the database, unless the last answer is fresh. Waits for a second at most, so see `isOutdated`. Never rejects. */
  async refresh(): Promise<void> {
    if (this.#known.outer !== undefined) await this.#known.outer.refresh();
    if (this.#isStale()) this.#known.reading ??= this.#read();
    await this.#known.reading;
  }

  /** The same before a worker starts, which must not begin without an answer. Rejects if the database is away. */
  async load(store: StoreCore): Promise<void> {
    await this.#known.outer?.refresh();
    await this.#ask(store);
  }

  /**
   * The same with `ask`, for a caller whose transaction may have the pool's only connection. Resolves with false if the answer is still
   * outdated. Rejects if `ask` does.
   */
  async refreshWith(ask: (schema: string) => Promise<PauseSeen>): Promise<boolean> {
    const isOuterKnown = (await this.#known.outer?.refreshWith(ask)) ?? true;
    if (!this.#isStale() && !this.#isOutdated()) return isOuterKnown;
    const askedAt = performance.now();
    const seen = await ask(this.#store.schema);
    if (seen.ageMs >= trustedMs) {
      // The transaction's snapshot is too old, so only another connection can see a later decision.
      await (this.#known.reading ??= this.#read());
    }
    this.note(seen, askedAt - seen.ageMs);
    return isOuterKnown && askedAt - this.#known.at < trustedMs;
  }

  /** Replaces an outdated answer with that of `ask`. If `ask` has none, the last answer is trusted again. Rejects if `ask` does. */
  async renewWith(ask: (schema: string) => Promise<PauseSeen | undefined>): Promise<void> {
    await this.#known.outer?.renewWith(ask);
    if (!this.#isOutdated()) return;
    const askedAt = performance.now();
    const seen = await ask(this.#store.schema);
    const { isOn, routes, at } = this.#known;
    const seenAt = askedAt - (seen?.ageMs ?? 0);
    if (seen !== undefined && (seenAt >= at || !this.#isOutdated())) return this.note(seen, seenAt);
    // A slow question makes an answer look older than it is. In doubt between two old answers, each pause holds.
    const both = { isOn: isOn || seen?.isOn === true, routes: [...routes, seen?.routes ?? ""].join(" ") };
    this.note(both, Math.max(seenAt, at));
  }

  /** Resolves with true when the consumer is resumed, and with false if `stopping` is aborted first. */
  async over(stopping: AbortSignal): Promise<boolean> {
    while (this.isOn && !stopping.aborted) await this.askSoon(stopping);
    return !stopping.aborted;
  }

  /** Waits a moment, and asks again. */
  async askSoon(stopping: AbortSignal): Promise<void> {
    await sleep(freshMs / 2, undefined, { signal: stopping }).catch(ignore);
    await this.refresh();
  }

  #isStale(): boolean {
    return performance.now() - this.#known.answeredAt >= freshMs;
  }

  #isOutdated(): boolean {
    return performance.now() - this.#known.at >= trustedMs;
  }

  #read(): Promise<unknown> {
    // If the database is away, whatever comes next reports that.
    const asked = this.#ask(this.#store)
      .catch(ignore)
      .finally(() => (this.#known.reading = undefined));
    return within(asked, answerMs);
  }

  async #ask(store: StoreCore): Promise<void> {
    const askedAt = performance.now();
    this.note(await readPauses(store, this.#consumer), askedAt);
  }

  /** Takes an answer that includes every decision before `knownAt`. */
  note({ isOn, routes: names }: Pauses, knownAt: number): void {
    // Answers come over several connections, in any order.
    if (knownAt < this.#known.at) return;
    this.#known.at = knownAt;
    this.#known.answeredAt = performance.now();
    const before = this.#known.routes;
    const routes = [...new Set(names?.match(/\S+/g))];
    const changed = [
      ...(isOn === this.#known.isOn ? [] : [[undefined, isOn] as const]),
      ...routes.filter((route) => !before.includes(route)).map((route) => [route, true] as const),
      ...before.filter((route) => !routes.includes(route)).map((route) => [route, false] as const),
    ];
    if (changed.length === 0) return;
    Object.assign(this.#known, { isOn, routes });
    for (const [route, isPaused] of changed)
      this.#log.warn(isPaused ? this.#pausedText(route) : `${this.#nameOf(route)} is resumed.`);
    this.#changed();
  }

  /** Without a route: whether the whole consumer is paused. */
  #holdsFor(route: string | undefined): boolean {
    const { isOn, routes, outer } = this.#known;
    return (
      isOn ||
      (route !== undefined && routes.includes(route)) ||
      (outer !== undefined && outer.#holdsFor(route))
    );
  }

  #nameOf(route: string | undefined): string {
    const consumer = showValue(this.#consumer);
    return route === undefined ? `Consumer ${consumer}` : `The route ${route} of ${consumer}`;
  }

  #pausedText(route: string | undefined): string {
    const words = shellWord(this.#consumer) + (route === undefined ? "" : ` --route ${route}`);
    return `${this.#nameOf(route)} is paused. To go on, run: npx --no-install inbox resume ${words} --why "..."`;
  }

  #changed(): void {
    for (const listener of this.#known.listeners) listener();
  }
}
