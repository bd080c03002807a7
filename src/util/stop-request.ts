const stopSignals = ["SIGTERM", "SIGINT"] as const;

/**
 * Signals within this time of the first one are the same request. A terminal, systemd and Heroku signal every process, and npm or tsx
 * passes its own signal on, so one request arrives twice or more.
 */
const sameRequestMs = 1_000;

/**
 * Calls `stop` once, at the first SIGTERM or SIGINT. Dispose of the result when the work has ended.
 *
 * A signal that comes over a second after the first one calls `abort`. Without `abort`, it has its usual effect, and ends the process.
 */
export function onStopRequest(stop: (signal: NodeJS.Signals) => void, abort?: () => void): Disposable {
  let state: "waiting" | "asked" | "overdue" = "waiting";
  let isDisposed = false;

  function listener(signal: NodeJS.Signals): void {
    if (state === "overdue") abort?.();
    if (state !== "waiting") return;
    state = "asked";
    // If the event loop was blocked, a copy of the signal may still be queued. It is delivered after timers, and before immediates.
    setTimeout(() => setImmediate(endRequest), sameRequestMs).unref();
    stop(signal);
  }

  function endRequest(): void {
    state = "overdue";
    if (isDisposed || abort === undefined) stopListening();
  }

  function stopListening(): void {
    for (const name of stopSignals) process.off(name, listener);
  }

  for (const name of stopSignals) process.on(name, listener);
  return {
    [Symbol.dispose](): void {
      isDisposed = true;
      // After a quick stop, a copy of the signal must not cut off what the program does next.
      if (state !== "asked") stopListening();
    },
  };
}
