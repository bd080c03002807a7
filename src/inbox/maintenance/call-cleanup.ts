import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { watchDuplicates } from "../report/watch-ids.ts";
import { createCleanup } from "./cleanup.ts";
import { usualPace } from "./effort.ts";

/** Called before anything is deleted in a schema. */
export type BeforeCleanup = (store: StoreCore) => Promise<void>;

/** Deletes old ids and effects beside the work of a scheduled call, in one schema after another. The next call does the rest. */
export class CallCleanup {
  /** Old ids and effects. */
  deleted = 0;
  readonly #signal: AbortSignal;
  readonly #seen = new Map<object, Set<string>>();
  readonly #errors: unknown[] = [];
  readonly #prepare: BeforeCleanup | undefined;
  #cleaning: Promise<void> = Promise.resolve();

  /** It begins no part after `forMs` milliseconds. */
  constructor(forMs: number, prepare?: BeforeCleanup) {
    this.#prepare = prepare;
    this.#signal = AbortSignal.timeout(Math.floor(forMs));
  }

  /** Cleans a schema, unless any process has done so in the last ten minutes. */
  add(store: StoreCore, log: Log): void {
    const schemas = this.#seen.get(store.driver) ?? new Set();
    if (schemas.has(store.schema)) return;
    this.#seen.set(store.driver, schemas.add(store.schema));
    this.#cleaning = this.#cleaning
      .then(() => this.#clean(store, log))
      .catch((error: unknown) => void this.#errors.push(error));
  }

  /** Rejects with the first error. */
  async finished(): Promise<void> {
    await this.#cleaning;
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  async #clean(store: StoreCore, log: Log): Promise<void> {
    const signal = this.#signal;
    if (signal.aborted) return;
    await this.#prepare?.(store);
    const cleaned = await createCleanup({ store, log }).once({ signal, notWithinMs: usualPace.everyMs });
    for (const { deleted } of cleaned) this.deleted += deleted;
    if (cleaned[0]?.ended === "done" && !signal.aborted) await watchDuplicates(store, log);
  }
}
