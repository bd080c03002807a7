import type { IdWatch, UsualIds } from "../../observe/id-watch.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isStoreAway } from "../../store/outage.ts";
import { loadUsualIds, saveUsualIds } from "../../store/sources/usual-ids.ts";

export interface IdMemoryParts {
  readonly store: StoreCore;
  readonly consumer: string;
  readonly ids: IdWatch;
  readonly log: Log;
}

/** Keeps what is usual for each producer over a restart, because a producer's ids often break in the same release that restarts the consumer. */
export class IdMemory {
  readonly #parts: IdMemoryParts;
  #stored: string | undefined;
  #syncing: Promise<void> | undefined;

  constructor(parts: IdMemoryParts) {
    this.#parts = parts;
  }

  /** Loads it the first time, and saves it if it has changed. Never rejects. */
  sync(): Promise<void> {
    return (this.#syncing ??= this.#sync().finally(() => (this.#syncing = undefined)));
  }

  async #sync(): Promise<void> {
    const { store, consumer, ids, log } = this.#parts;
    try {
      if (this.#stored === undefined) {
        this.#stored = (await loadUsualIds(store, consumer)) ?? "[]";
        ids.learn(JSON.parse(this.#stored) as readonly UsualIds[]);
      }
      const json = JSON.stringify(ids.usual());
      if (json !== this.#stored) await saveUsualIds(store, consumer, json);
      this.#stored = json;
    } catch (error) {
      if (isStoreAway(error)) return;
      log.failed("usual ids", "The usual rate of duplicates was not stored", error);
    }
  }
}
