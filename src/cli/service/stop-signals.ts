import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";

/** SIGINT and SIGTERM. */
export interface StopSignals {
  /** Aborted by the first one. */
  readonly signal: AbortSignal;
  /** Stops listening. */
  cancel(): void;
}

/** The first SIGINT or SIGTERM aborts the signal. A second one ends the process at once. */
export function onStopSignals(): StopSignals {
  const stop = new AbortController();
  const listener = (): void => {
    if (stop.signal.aborted) process.exit(exitCodes.interrupted);
    stop.abort();
  };
  for (const name of ["SIGINT", "SIGTERM"]) process.on(name, listener);
  return {
    signal: stop.signal,
    cancel() {
      for (const name of ["SIGINT", "SIGTERM"]) process.off(name, listener);
    },
  };
}

/** What can be stopped before its end. */
interface Running<Result> {
  readonly finished: Promise<Result>;
  stop(): Promise<unknown>;
}

/** Waits for a run. Shows its progress on a terminal, and stops it in good order when a signal comes. */
export async function watchRun<Result>(
  io: Io,
  run: Running<Result>,
  progress: () => string,
): Promise<{ readonly result: Result; readonly stopped: boolean }> {
  const { signal, cancel } = onStopSignals();
  signal.addEventListener("abort", () => {
    io.say("Stopping: finishing what is being handled. Once more stops at once.");
    void run.stop().catch(() => undefined);
  });
  const timer = io.terminal ? setInterval(() => io.status(progress()), 200) : undefined;
  try {
    return { result: await run.finished, stopped: signal.aborted };
  } finally {
    clearInterval(timer);
    io.status("");
    cancel();
  }
}
