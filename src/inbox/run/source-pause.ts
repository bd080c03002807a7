import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Delivery, Source } from "../source.ts";
import type { InHand } from "./in-hand.ts";

export interface SourcePauseParts {
  readonly context: LaneContext;
  readonly source: Source;
  readonly inHand: InHand;
  /** Gives a delivery back to the source. */
  readonly release: (delivery: Delivery) => void;
}

const lookMs = 250;

/** The deliveries that were in hand when their source paused. */
const recalledBy = new WeakMap<Delivery, SourcePause>();

/** Whether the source stays paused until this delivery is settled or given back, even if the consumer was resumed. */
export const isRecalled = (delivery: Delivery): boolean => recalledBy.get(delivery)?.isOn === true;

/**
 * Pauses a source while its consumer is paused, and gives back what the run has in hand. That happens after begun handlers have ended,
 * and in the order of arrival, so that no later message of a key comes again before an earlier one.
 */
export class SourcePause {
  readonly #parts: SourcePauseParts;
  readonly #unbegun = new Set<Delivery>();
  #isOn = false;
  #isFollowing = true;
  /** Until the source has paused, its own open request would get the messages again. */
  #isPausing = false;

  constructor(parts: SourcePauseParts) {
    this.#parts = parts;
  }

  /** Whether the run takes nothing, and begins nothing that it has in hand. */
  get isOn(): boolean {
    // Nothing resumes a source that has ended, and its run may still wait for stored messages.
    return this.#isOn && (this.#isFollowing || this.#parts.context.pause.isOn);
  }

  /** Starts the source, which takes nothing if the consumer is paused, and follows pauses until `ending` is aborted. */
  async start(startSource: () => Promise<void>, ending: AbortSignal): Promise<void> {
    const { context, source } = this.#parts;
    if (source.pause === undefined) return startSource();
    this.#isOn = context.pause.isOn;
    await startSource();
    void this.#follow(ending).finally(() => (this.#isFollowing = false));
  }

  /** Takes a delivery that no handler has begun. */
  giveBack(delivery: Delivery): void {
    if (!this.#isOn) return this.#parts.release(delivery);
    this.#unbegun.add(delivery);
    this.releaseIfDone();
  }

  /** Call it when a delivery was settled: it may have been the last one that a handler had. */
  releaseIfDone(): void {
    const { inHand } = this.#parts;
    if (!this.#isPausing && this.#unbegun.size > 0 && this.#unbegun.size === inHand.size) this.releaseAll();
  }

  /** Gives back what has been collected. */
  releaseAll(): void {
    const { inHand, release } = this.#parts;
    for (const delivery of inHand.deliveries()) if (this.#unbegun.delete(delivery)) release(delivery);
  }

  async #follow(ending: AbortSignal): Promise<void> {
    const { context, source, inHand } = this.#parts;
    const waitWhile = async (holds: () => boolean): Promise<boolean> => {
      while (holds() && !ending.aborted) await sleep(lookMs, undefined, { signal: ending }).catch(ignore);
      return !ending.aborted;
    };
    while (await waitWhile(() => !this.#isOn && !context.pause.isOn)) {
      this.#isOn = this.#isPausing = true;
      for (const delivery of inHand.deliveries()) recalledBy.set(delivery, this);
      await this.#tell("pause", () => source.pause?.());
      this.#isPausing = false;
      this.releaseIfDone();
      if (!(await waitWhile(() => context.pause.isOn || inHand.size > 0))) return;
      this.#isOn = false;
      await this.#tell("resume", () => source.resume?.());
    }
  }

  async #tell(what: string, tell: () => Promise<void> | undefined): Promise<void> {
    const { context, source } = this.#parts;
    try {
      await tell();
    } catch (error) {
      context.settings.log.warn(`${source.name} could not ${what}: ${errorToLog(error)}`);
    }
  }
}
