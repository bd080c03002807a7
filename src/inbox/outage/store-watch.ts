import { setTimeout as sleep } from "node:timers/promises";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { publish } from "../../observe/events.ts";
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

/**
 * Asks the database for all lanes, with growing pauses, until it answers or `stop` is aborted. Lanes that
 * wait take no new messages, so the source slows down by itself and no attempt is used up.
 */
export function createStoreWatch(
  { store, name, settings, afterOutage }: Pick<LaneContext, "store" | "name" | "settings" | "afterOutage">,
  stop: AbortSignal,
): StoreWatch {
  const { consumer } = name;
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
    publish("store", { consumer, state: "away", error });
    settings.log.warn(`The database does not answer. Waiting for it: ${settings.log.textOf(error)}`);
  }

  async function probe(error: unknown): Promise<boolean> {
    // It may answer us and still refuse an ORM, which has connections of its own. Then the pauses go on growing.
    if (performance.now() - backAt > 1_000) failures = 0;
    do {
      if (!isOutage) await report(error);
      await sleep(delayAfter(delays, ++failures, Math.random), undefined, { signal: stop }).catch(
        () => undefined,
      );
      // Before the lanes go on: it may be another server, which lacks the last commits.
      if (!stop.aborted && (await storeAnswers(store)) && (await afterOutage())) {
        backAt = performance.now();
        if (!isOutage) return true;
        publish("store", { consumer, state: "back", error: undefined });
        settings.log.warn("The database is back.");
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
