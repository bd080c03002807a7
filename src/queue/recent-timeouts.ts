import { shortDigest } from "./breaker.ts";

/** When each of the last two messages timed out, by its short digest. Later releases read it. */
export type TimeoutTimes = Readonly<Record<string, number>>;

const recentMs = 300_000;

/** Tells one message or effect that keeps timing out from an outage, in which several do. Times come from `performance.now()`. */
export class RecentTimeouts {
  #times = new Map<string, number>();

  note(digest: string, at: number): void {
    this.learn({ [shortDigest(digest)]: 0 }, at);
  }

  /** Whether no other one has timed out in the last five minutes. */
  isLone(digest: string, now: number): boolean {
    return [...this.#times].every(([other, at]) => other === shortDigest(digest) || now - at >= recentMs);
  }

  /** Returns what other processes must know, with times that count from `now`. */
  times(now: number): TimeoutTimes | undefined {
    const recent = [...this.#times].filter(([, at]) => now - at < recentMs);
    return recent.length === 0
      ? undefined
      : Object.fromEntries(recent.map(([digest, at]) => [digest, at - now]));
  }

  /** Takes in the times that another process has saved. */
  learn(times: TimeoutTimes | undefined, savedAt: number): void {
    for (const [digest, at] of Object.entries(times ?? {}))
      this.#times.set(digest, Math.max(savedAt + at, this.#times.get(digest) ?? -Infinity));
    this.#times = new Map([...this.#times].sort(([, a], [, b]) => b - a).slice(0, 2));
  }
}
