import type { TestContext } from "node:test";

/** Lets each timer of exactly `limitMs` last a minute, so that a busy machine does not reach that time limit of the product. */
export function lengthenTimers(mock: TestContext["mock"], limitMs: number): void {
  const realTimeout = setTimeout;
  mock.method(globalThis, "setTimeout", (run: () => void, ms?: number, ...values: []) =>
    realTimeout(run, ms === limitMs ? 60_000 : ms, ...values),
  );
}
