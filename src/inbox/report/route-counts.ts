import { mostLatest, type RouteCount, type RouteOutcome } from "../../store/route-tally.ts";

/** Times are those of `performance.now()`. */
interface Counted {
  messages: number;
  at: number;
  /** The times of the last failures or refusals, the newest first. */
  latest: readonly number[];
}

/** What the routes of a consumer did in this process, and is not written yet. */
export class RouteCounts {
  readonly #sources = new Map<string, Map<RouteOutcome, Counted>>();

  add(source: string, outcome: RouteOutcome): void {
    const counted = this.#counted(source, outcome);
    counted.messages++;
    counted.at = performance.now();
    if (outcome === "taken" || outcome === "applied" || outcome === "ignored" || outcome === "passed") return;
    counted.latest = [counted.at, ...counted.latest].slice(0, mostLatest);
  }

  get isEmpty(): boolean {
    return this.#sources.size === 0;
  }

  /**
   * Returns the counts, and begins again. Call `putBack` if they could not be written. If they may be written after all, it puts
   * back only what was turned away, because an outage must not hide its own counts.
   */
  take(): { readonly routes: readonly RouteCount[]; putBack(mayBeWritten: boolean): void } {
    const now = performance.now();
    const taken = [...this.#sources].flatMap(([source, outcomes]) =>
      [...outcomes].map(([outcome, counted]) => ({ source, outcome, ...counted })),
    );
    this.#sources.clear();
    return {
      routes: taken.map(({ at, latest, ...count }) => ({
        ...count,
        agoMs: now - at,
        latestMs: latest.map((time) => now - time),
      })),
      putBack: (mayBeWritten) => {
        for (const { source, outcome, messages, at, latest } of taken) {
          if (mayBeWritten && !outcome.startsWith("unstored ")) continue;
          const counted = this.#counted(source, outcome);
          counted.messages += messages;
          counted.at = Math.max(counted.at, at);
          counted.latest = [...counted.latest, ...latest].slice(0, mostLatest);
        }
      },
    };
  }

  #counted(source: string, outcome: RouteOutcome): Counted {
    const outcomes = this.#sources.getOrInsertComputed(source, () => new Map());
    return outcomes.getOrInsertComputed(outcome, () => ({ messages: 0, at: 0, latest: [] }));
  }
}
