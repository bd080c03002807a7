import { subscribe } from "../../observe/events.ts";
import { processMetrics } from "../../observe/metrics.ts";
import type { Tally } from "../../observe/tally.ts";
import type { StoreCore } from "../../store/connection.ts";
import { lockWaits } from "../../store/locks.ts";

const everyMs = 250;
/** A handler may meet a lock long after its transaction began. So many samples cover the default of `handlerTimeoutMs`. */
const samplesAfterBegin = 120;

/**
 * Adds up waits for locks until you call the returned function. PostgreSQL keeps no total, so this asks which waits there are, while this
 * process has transactions. A wait counts up to the last sample that saw it.
 */
export function sampleLockWaits(store: StoreCore, tally: Tally): () => void {
  let counted: ReadonlyMap<string, number> = new Map();
  let samplesLeft = 0;
  let timer: NodeJS.Timeout | undefined;
  let stopped = false;

  function sampleLater(): void {
    if (!stopped) timer ??= setTimeout(() => void sample(), everyMs).unref();
  }

  async function sample(): Promise<void> {
    samplesLeft--;
    // The meter logs a database that cannot be read.
    const waits = await lockWaits(store).catch(() => undefined);
    timer = undefined;
    if (waits === undefined) return;
    for (const { name, seconds } of waits)
      tally.record(processMetrics.lockWait, [], Math.max(0, seconds - (counted.get(name) ?? 0)));
    counted = new Map(waits.map(({ name, seconds }) => [name, seconds]));
    if (samplesLeft > 0 || waits.length > 0) sampleLater();
  }

  tally.record(processMetrics.lockWait, [], 0);
  const unsubscribe = subscribe("begun", () => {
    samplesLeft = samplesAfterBegin;
    sampleLater();
  });
  return () => {
    stopped = true;
    clearTimeout(timer);
    unsubscribe();
  };
}
