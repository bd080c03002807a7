import { Wake } from "../../util/wake.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Delivery, Source } from "../source.ts";
import type { Acknowledgements } from "./acknowledgements.ts";
import type { InHand } from "./in-hand.ts";

export interface SourcePauseParts {
  readonly context: LaneContext;
  readonly source: Source;
  readonly inHand: InHand;
  readonly acknowledgements: Acknowledgements;
  /** Gives a delivery back to the source. */
  readonly release: (delivery: Delivery) => void;
}

/**
 * Pauses a source while its consumer is paused, and gives back what the run has in hand. That happens after begun handlers have ended,
 * and in the order of arrival, so that no later message of a key comes again before an earlier one.
 */
export class SourcePause {
  readonly #parts: SourcePauseParts;
  readonly #unbegun = new Set<Delivery>();
  readonly #wake = new Wake();
  /** While it is `pausing`, the source's own open request would get released messages again. */
  #state: "taking" | "pausing" | "paused" = "taking";
  #ending: AbortSignal | undefined;

  constructor(parts: SourcePauseParts) {
    this.#parts = parts;
  }

  /** Whether the run takes nothing, and begins nothing that it has in hand. */
  get isOn(): boolean {
    // Nothing resumes a source that has ended, and its run may still wait for stored messages.
    return this.#state !== "taking" && (this.#ending?.aborted !== true || this.#parts.context.pause.isOn);
  }

  /** Starts the source, which takes nothing if the consumer is paused, and follows pauses until `ending` is aborted. */
  async start(startSource: () => Promise<void>, ending: AbortSignal): Promise<void> {
    const { context, source } = this.#parts;
    if (source.pause === undefined) return startSource();
    this.#ending = ending;
    if (context.pause.isOn) this.#state = "pausing";
    await startSource();
    const wake = (): void => this.#wake.wake();
    ending.addEventListener("abort", wake);
    void this.#follow(ending).finally(context.pause.onChange(wake));
  }

  /** Takes a delivery that no handler has begun. */
  giveBack(delivery: Delivery): void {
    if (this.#state === "taking") return this.#parts.release(delivery);
    this.#unbegun.add(delivery);
    this.releaseIfDone();
  }

  /** Call it when a delivery was settled: it may have been the last one that a handler had. */
  releaseIfDone(): void {
    if (this.#state !== "paused" || this.#unbegun.size !== this.#parts.inHand.size) return;
    this.releaseAll();
    this.#wake.wake();
  }

  /** Gives back what has been collected. */
  releaseAll(): void {
    const { inHand, release } = this.#parts;
    for (const delivery of inHand.deliveries()) if (this.#unbegun.delete(delivery)) release(delivery);
  }

  async #follow(ending: AbortSignal): Promise<void> {
    const { context, source, inHand, acknowledgements } = this.#parts;
    const waitWhile = async (holds: () => boolean): Promise<boolean> => {
      while (holds() && !ending.aborted) await this.#wake.wait();
      return !ending.aborted;
    };
    while (await waitWhile(() => this.#state === "taking" && !context.pause.isOn)) {
      this.#state = "pausing";
      await this.#tell("pause", () => source.pause?.());
      this.#state = "paused";
      this.releaseIfDone();
      if (!(await waitWhile(() => context.pause.isOn || inHand.size > 0))) return;
      // Otherwise new messages could overtake those that the source has not given back yet.
      await acknowledgements.sent();
      if (ending.aborted) return;
      this.#state = "taking";
      await this.#tell("resume", () => source.resume?.());
    }
  }

  async #tell(what: string, tell: () => Promise<void> | undefined): Promise<void> {
    const { context, source } = this.#parts;
    try {
      await tell();
    } catch (error) {
      context.settings.log.warn(`${source.name} could not ${what}: ${context.settings.log.textOf(error)}`);
    }
  }
}
