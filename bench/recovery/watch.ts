import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { now } from "./job.ts";
import type { Period } from "./ledger.ts";

export interface Watched extends Period {
  /** The part of the machine's processor time that was used, by any process. */
  readonly busy: number;
}

function processorTimes(): { used: number; idle: number } {
  const sum = { used: 0, idle: 0 };
  for (const { times } of cpus()) {
    sum.used += times.user + times.nice + times.sys + times.irq;
    sum.idle += times.idle;
  }
  return sum;
}

/** Waits while a measurement runs. */
export async function watch(ms: number): Promise<Watched> {
  const from = now();
  const before = processorTimes();
  await sleep(ms);
  const { used, idle } = processorTimes();
  return { from, to: now(), busy: (used - before.used) / (used + idle - before.used - before.idle) };
}

/** Shows how busy the machine was in the busiest of these periods. */
export const showBusy = (...periods: Watched[]): string =>
  `${Math.round(100 * Math.max(...periods.map(({ busy }) => busy)))}%`;
