import { ignore } from "../errors.ts";
import { shellWord, showValue } from "../util/show-value.ts";
import type { Log } from "../observe/log.ts";
import type { StoreCore } from "../store/connection.ts";
import { isDestinationPaused } from "../store/queue/part-pauses.ts";

/** A pause must reach every relay within two seconds. */
const trustedMs = 1_500;

/**
 * Knows whether someone has paused a destination in one schema. Unlike the pause of a breaker, this one has no probe and no end: only a
 * resume ends it. It has no timer. The relay learns of it with the stored breakers, and asks by itself only if that answer is old.
 */
export class OperatorPause {
  readonly #store: StoreCore;
  readonly #destination: string;
  readonly #log: Log;
  #isOn = false;
  #askedAt = -Infinity;
  #answeredAt = -Infinity;
  #reading: Promise<void> | undefined;

  constructor(store: StoreCore, destination: string, log: Log) {
    this.#store = store;
    this.#destination = destination;
    this.#log = log;
  }

  /** The last answer. */
  get isOn(): boolean {
    return this.#isOn;
  }

  /** Whether the last answer is too old to send on it. It counts from the answer, because a question may wait long for a connection. */
  get isOutdated(): boolean {
    return performance.now() - this.#answeredAt >= trustedMs;
  }

  /** Asks the database. Never rejects: if the database is away, whatever comes next reports that. */
  read(): Promise<void> {
    const askedAt = performance.now();
    return (this.#reading ??= isDestinationPaused(this.#store, this.#destination)
      .then((isOn) => this.note(isOn, askedAt), ignore)
      .finally(() => (this.#reading = undefined)));
  }

  /** Takes the answer to a question that was sent at `askedAt`. */
  note(isOn: boolean, askedAt: number): void {
    // Answers come over several connections, in any order.
    if (askedAt < this.#askedAt) return;
    this.#askedAt = askedAt;
    this.#answeredAt = performance.now();
    if (isOn === this.#isOn) return;
    this.#isOn = isOn;
    const name = this.#destination;
    this.#log.warn(
      isOn
        ? `Someone has paused the destination ${showValue(name)}. To go on, run: npx --no-install inbox resume --destination ${shellWord(name)} --why "..."`
        : `The destination ${showValue(name)} is resumed.`,
    );
  }
}
