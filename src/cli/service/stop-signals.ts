import { onStopRequest } from "../../util/stop-request.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";

/** Returns a signal that SIGINT or SIGTERM aborts. Another one, over a second later, ends the process at once. */
export function stopSignal(io: Io, notice?: string): AbortSignal & Disposable {
  const stop = new AbortController();
  const requests = onStopRequest(
    () => {
      if (notice !== undefined) io.say(`Stopping: ${notice}. Once more, after a second, stops at once.`);
      stop.abort();
    },
    () => process.exit(exitCodes.interrupted),
  );
  return Object.assign(stop.signal, requests);
}

/** What can be stopped before its end. */
interface Running<Result> {
  readonly finished: Promise<Result>;
  stop(): Promise<unknown>;
}

/** Waits for a run. Shows its progress, and stops it in good order when a signal comes. */
export async function watchRun<Result>(
  io: Io,
  run: Running<Result>,
  progress: () => string,
): Promise<{ readonly result: Result; readonly stopped: boolean }> {
  using signal = stopSignal(io, "finishing what is being handled");
  signal.addEventListener("abort", () => void run.stop().catch(() => undefined));
  const timer = setInterval(() => io.status(progress()), 200);
  return { result: await run.finished.finally(() => clearInterval(timer)), stopped: signal.aborted };
}
