import { setTimeout as sleep } from "node:timers/promises";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { within } from "../../util/within.ts";
import { isPoolBusy } from "../../store/drivers/pool-busy.ts";
import { isPoolFull } from "../../store/full-pool.ts";
import type { LaneContext } from "../lane-context.ts";
import { storeAnswers } from "./store-answers.ts";

/** Lets all lanes wait together for a database that is away. */
export interface StoreWatch {
  /** Resolves with true when the database answers again, and with false if the worker stops first. */
  wait(error: unknown): Promise<boolean>;
  /** Whether the lanes are waiting for the database. */
  away(): boolean;
  /** Whether they wait because the database does not answer, and not because the pool is full. */
  isOutage(): boolean;
}

const delays: Delays = { delayMs: 50, factor: 2, maxDelayMs: 5_000, jitter: 0.5 };
/** How long the lanes wait for the end of the outage to be reported. A run may end right after them. */
const reportMs = 1_000;

/**
 * Asks the database for all lanes, with growing pauses, until it answers or `stop` is aborted. Lanes that
 * wait take no new messages, so the source slows down by itself and no attempt is used up. `OutageWatch` reports the outage.
 */
export function createStoreWatch(
  {
    store,
    outage,
    settings,
    afterOutage,
  }: Pick<LaneContext, "store" | "outage" | "settings" | "afterOutage">,
  stop: AbortSignal,
): StoreWatch {
  let probing: Promise<boolean> | undefined;
  let failures = 0;
  let backAt = -Infinity;
  let isOutage = false;

  function logBusy(error: unknown): void {
    settings.log.failed("pool busy", "The pool is busy. Waiting for a connection", error);
  }

  async function report(error: unknown): Promise<void> {
    const isFull = isPoolFull(store, error);
    if (isFull !== false && (await isFull)) return logBusy(error);
    isOutage = true;
    void outage.failed(error, store.schema);
  }

  async function probe(error: unknown): Promise<boolean> {
    // It may answer us and still refuse an ORM, which has connections of its own. Then the pauses go on growing.
    if (performance.now() - backAt > 1_000) failures = 0;
    let wasReported = false;
    do {
      if (!isOutage) await report(error);
      else void outage.suspect();
      const { ended } = outage;
      wasReported ||= ended !== undefined;
      const signal = ended === undefined ? stop : AbortSignal.any([stop, ended]);
      await sleep(delayAfter(delays, ++failures, Math.random), undefined, { signal }).catch(() => undefined);
      // Before the lanes go on: it may be another server, which lacks the last commits.
      if (!stop.aborted && (await storeAnswers(store)) && (await afterOutage())) {
        const probed = outage.answered();
        if (isOutage && !wasReported && outage.problem === undefined)
          settings.log.failed("statement", "A statement failed, and is tried again", error);
        if (probed !== undefined) await within(probed, reportMs);
        backAt = performance.now();
        return true;
      }
    } while (!stop.aborted);
    return false;
  }

  /** The database works, so the other lanes go on. */
  async function waitForPool(error: unknown): Promise<boolean> {
    logBusy(error);
    await sleep(delays.delayMs);
    return !stop.aborted;
  }

  return {
    wait(error) {
      if (probing === undefined && isPoolBusy(error)) return waitForPool(error);
      probing ??= probe(error).finally(() => {
        probing = undefined;
        isOutage = false;
      });
      return probing;
    },
    away: () => probing !== undefined,
    isOutage: () => isOutage,
  };
}
