import { hasCode } from "../../errors.ts";
import { RetryGate } from "../../queue/retry-gate.ts";
import type { RetryRun } from "../../queue/retry-limit.ts";
import { recallSpared, sparedSources } from "../../store/queue/spared.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../../message/outcome.ts";

const probes = 3;
const mostAtOnce = 1_000;

/** How long a lane has worked on a message, and whether others were waiting for it. */
export type LaneTime = Omit<RetryRun, "end">;

/**
 * Decides which failed messages a worker tries. It tries a few of those that wait for a broken handler each second, and all of them once
 * it works. Other retries must pass its gate.
 */
export class Prober {
  readonly gate: RetryGate;
  readonly #context: LaneContext;
  #nextAt = 0;
  /** How many messages had recovered at the last probe. `undefined` before the first probe. */
  #recovered: number | undefined;

  /** `longestDeferralMs`: the longest that the gate puts back a retry whose failure has used no attempt. */
  constructor(context: LaneContext, longestDeferralMs: number) {
    const { store, settings, breakers } = context;
    this.#context = context;
    this.gate = new RetryGate({
      store,
      lanes: settings.mostLanes,
      // While the breaker is open, `probe` chooses these.
      isExempt: ({ lastCode }) => lastCode === "consumer-failing" && breakers.isAnyOpen,
      longestWaitMs: ({ deferrals }) =>
        deferrals > 0 ? longestDeferralMs : settings.retry.counted.maxDelayMs,
    });
  }

  /** Call it before each take. `isEnding`: the worker cannot wait for the handler to work. */
  async probe(isEnding: boolean): Promise<void> {
    const { store, name, settings, breakers } = this.#context;
    await this.gate.recall();
    // A scheduled call ends when nothing is due. So a probe that succeeds is followed by more at once.
    if (performance.now() < this.#nextAt && this.#recovered === breakers.recovered) return;
    await (this.#recovered === undefined ? breakers.memory.recall() : breakers.memory.sync());
    this.#recovered = breakers.recovered;
    this.#nextAt = performance.now() + settings.limits.lookEveryMs;
    const isLimited = this.gate.limit.holdsBack("consumer-failing");
    for (const source of await sparedSources(store, name.consumer)) {
      if (!settings.route.names.includes(source)) continue;
      const most = isEnding || (breakers.of(source).takesAll && !isLimited) ? mostAtOnce : probes;
      if ((await recallSpared(store, name.consumer, { source, most })) === mostAtOnce) this.#nextAt = 0;
    }
  }

  /** A lane is done with a stored message. */
  ran(position: string, processed: Processed | undefined, { tookMs, wasInTheWay }: LaneTime): void {
    const { limit } = this.gate;
    if (processed?.outcome === "applied") return limit.ran(position, { tookMs, wasInTheWay, end: "applied" });
    if (processed?.waitsFor !== "attempt" || hasCode(processed.error, "handler-deferred")) return;
    limit.ran(position, { tookMs, wasInTheWay, end: processed.attempts === undefined ? "outside" : "own" });
  }
}
