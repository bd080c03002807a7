import type { Sources } from "../../store/queue/routes.ts";
import { recallSpared, sparedSources } from "../../store/queue/spared.ts";
import type { LaneContext } from "../lane-context.ts";

const probes = 3;
const mostAtOnce = 1_000;

/** Tries a few of the messages that wait for a broken handler each second, and all of them once it works. */
export class Prober {
  readonly #context: LaneContext;
  #nextAt = 0;

  constructor(context: LaneContext) {
    this.#context = context;
  }

  /** Call it before each take. `isEnding`: the worker cannot wait for the handler to work. */
  async probe(sources: Sources, isEnding: boolean): Promise<void> {
    const { store, name, settings, breakers } = this.#context;
    if (performance.now() < this.#nextAt) return;
    this.#nextAt = performance.now() + settings.limits.lookEveryMs;
    for (const source of await sparedSources(store, name.consumer)) {
      if (sources !== "all" && !sources.includes(source)) continue;
      const most = isEnding || breakers.of(source).takesAll ? mostAtOnce : probes;
      if ((await recallSpared(store, name.consumer, { source, most })) === mostAtOnce) this.#nextAt = 0;
    }
  }
}
