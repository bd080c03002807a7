import { InboxError } from "../../errors.ts";
import { publish } from "../../observe/events.ts";
import type { Log } from "../../observe/log.ts";
import { OutcomeCounter } from "../report/outcome-counts.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Delivery, Settlement, Source } from "../source.ts";

/** The outcome of messages that go back to the broker unhandled, because the process stops or the source reads them again. */
export const notBegun: Processed = {
  outcome: "failed",
  settle: "retry",
  retryAfterMs: 0,
  error: new InboxError("interrupted", "The message was not begun, and is delivered again."),
};

/** Tells a source what happened to its deliveries, in batches, one after another. Counts the outcomes. */
export class Acknowledgements {
  readonly outcomes = new OutcomeCounter();
  readonly #source: Source;
  readonly #log: Log;
  #acknowledged = 0;
  #stored = 0;
  #queue: (readonly [Delivery, Settlement])[] = [];
  #sending: Promise<void> | undefined;

  constructor(source: Source, log: Log) {
    this.#source = source;
    this.#log = log;
  }

  /** How many deliveries were acknowledged. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** How many went to the waiting queue. */
  get stored(): number {
    return this.#stored;
  }

  /** Settles a delivery by its outcome. Returns what the source will do. */
  add(delivery: Delivery, processed: Processed): Settlement {
    const settlement = settlementOf(processed);
    if (settlement.kind === "release") this.outcomes.touch(processed.outcome);
    else this.outcomes.add(processed.outcome);
    if (settlement.kind === "ack") this.#acknowledged++;
    if (processed.waitsFor !== undefined) this.#stored++;
    this.#queue.push([delivery, settlement]);
    this.#sending ??= this.#send();
    return settlement;
  }

  /** Resolves when the source has settled everything added so far. */
  async sent(): Promise<void> {
    await this.#sending;
  }

  async #send(): Promise<void> {
    // Deliveries that are settled in the same turn go to the source together.
    await Promise.resolve();
    while (this.#queue.length > 0) {
      const settlements = this.#queue;
      this.#queue = [];
      const { name } = this.#source;
      try {
        await this.#source.settle(settlements);
        publish("settled", { source: name, size: settlements.length });
      } catch (error) {
        // The broker delivers these again, and their claims show that they are done.
        this.#log.failed("settle", `${name} could not settle`, error);
      }
    }
    this.#sending = undefined;
  }
}

function settlementOf(processed: Processed): Settlement {
  const { outcome, settle, retryAfterMs } = processed;
  if (processed === notBegun) return { kind: "release" };
  if (settle === "retry") return { kind: "retry", afterMs: retryAfterMs ?? 0 };
  const quarantined = outcome === "rejected" || outcome === "conflict" || outcome === "late";
  return quarantined ? { kind: "ack", quarantined } : { kind: "ack" };
}
