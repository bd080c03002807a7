import type { LaneContext } from "../lane-context.ts";

/**
 * Waits for users' code outside a transaction, until `handlerTimeoutMs` have passed or the process must stop. `work` gets a promise that
 * resolves then, and must not reject. Returns whether time ran out.
 */
export async function waitForHandler(
  { signal, settings }: LaneContext,
  work: (over: Promise<void>) => Promise<unknown>,
): Promise<boolean> {
  let stopWaiting!: () => void;
  let timedOut = false;
  const over = new Promise<void>((resolve) => (stopWaiting = resolve));
  const timer = setTimeout(() => {
    timedOut = true;
    stopWaiting();
  }, settings.handlerTimeoutMs);
  if (signal?.aborted === true) stopWaiting();
  signal?.addEventListener("abort", stopWaiting);
  await work(over);
  clearTimeout(timer);
  signal?.removeEventListener("abort", stopWaiting);
  return timedOut;
}
