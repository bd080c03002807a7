import { forDuration, maxDurationMs } from "../../util/duration.ts";
import type { Log } from "../../observe/log.ts";
import type { Kept } from "../source.ts";

const marginMs = 86_400_000;

/** How long this process wants the ids of a consumer kept. It only grows. */
export class RetentionWindow {
  readonly #consumer: string;
  readonly #log: Log;
  #ms: number;

  constructor(consumer: string, ms: number, log: Log) {
    this.#consumer = consumer;
    this.#ms = ms;
    this.#log = log;
  }

  /** In milliseconds. `Infinity`: forever. */
  get ms(): number {
    return this.#ms;
  }

  keepAtLeast(ms: number): void {
    this.#ms = Math.max(this.#ms, ms);
  }

  /** Keeps ids at least as long as brokers keep their messages, and says so. */
  keepAsLongAs(kept: readonly Kept[]): void {
    for (const { name, kind, retentionMs, deadLetter } of kept) {
      // A queue without a time limit only gives messages again that were never acknowledged.
      const ownMs = kind === "queue" && retentionMs >= maxDurationMs ? 0 : retentionMs;
      const neededMs = ownMs + (deadLetter?.retentionMs ?? 0) + marginMs;
      if (neededMs <= this.#ms) continue;
      const ids = `Ids of ${JSON.stringify(this.#consumer)} are kept`;
      if (neededMs < maxDurationMs) {
        this.#ms = neededMs;
        this.#log.info(
          `${ids} ${forDuration(neededMs)}, because messages of ${name} can come again for so long.`,
        );
      } else {
        this.#log.info(
          `${ids} ${forDuration(this.#ms)}, but ${name} keeps messages forever. A message that comes again after that goes to ` +
            'quarantine as late. To keep all ids, set retention: "forever".',
        );
      }
    }
  }
}
