import type { Sources } from "../../store/queue/routes.ts";
import { recallSpared, sparedSources } from "../../store/queue/spared.ts";
import type { LaneContext } from "../lane-context.ts";

const probes = 3;
const mostAtOnce = 1_000;

/** Tries a few of the messages that wait for a broken handler each second, and all of them once it works. */
export class Prober {
  readonly #context: LaneContext;
  #nextAt = 0;
  /** How many messages had recovered at the last probe. `undefined` before the first probe. */
  #recovered: number | undefined;

  constructor(context: LaneContext) {
    this.#context = context;
  }

  /** Call it before each take. `isEnding`: the worker cannot wait for the handler to work. */
  async probe(sources: Sources, isEnding: boolean): Promise<void> {
    const { store, name, settings, breakers } = this.#context;
    // A scheduled call ends when nothing is due. So a probe that succeeds is followed by more at once.
    if (performance.now() < this.#nextAt && this.#recovered === breakers.recovered) return;
    await (this.#recovered === undefined ? breakers.memory.recall() : breakers.memory.sync());
    this.#recovered = breakers.recovered;
    this.#nextAt = performance.now() + settings.limits.lookEveryMs;
    for (const source of await sparedSources(store, name.consumer)) {
      if (sources !== "all" && !sources.includes(source)) continue;
      const most = isEnding || breakers.of(source).takesAll ? mostAtOnce : probes;
      if ((await recallSpared(store, name.consumer, { source, most })) === mostAtOnce) this.#nextAt = 0;
    }
  }
}
