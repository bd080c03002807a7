// A key belongs to the rows that handlers change, and handlers under several names may change the same rows: a consumer and its
// corrections, or both names of a rename. A process may know only one of those names, so a transaction locks the key under each.
import { hasCode } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { query } from "../../store/connection.ts";
import { formerNames, otherNames } from "../../store/former-names.ts";
import { correctedBy } from "../../store/replay/runs.ts";
import type { LaneContext } from "../lane-context.ts";

/** The consumer names under which an inbox locks its keys. */
export class KeyOwners {
  /** Whether the names are complete. If not, await `learn` before a handler runs. */
  isKnown: boolean;
  #main: string;
  /** Sorted, because all processes must take the locks of a key in one order. */
  #all: readonly string[];
  #learning: Promise<void> | undefined;

  constructor(consumer: string, formerConsumer: string | undefined) {
    this.#main = formerConsumer ?? consumer;
    this.#all = [...new Set([consumer, this.#main])].sort();
    // The name of a correction has this character.
    this.isKnown = !consumer.includes("#");
  }

  /** The name that they all share. Within a process, handlers wait for a key under this name. */
  get main(): string {
    return this.#main;
  }

  /** How many locks each key takes. */
  get count(): number {
    return this.#all.length;
  }

  /** Returns all locks of some keys, which `lockNameOf` has named. */
  locksOf(schema: string, keys: readonly string[]): readonly string[] {
    if (this.#all.length === 1) return keys;
    const start = schema.length + 1 + this.#main.length;
    return keys.flatMap((key) => this.#all.map((name) => `${schema}\n${name}${key.slice(start)}`));
  }

  /** Asks whether the consumer is a correction. A worker that takes its retried messages is one too, also outside a replay. */
  learn(context: LaneContext): Promise<void> {
    return (this.#learning ??= this.#read(context).finally(() => (this.#learning = undefined)));
  }

  async #read({ store, name: { consumer }, settings }: LaneContext): Promise<void> {
    try {
      const originals = await correctedBy(store, consumer);
      const first = originals.at(-1);
      if (first !== undefined) {
        const others = await otherNames(store, first);
        const [former = first] = await formerNames((sql, values) => query(store, sql, values), first);
        this.#all = [...new Set([...this.#all, ...originals, ...others])].sort();
        this.#main = former;
      }
    } catch (error) {
      if (!hasCode(error, "42501")) throw error;
      settings.log.warnOnce(
        `If ${showValue(consumer)} is a correction, it does not take the keys of its original. Let its role read the tables replay and former_name.`,
      );
    }
    this.isKnown = true;
  }
}
