import { hash } from "node:crypto";
import { toleranceMs } from "../../queue/breaker-memory.ts";

/** For each type with a recent timeout, by its hash: when that was, and when a message of the type was last applied. */
export type TypeTimes = Readonly<
  Record<string, { readonly timedOutAt: number; readonly appliedAt?: number }>
>;

const mostTypes = 1_000;
/** A stored webhook may rest for an hour between two tries. */
const watchMs = 2 * 3_600_000;

/** A type is the user's text, so only its hash is stored. */
const hashOf = (type: string): string => hash("sha256", type, "hex").slice(0, 12);

/** Knows when a handler last worked for each type of message. Processes share that for the types whose calls time out. */
export class WorkingTypes {
  readonly #appliedAt = new Map<string, number>();
  readonly #watched = new Map<string, { timedOutAt: number; appliedAt: number }>();

  applied(type: string, now: number): void {
    if (this.#appliedAt.size >= mostTypes) this.#appliedAt.clear();
    this.#appliedAt.set(type, now);
  }

  timedOut(type: string, now: number): void {
    this.#merge(hashOf(type), now, -Infinity);
  }

  /** When a message of this type was last applied, in any process. `-Infinity`: never, as far as is known. */
  appliedAt(type: string): number {
    return Math.max(
      this.#appliedAt.get(type) ?? -Infinity,
      this.#watched.get(hashOf(type))?.appliedAt ?? -Infinity,
    );
  }

  /** Returns what other processes must know, with times that count from `now`. */
  times(now: number): TypeTimes | undefined {
    for (const [name, { timedOutAt }] of this.#watched)
      if (now - timedOutAt > watchMs) this.#watched.delete(name);
    if (this.#watched.size === 0) return undefined;
    const own = new Map([...this.#appliedAt].map(([type, at]) => [hashOf(type), at]));
    return Object.fromEntries(
      [...this.#watched].map(([name, times]) => {
        const appliedAt = Math.max(times.appliedAt, own.get(name) ?? -Infinity) - now;
        return [name, { timedOutAt: times.timedOutAt - now, ...(appliedAt > -Infinity && { appliedAt }) }];
      }),
    );
  }

  /** Takes in the times that another process has saved. */
  learn(times: TypeTimes, savedAt: number): void {
    for (const [name, { timedOutAt, appliedAt = -Infinity }] of Object.entries(times))
      this.#merge(name, savedAt + timedOutAt, savedAt + appliedAt);
  }

  #merge(name: string, timedOutAt: number, appliedAt: number): void {
    const known = this.#watched.get(name);
    if (known === undefined && this.#watched.size >= mostTypes) this.#watched.clear();
    this.#watched.set(name, {
      timedOutAt: Math.max(timedOutAt, known?.timedOutAt ?? -Infinity),
      appliedAt: Math.max(appliedAt, known?.appliedAt ?? -Infinity),
    });
  }
}

/** Whether a type has timed out since it last worked. Its next success must then be saved. */
export const awaitsSuccess = (times: TypeTimes | undefined): boolean =>
  Object.values(times ?? {}).some(
    ({ timedOutAt, appliedAt = -Infinity }) => appliedAt < timedOutAt + toleranceMs,
  );
