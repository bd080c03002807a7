import { syncBuiltinESMExports } from "node:module";
import timers from "node:timers";
import promises from "node:timers/promises";

/** The timers and the time of the machine. */
export const real = { setTimeout, clearTimeout, now: performance.now.bind(performance) };

const epoch = Date.now();
let current = 1_000;
/** The next one is last. Timers with the same time run in the order in which they were set. */
const pending: Timer[] = [];

/** The virtual time, in milliseconds. */
export const now = (): number => current;

/** The virtual time, in milliseconds since 1970. */
export const wallTime = (): number => epoch + current;

/** Stands in for a timer of Node.js. */
export class Timer {
  at = 0;
  readonly run: () => void;
  readonly repeats: boolean;
  readonly #ms: number;

  constructor(run: () => void, ms: number, repeats = false) {
    this.run = run;
    this.repeats = repeats;
    this.#ms = ms;
    this.refresh();
  }

  refresh(): this {
    this.close();
    this.at = current + this.#ms;
    pending.splice(pending.findLastIndex(({ at }) => at > this.at) + 1, 0, this);
    return this;
  }

  close(): void {
    const index = pending.lastIndexOf(this);
    if (index >= 0) pending.splice(index, 1);
  }

  ref = (): this => this;
  unref = (): this => this;
  hasRef = (): boolean => true;
}

/** Resolves after so much virtual time, or as soon as the signal aborts. The result says whether the whole time has passed. */
export function sleep(ms: number, signal?: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve(false);
    const end = (isWhole: boolean): void => {
      timer.close();
      signal?.removeEventListener("abort", abort);
      resolve(isWhole);
    };
    const abort = (): void => end(false);
    const timer = new Timer(() => end(true), Math.max(0, ms));
    signal?.addEventListener("abort", abort);
  });
}

/** Moves the time to the next timer, and runs it. */
export function runNextTimer(): void {
  const timer = pending.pop();
  if (timer === undefined) return;
  current = timer.at;
  if (timer.repeats) timer.refresh();
  timer.run();
}

const asNodeRounds = (ms = 1): number => (ms >= 1 && ms < 2 ** 31 ? Math.trunc(ms) : 1);

/** Replaces the timers and clocks of this process. Call it before the product is loaded. */
export function installClock(): void {
  const setter =
    (repeats: boolean) =>
    (run: (...values: unknown[]) => void, ms?: number, ...values: unknown[]): Timer =>
      new Timer(() => run(...values), asNodeRounds(ms), repeats);
  const clear = (timer?: Timer | NodeJS.Timeout): void =>
    timer instanceof Timer ? timer.close() : real.clearTimeout(timer);
  const replaced = {
    setTimeout: setter(false),
    setInterval: setter(true),
    clearTimeout: clear,
    clearInterval: clear,
  };
  Object.assign(globalThis, replaced);
  Object.assign(timers, replaced);
  Object.assign(promises, {
    async setTimeout(ms?: number, value?: unknown, options?: { signal?: AbortSignal }): Promise<unknown> {
      if (await sleep(asNodeRounds(ms), options?.signal)) return value;
      throw Object.assign(new Error("The operation was aborted"), { name: "AbortError", code: "ABORT_ERR" });
    },
  });
  syncBuiltinESMExports();
  performance.now = now;
  // Handlers rest while the event loop is never idle, which would depend on the machine.
  performance.eventLoopUtilization = () => ({ idle: current, active: 0, utilization: 0 });
  Date.now = wallTime;
  globalThis.Date = new Proxy(Date, {
    construct: (target, values, made): object =>
      Reflect.construct(target, values.length > 0 ? values : [wallTime()], made) as Date,
  });
}
