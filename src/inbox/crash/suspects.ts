import type { Batch, Item } from "../item.ts";

/**
 * As many messages can lose their connection at once as there are lanes. Some of them may never be delivered
 * again.
 */
const maxSuspects = 1_000;

/** Messages that were running when their connection ended. Any of them may be the reason. */
export class Suspects {
  /** Says of each one whether the server has crashed while it ran as a suspect. */
  readonly #digests = new Map<string, boolean>();

  has(item: Item): boolean {
    return this.#digests.size > 0 && this.#digests.has(item.digest);
  }

  add(item: Item): void {
    if (this.#digests.size >= maxSuspects) this.#digests.clear();
    this.#digests.set(item.digest, this.metCrash(item));
  }

  metCrash(item: Item): boolean {
    return this.#digests.get(item.digest) === true;
  }

  noteCrash(item: Item): void {
    this.#digests.set(item.digest, true);
  }

  /** For messages that ran to their end: they did not end a connection. */
  clear(batch: Batch): void {
    if (this.#digests.size > 0) for (const { digest } of batch) this.#digests.delete(digest);
  }
}
