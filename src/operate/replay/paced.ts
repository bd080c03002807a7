import { setTimeout } from "node:timers/promises";
import type { Delivery, Intake, Source } from "../../inbox/source.ts";
import { wrappedSource } from "./wrapped-source.ts";
import { ignore } from "../../errors.ts";

/** The time, which tests replace. */
export interface PaceClock {
  /** Milliseconds. Never goes back. */
  now(): number;
  /** Waits this many milliseconds. Rejects if the signal aborts. */
  sleep(ms: number, signal: AbortSignal): Promise<void>;
}

// Messages are delivered in parts, 20 a second.
const partsOfSecond = 20;

/**
 * The source, but it delivers at most `perSecond` messages a second, plus one part of 50 ms. After a stall it does not catch up with a burst.
 */
export function paced(source: Source, perSecond: number, clock: PaceClock = processClock): Source {
  const most = Math.max(1, Math.floor(perSecond / partsOfSecond));
  const stopping = new AbortController();
  let nextAt = Number.NEGATIVE_INFINITY;

  async function hand(intake: Intake, deliveries: readonly Delivery[]): Promise<void> {
    for (let at = 0; at < deliveries.length; at += most) {
      const part = deliveries.slice(at, at + most);
      const due = Math.max(clock.now(), nextAt);
      nextAt = due + (part.length * 1_000) / perSecond;
      const ms = due - clock.now();
      if (ms > 0) await clock.sleep(ms, stopping.signal).catch(ignore);
      // The source keeps what is not delivered.
      if (stopping.signal.aborted) return;
      await intake.deliver(part);
    }
  }

  return wrappedSource(source, {
    start: (intake) => source.start({ ...intake, deliver: (deliveries) => hand(intake, deliveries) }),
    async stop() {
      stopping.abort();
      await source.stop();
    },
  });
}

const processClock: PaceClock = {
  now: () => performance.now(),
  // Many deliveries may wait at once, and Node.js warns of a signal with over ten listeners.
  sleep: (ms, signal) => setTimeout(ms, undefined, { signal: AbortSignal.any([signal]) }),
};
