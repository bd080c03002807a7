import { isConnectFailure } from "../errors.ts";
import { errorToLog } from "../message/error-text.ts";
import { publish } from "../observe/events.ts";
import type { Log } from "../observe/log.ts";
import { isPoolBusy } from "../store/drivers/pool-busy.ts";
import { isPoolFull } from "../store/full-pool.ts";
import { homeStore, isSchemaStores, type SchemaStores } from "../store/many-schemas/schema-stores.ts";
import { isStoreAway, refusesWrites } from "../store/outage.ts";
import { probeWrite } from "../store/probe-write.ts";
import type { Store } from "../store/store.ts";

/** Longer than a lane waits between two tries, so that a write which still fails does so again within this time. */
const quietMs = 7_000;
/** The rest after a probe has found nothing, so that a handler which keeps failing causes few probes. */
const restMs = 2_000;

/**
 * Decides when an outage of a consumer's database begins and ends. The routes and the relay share one watch, so that the log, the events and
 * health all have one beginning and one end.
 *
 * - An outage begins when the server refuses one of the inbox's own writes, or when a probe fails. Other errors only ask for a probe:
 *   one connection may be stale, or a handler's own table may be full.
 * - It ends when a probe writes. Other successes only ask for a probe, because reads and small writes also work on a full disk.
 * - After a refused write, no probe runs until seven seconds have passed without another.
 *
 * The watch has no timer: the polls ask it. It sends nothing while nothing fails, and does nothing unless a worker or a relay runs.
 */
export class OutageWatch {
  /** Whether `relay-store` is published too. */
  hasRelay = false;
  /** When the last outage ended, by `performance.now()`. */
  endedAt = -Infinity;
  readonly #stores: Store | SchemaStores;
  readonly #home: Store;
  readonly #consumer: string;
  readonly #log: Log;
  readonly #users = new Set<object>();
  /** Aborted when the last user leaves. */
  #inUse = new AbortController();
  #outage: { readonly problem: string; readonly end: AbortController } | undefined;
  /** The schema in which a write was last refused. */
  #refusedIn: string | undefined;
  #nextProbeAt = 0;
  #probing: Promise<void> | undefined;

  constructor(stores: Store | SchemaStores, consumer: string, log: Log) {
    this.#stores = stores;
    this.#home = homeStore(stores);
    this.#consumer = consumer;
    this.#log = log;
  }

  /** Describes the outage, if there is one. */
  get problem(): string | undefined {
    return this.#outage?.problem;
  }

  /** During an outage: a signal that its end aborts. */
  get ended(): AbortSignal | undefined {
    return this.#outage?.end.signal;
  }

  /** Call it when a worker or a relay starts, and the returned function when that ends. An outage lasts from one `runDue` to the next. */
  use(): () => void {
    const user = {};
    if (this.#users.size === 0) this.#inUse = new AbortController();
    this.#users.add(user);
    return () => {
      if (this.#users.delete(user) && this.#users.size === 0) this.#inUse.abort();
    };
  }

  /** Takes the error of one of the inbox's own statements. Resolves when `problem` is up to date. Never rejects. */
  async failed(error: unknown, schema: string): Promise<void> {
    if (this.#users.size === 0 || !isStoreAway(error) || isPoolBusy(error)) return;
    if (refusesWrites(error)) this.#begin(error, schema);
    else await this.suspect();
  }

  /** Asks for a probe after an error that proves nothing, such as a handler's. Never rejects. */
  async suspect(): Promise<void> {
    if (this.#outage === undefined) await this.#probeIfDue();
  }

  /** Call it when a statement has succeeded. During an outage, it asks for a probe. Never rejects. */
  answered(): Promise<void> | undefined {
    return this.#outage && this.#probeIfDue();
  }

  #probeIfDue(): Promise<void> | undefined {
    if (this.#users.size === 0 || performance.now() < this.#nextProbeAt) return undefined;
    return (this.#probing ??= this.#probe().finally(() => (this.#probing = undefined)));
  }

  async #probe(): Promise<void> {
    const { signal } = this.#inUse;
    const failure = await this.#tryWrites(signal);
    const isFull = failure && (isPoolBusy(failure.error) || (await isPoolFull(this.#home, failure.error)));
    if (signal.aborted || isFull === true) return;
    if (failure !== undefined) return this.#begin(failure.error, failure.schema);
    // A write was refused while the probe ran.
    if (performance.now() < this.#nextProbeAt) return;
    this.#nextProbeAt = performance.now() + restMs;
    this.#end();
  }

  /** A tenant's schema that is locked or dropped is not an outage of the consumer, so only a refused write counts there. */
  async #tryWrites(stop: AbortSignal): Promise<{ error: unknown; schema: string } | undefined> {
    const tries = [{ store: this.#home, counts: isStoreAway }];
    if (
      isSchemaStores(this.#stores) &&
      this.#refusedIn !== undefined &&
      this.#refusedIn !== this.#home.schema
    )
      tries.push({ store: this.#stores.storeOf(this.#refusedIn), counts: refusesWrites });
    for (const { store, counts } of tries)
      try {
        await probeWrite(store, stop);
      } catch (error) {
        if (counts(error)) return { error, schema: store.schema };
      }
    return undefined;
  }

  #begin(error: unknown, schema: string): void {
    const isRefused = refusesWrites(error);
    if (isRefused) {
      this.#refusedIn = schema;
      this.#nextProbeAt = performance.now() + quietMs;
    }
    if (this.#outage !== undefined) return;
    const what = `The database ${isRefused && !isConnectFailure(error) ? "refuses writes" : "does not answer"}`;
    this.#outage = { problem: `${what}: ${errorToLog(error)}`, end: new AbortController() };
    this.#publish("away", error);
    this.#log.warn(`${what}. Waiting for it: ${this.#log.textOf(error)}`);
  }

  #end(): void {
    const outage = this.#outage;
    if (outage === undefined) return;
    this.#outage = undefined;
    this.#refusedIn = undefined;
    this.endedAt = performance.now();
    this.#publish("back", undefined);
    this.#log.warn("The database is back.");
    outage.end.abort();
  }

  #publish(state: "away" | "back", error: unknown): void {
    publish("store", { consumer: this.#consumer, state, error });
    if (this.hasRelay) publish("relay-store", { schema: this.#home.schema, state, error });
  }
}
