import { hasCode } from "../../errors.ts";
import { putBackRetries, recallRetries } from "../../store/queue/limited-retries.ts";
import type { Sources } from "../../store/queue/routes.ts";
import { recallSpared, sparedSources } from "../../store/queue/spared.ts";
import type { TakenMessage } from "../../store/queue/take.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../outcome.ts";
import { tenantKeyOf } from "../worker/stored-in-hand.ts";
import { probeEveryMs, putBackMs, RetryLimit, type RetryRun } from "./retry-limit.ts";

const probes = 3;
const mostAtOnce = 1_000;

/** How long a lane has worked on a message, and whether others were waiting for it. */
export type LaneTime = Omit<RetryRun, "end">;

/**
 * Decides which failed messages a worker tries. It tries a few of those that wait for a broken handler each second, and all of them once
 * it works. It keeps other retries within the `RetryLimit`.
 */
export class Prober {
  readonly #context: LaneContext;
  readonly #limit: RetryLimit;
  #nextAt = 0;
  /** How many messages had recovered at the last probe. `undefined` before the first probe. */
  #recovered: number | undefined;

  constructor(context: LaneContext) {
    this.#context = context;
    this.#limit = new RetryLimit(context.settings.mostLanes);
  }

  /** When to call `probe` again at the latest, in milliseconds. `undefined`: no retry waits for this worker. */
  get againInMs(): number | undefined {
    return this.#limit.holdsBack() ? probeEveryMs : undefined;
  }

  /** Call it before each take. `isEnding`: the worker cannot wait for the handler to work. */
  async probe(sources: Sources, isEnding: boolean): Promise<void> {
    const { store, name, settings, breakers } = this.#context;
    for (const { positions, code } of this.#limit.recall()) await recallRetries(store, positions, code);
    // A scheduled call ends when nothing is due. So a probe that succeeds is followed by more at once.
    if (performance.now() < this.#nextAt && this.#recovered === breakers.recovered) return;
    await (this.#recovered === undefined ? breakers.memory.recall() : breakers.memory.sync());
    this.#recovered = breakers.recovered;
    this.#nextAt = performance.now() + settings.limits.lookEveryMs;
    const isLimited = this.#limit.holdsBack("consumer-failing");
    for (const source of await sparedSources(store, name.consumer)) {
      if (sources !== "all" && !sources.includes(source)) continue;
      const most = isEnding || (breakers.of(source).takesAll && !isLimited) ? mostAtOnce : probes;
      if ((await recallSpared(store, name.consumer, { source, most })) === mostAtOnce) this.#nextAt = 0;
    }
  }

  /** Puts back the retries of a take that the limit has no room for. Resolves with those, and with the later messages of their keys. */
  async turnAway(taken: readonly TakenMessage[]): Promise<ReadonlySet<TakenMessage>> {
    const turnedAway = new Set<TakenMessage>();
    const keys = new Set<string | undefined>();
    const positions: string[] = [];
    for (const one of taken) {
      const isRefused = !this.#admits(one);
      if (!isRefused && keys.size === 0) continue;
      const key = tenantKeyOf(one);
      if (isRefused) positions.push(one.position);
      if (isRefused || keys.has(key)) turnedAway.add(one);
      if (isRefused && key !== undefined) keys.add(key);
    }
    // Those of different takes do not return together.
    const delayMs = Math.round(putBackMs * (1 - Math.random() / 2));
    if (positions.length > 0) await putBackRetries(this.#context.store, positions, delayMs);
    return turnedAway;
  }

  /** A lane is done with a stored message. */
  ran(position: string, processed: Processed | undefined, time: LaneTime): void {
    if (processed?.outcome === "applied") return this.#limit.ran(position, { ...time, end: "applied" });
    if (processed?.waitsFor !== "attempt" || hasCode(processed.error, "handler-deferred")) return;
    this.#limit.ran(position, { ...time, end: processed.attempts === undefined ? "outside" : "own" });
  }

  /** A message is no longer in hand. */
  released(position: string): void {
    this.#limit.release(position);
  }

  #admits(taken: TakenMessage): boolean {
    // The crash guard must see a suspect.
    if (taken.lastCode === undefined || taken.suspect) return true;
    // While the breaker is open, `probe` chooses these.
    if (taken.lastCode === "consumer-failing" && this.#context.breakers.isAnyOpen) return true;
    return this.#limit.admits(taken);
  }
}
