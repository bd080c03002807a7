import type { Item } from "../../inbox/item.ts";
import type { Processed } from "../../message/outcome.ts";
import { notesOf } from "../../message/create-message.ts";
import type { SkipReason } from "./choose.ts";

/** What a replay has done so far. */
export interface ReplayCounts {
  /** Messages that the policy did not leave out: the sum of the counts from `applied` to `late`. */
  readonly deliveries: number;
  /** Messages that this run applied. */
  readonly applied: number;
  /** Messages for which the handler returned `ignored(…)`, if there were any. They are not applied. */
  readonly ignored?: number;
  /** Applied before under the replay's name: by an earlier run, by another process, or as copies. */
  readonly duplicates: number;
  /** With `protect: versions()`: older than what was applied. */
  readonly superseded: number;
  /** Waiting for another attempt or behind a message with the same key, or put into quarantine by an earlier run. */
  readonly stored: number;
  /** Messages whose id came before with another payload. */
  readonly conflicts: number;
  /** Messages that could not be processed, and went to quarantine. */
  readonly rejected: number;
  /** Messages that are older than the ids that are kept. */
  readonly late: number;
  /** What the policy left out. */
  readonly skipped: Readonly<Record<SkipReason, number>>;
  /** Effects that the handler requested and that were dropped, counted with each attempt. */
  readonly effectsDropped: number;
  /** With `effects: "send"`: effects that were not sent because their ids had been requested before, if there were any. */
  readonly effectsKnown?: number;
}

const countOf = {
  applied: "applied",
  duplicate: "duplicates",
  superseded: "superseded",
  stored: "stored",
  conflict: "conflicts",
  rejected: "rejected",
  late: "late",
} as const;

/** Counts each message of a replay once, by its last outcome. A message that has to wait comes twice: from the source, and from the queue. */
export class ReplayCounter {
  readonly skipped: Record<SkipReason, number> = {
    unknown: 0,
    stored: 0,
    "other-payload": 0,
    "other-version": 0,
  };
  effectsDropped = 0;
  /** By digest, so that a handler that runs again does not count twice. */
  readonly knownEffects: Set<string> = new Set();
  #ignored = 0;
  readonly #counts = {
    applied: 0,
    duplicates: 0,
    superseded: 0,
    stored: 0,
    conflicts: 0,
    rejected: 0,
    late: 0,
  };
  /** The digests of the messages that count as stored. */
  readonly #stored = new Set<string>();
  /** Those that an earlier run has left in the queue, and that were settled before the source brought them again. */
  readonly #early = new Set<string>();

  /** Counts a duplicate that the policy has recognized. */
  replayed(): void {
    this.#counts.duplicates++;
  }

  /** Takes each outcome of the run. An unreadable delivery has no item. */
  settled({ outcome }: Processed, { digest = "", pending, message }: Partial<Item> = {}): void {
    // It is delivered again.
    if (outcome === "failed" || outcome === "busy") return;
    if (pending !== undefined) {
      if (outcome === "stored") return;
      if (this.#stored.delete(digest)) this.#counts.stored--;
      else this.#early.add(digest);
    } else if ((outcome === "stored" || outcome === "duplicate") && this.#early.delete(digest)) return;
    else if (outcome === "stored") this.#stored.add(digest);
    if (message !== undefined && notesOf(message)?.isDeclined === true) this.#ignored++;
    else this.#counts[countOf[outcome]]++;
  }

  counts(): ReplayCounts {
    const deliveries = Object.values(this.#counts).reduce((sum, count) => sum + count, this.#ignored);
    return {
      deliveries,
      ...this.#counts,
      ...(this.#ignored > 0 && { ignored: this.#ignored }),
      skipped: { ...this.skipped },
      effectsDropped: this.effectsDropped,
      ...(this.knownEffects.size > 0 && { effectsKnown: this.knownEffects.size }),
    };
  }
}
