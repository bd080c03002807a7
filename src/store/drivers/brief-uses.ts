/** One connection that `BriefUses` counts. */
export interface BriefUse {
  /** The handler of a call, such as a webhook's, begins on it. */
  beginHandler(): void;
  /** Call it once. */
  end(): void;
}

/** Counts the connections of a pool that the inbox has, or has asked for, outside its lanes. */
export class BriefUses {
  readonly #counts = { brief: 0, handlers: 0 };

  /** Those on which no handler runs. */
  get count(): number {
    return this.#counts.brief;
  }

  /** Those on which the handler of a call runs. */
  get handlers(): number {
    return this.#counts.handlers;
  }

  /** Counts one more. */
  add(): BriefUse {
    const counts = this.#counts;
    let kind: keyof typeof counts = "brief";
    counts[kind]++;
    return {
      beginHandler() {
        counts[kind]--;
        counts[(kind = "handlers")]++;
      },
      end: () => void counts[kind]--,
    };
  }
}
