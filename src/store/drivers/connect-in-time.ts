import { longestTimerMs } from "../../util/back-off.ts";
import { errorToLog } from "../../message/error-text.ts";
import { storeUnavailable } from "./pending.ts";

export interface ConnectLimit {
  readonly timeoutMs: number;
  /** Says why there is no connection, if the driver knows. */
  readonly why?: () => string | undefined;
}

/**
 * Waits up to `timeoutMs` for a connection. Throws `store-unavailable` after that, and for errors of the
 * driver. A connection that arrives later goes to `giveBack`.
 */
export function connectInTime<C>(
  connect: () => PromiseLike<C>,
  giveBack: (late: C) => void,
  { timeoutMs, why }: ConnectLimit,
): Promise<C> {
  return new Promise<C>((resolve, reject) => {
    let timedOut = false;
    const timer = setTimeout(
      () => {
        timedOut = true;
        const late = `there was no connection within ${timeoutMs} ms`;
        const reason = why?.();
        reject(storeUnavailable(reason === undefined ? `${late}.` : `${late}, because ${reason}`));
      },
      Math.min(Math.max(timeoutMs, 0), longestTimerMs),
    );
    const failed = (error: unknown) => {
      clearTimeout(timer);
      reject(storeUnavailable(errorToLog(error), error));
    };
    try {
      connect().then((connection) => {
        clearTimeout(timer);
        if (timedOut) giveBack(connection);
        else resolve(connection);
      }, failed);
    } catch (error) {
      failed(error);
    }
  });
}
