import { setTimeout as sleep } from "node:timers/promises";
import { ignore, InboxError } from "../../errors.ts";
import { shellWord, showValue } from "../../message/show-value.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isPaused } from "../../store/queue/pauses.ts";
import { within } from "../../util/within.ts";
import type { TryLater } from "../failure/failure-policy.ts";

const freshMs = 500;
const answerMs = 1_000;
const retryAfterMs = 5_000;

/** Knows whether someone has paused the consumer. It has no timer: whoever is about to run a handler asks. */
export class Pause {
  readonly #store: StoreCore;
  readonly #consumer: string;
  readonly #log: Log;
  readonly #listeners = new Set<() => void>();
  #outer: Pause | undefined;
  #isOn = false;
  #askedAt = -Infinity;
  #reading: Promise<unknown> | undefined;

  constructor(store: StoreCore, consumer: string, log: Log) {
    this.#store = store;
    this.#consumer = consumer;
    this.#log = log;
  }

  /** The last answer. */
  get isOn(): boolean {
    return this.#isOn || this.#outer?.isOn === true;
  }

  /** What a caller gets for a message meanwhile. */
  get answer(): TryLater {
    const text = `Consumer ${showValue(this.#consumer)} is paused. To go on, run: npx --no-install inbox resume ${shellWord(this.#consumer)}`;
    return {
      outcome: "failed",
      settle: "retry",
      retryAfterMs,
      error: new InboxError("consumer-paused", text),
    };
  }

  /** With many schemas, a pause in the schema `inbox` holds for all. */
  follow(outer: Pause): void {
    this.#outer = outer;
  }

  /** Calls `listener` when an answer differs from the one before. Returns a function that ends this. */
  onChange(listener: () => void): () => void {
    const forgetOuter = this.#outer?.onChange(listener);
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
      forgetOuter?.();
    };
  }

  /** Asks the database, unless the last answer is fresh. Without an answer within a second, the last one holds. Never rejects. */
  async refresh(): Promise<void> {
    if (this.#outer !== undefined) await this.#outer.refresh();
    if (this.#isStale()) this.#reading ??= this.#read();
    await this.#reading;
  }

  /** The same before a worker starts, which must not begin without an answer. Rejects if the database is away. */
  async load(store: StoreCore): Promise<void> {
    await this.#outer?.refresh();
    this.#note(await isPaused(store, this.#consumer));
  }

  /** The same with `ask`, for a caller whose transaction may have the pool's only connection. Rejects if `ask` does. */
  async refreshWith(ask: (schema: string) => Promise<boolean>): Promise<void> {
    await this.#outer?.refreshWith(ask);
    if (this.#isStale()) this.#note(await ask(this.#store.schema));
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
    return performance.now() - this.#askedAt >= freshMs;
  }

  #read(): Promise<unknown> {
    // If the database is away, whatever comes next reports that.
    const asked = isPaused(this.#store, this.#consumer)
      .then((isOn) => this.#note(isOn), ignore)
      .finally(() => (this.#reading = undefined));
    return within(asked, answerMs);
  }

  #note(isOn: boolean): void {
    this.#askedAt = performance.now();
    if (isOn === this.#isOn) return;
    this.#isOn = isOn;
    this.#log.warn(isOn ? this.answer.error.message : `Consumer ${showValue(this.#consumer)} is resumed.`);
    for (const listener of this.#listeners) listener();
  }
}
