import { setImmediate as nextTurn } from "node:timers/promises";
import { within } from "../../util/within.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Pause } from "../worker/pause.ts";
import type { BeginLimit } from "./begin-limit.ts";
import { Roster } from "../../util/roster.ts";

/** A message that waits for a running handler's key leaves only when that handler ends. */
const leaveMs = 1_000;

/**
 * Refuses calls during a pause, also those that were already waiting for a key, a lane or a connection. The callers get their answers in
 * the order of their calls. A receiver may store what is refused, so another order would change the order of a key.
 */
export class OpenCalls {
  readonly #pause: Pause;
  /** The oldest first. */
  readonly #open = new Roster<BeginLimit>();
  /** Resolves when the refused calls have rolled back. A serverless process may be frozen as soon as it has its answer. */
  #left: Promise<unknown> | undefined;

  constructor(pause: Pause) {
    this.#pause = pause;
    pause.onChange(() => {
      if (!pause.isOn) return;
      const leaving = [...this.#open].map((limit) => limit.pause(pause.answer));
      this.#left = within(Promise.all(leaving), leaveMs);
    });
  }

  /** Handles the messages of a call with `handle`, unless the consumer is paused. */
  async run<Given>(
    messages: readonly Given[],
    limit: BeginLimit,
    handle: (message: Given) => Promise<Processed>,
  ): Promise<Processed[]> {
    const pause = this.#pause;
    await pause.refresh();
    const leave = this.#open.add(limit);
    try {
      if (pause.isOn) {
        void limit.pause(pause.answer);
        await this.#left;
        await nextTurn();
        return messages.map(() => pause.answer);
      }
      const outcomes = await Promise.all(messages.map(handle));
      if (limit.isPaused && outcomes.includes(limit.refusal)) await this.#left;
      return outcomes;
    } finally {
      leave();
    }
  }
}
