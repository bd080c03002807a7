import type { Log } from "../../observe/log.ts";

/** The end of something that runs in the background. */
export interface Ending<T> {
  /** Returns the promise of its end. The caller is then responsible for an error. */
  ask(): Promise<T>;
  /** The error it ended with. */
  error(): unknown;
}

/**
 * Logs when `what` starts and ends, and any error that nothing waits for. Otherwise a process whose consumer
 * has ended would look healthy.
 */
export function createEnding<T>(what: string, end: Promise<T>, log: Log): Ending<T> {
  let asked = false;
  let endedWith: unknown;
  log.info(`${what} starts.`);
  const logEnd = (): void => {
    log.flush();
    log.info(`${what} has ended.`);
  };
  end.then(logEnd, (error: unknown) => {
    endedWith = error;
    logEnd();
    // A caller may ask for the promise right after the start.
    setImmediate(() => {
      if (!asked) log.error(`${what} has failed, and nothing awaits its "finished": ${log.textOf(error)}`);
    });
  });
  return {
    ask() {
      asked = true;
      return end;
    },
    error: () => endedWith,
  };
}
