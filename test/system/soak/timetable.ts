import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../examples/demo/random.ts";

/** Says when something happens in a run. */
export interface Timetable {
  readonly totalMs: number;
  /** Whether the run goes on. */
  readonly running: () => boolean;
  /**
   * Does the work again and again, on average every `ms` milliseconds, but never twice at the same time. Logs what fails, because
   * something that it needed was killed.
   */
  readonly every: (ms: number, work: () => Promise<unknown>, until?: () => boolean) => Promise<void>;
}

export function startTimetable(minutes: number, random: Random, log: (text: string) => void): Timetable {
  const totalMs = minutes * 60_000;
  const endsAt = performance.now() + totalMs;
  const running = (): boolean => performance.now() < endsAt;
  return {
    totalMs,
    running,
    async every(ms, work, until = running) {
      for (let due = performance.now() + ms; until();) {
        await sleep(Math.min(1_000, Math.max(0, due - performance.now())));
        if (performance.now() < due) continue;
        due = Math.max(due + ms * (0.5 + random.next()), performance.now());
        await work().catch((error: unknown) => log(`soak: ${String(error)}`));
      }
    },
  };
}
