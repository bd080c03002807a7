import { createHash } from "node:crypto";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { ignore } from "../../errors.ts";
import { query, type StoreCore } from "../connection.ts";

/** A channel belongs to the whole database, and the name of a queue may be too long for it. */
export const channelOf = (schema: string, queue: string): string =>
  `inbox_${createHash("sha256").update(`${schema}\0${queue}`).digest("hex").slice(0, 32)}`;

/** Stands for all schemas in the name of a channel. Its notifications name the schema. */
const anySchema = "*";

/**
 * Tells the workers of all processes that something was stored. Runs in a transaction after the one that stored
 * it, because transactions that notify wait for each other when they commit.
 */
export async function hint(store: StoreCore, queue: string): Promise<void> {
  const values = [channelOf(store.schema, queue), channelOf(anySchema, queue), store.schema];
  await query(store, "select pg_notify($1::text, ''), pg_notify($2::text, $3::text)", values);
}

/** Calls `onHint` when there may be something to take, until it is closed. Takes a connection of its own. Never throws. */
export const listen = (store: StoreCore, queue: string, onHint: () => void): Hints =>
  new Hints(store, queue, channelOf(store.schema, queue), onHint);

/** The same for all schemas of the database. `onHint` gets the name that the sender gave, or an empty one after a new start. */
export const listenToAll = (store: StoreCore, queue: string, onHint: (schema: string) => void): Hints =>
  new Hints(store, queue, channelOf(anySchema, queue), onHint);

const beatEveryMs = 30_000;
const answerMs = 5_000;
const delays: Delays = { delayMs: 1_000, factor: 2, maxDelayMs: 300_000, jitter: 0 };

/**
 * Listens for hints until it is closed. To find broken connections, and poolers that do not pass notifications on, it sends
 * itself one at the start and after 30 quiet seconds. If that does not arrive within 5 seconds, it connects again after a pause
 * of 1 second to 5 minutes. `onHint` is called after each new start, because hints may have been missed.
 */
export class Hints {
  readonly #store: StoreCore;
  readonly #queue: string;
  readonly #channel: string;
  readonly #onHint: (schema: string) => void;
  /** Which connection it listens on. What an earlier one reports does not count. */
  #turn = 0;
  #failures = 0;
  #heard = false;
  #timer: NodeJS.Timeout | undefined;
  #end: () => void = () => undefined;

  constructor(store: StoreCore, queue: string, channel: string, onHint: (schema: string) => void) {
    this.#channel = channel;
    this.#store = store;
    this.#queue = queue;
    this.#onHint = onHint;
    if (store.driver.listen !== undefined) void this.#begin();
  }

  /** Whether hints arrive. False at the start, behind some poolers, and while the database is away. */
  heard(): boolean {
    return this.#heard;
  }

  /** Stops listening. May be called twice. */
  close(): void {
    this.#turn++;
    this.#heard = false;
    clearTimeout(this.#timer);
    this.#end();
    this.#end = () => undefined;
  }

  async #begin(): Promise<void> {
    const turn = this.#turn;
    const lost = (): void => {
      if (turn === this.#turn) this.#again();
    };
    const onNotification = (schema: string): void => {
      if (turn !== this.#turn) return;
      this.#heard = true;
      this.#failures = 0;
      this.#later(beatEveryMs, () => this.#beat());
      this.#onHint(schema);
    };
    try {
      const end = await this.#store.driver.listen!(this.#channel, onNotification, lost);
      if (turn !== this.#turn) return end();
      this.#end = end;
      this.#onHint("");
      this.#beat();
    } catch {
      lost();
    }
  }

  #beat(): void {
    this.#later(answerMs, () => this.#again());
    hint(this.#store, this.#queue).catch(ignore);
  }

  #again(): void {
    this.close();
    const pauseMs = delayAfter(delays, ++this.#failures, Math.random);
    this.#later(pauseMs, () => void this.#begin());
  }

  #later(ms: number, what: () => void): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(what, ms);
    this.#timer.unref();
  }
}
