import { hasCode, InboxError } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";

export interface BrokerWatchOptions {
  /** How long brokers may be silent, in milliseconds. */
  readonly timeoutMs: number;
  /** Asks a broker for the topics. Rejects with `source-failed` if one does not exist. */
  readonly ask: () => Promise<void>;
  readonly warn: (message: string, cause?: unknown) => void;
  readonly failed: (error: Error) => void;
}

// A broker that has just started may not know every topic yet.
const leastMissingMs = 5_000;

export type BrokerWatch = ReturnType<typeof createBrokerWatch>;

/**
 * Watches whether brokers answer and still have the topics. Kafka clients reconnect forever, and ignore that a topic was
 * deleted. So this ends the source after a while, instead of letting it look healthy while it reads nothing.
 */
export function createBrokerWatch({ timeoutMs, ask, warn, failed }: BrokerWatchOptions) {
  const everyMs = Math.max(250, Math.min(10_000, timeoutMs / 4));
  let aliveAt = performance.now();
  let asking = false;
  let why = "";
  let missingSince: number | undefined;
  let stopped = false;

  /** A broker answered. */
  function alive(): void {
    aliveAt = performance.now();
    why = "";
  }

  function stop(): void {
    stopped = true;
    clearInterval(timer);
  }

  async function look(): Promise<void> {
    const silentMs = performance.now() - aliveAt;
    if (silentMs >= timeoutMs) {
      stop();
      const text = `No broker has answered for ${Math.round(silentMs)} ms${why}.`;
      return failed(new InboxError("source-failed", text));
    }
    if (asking) return;
    asking = true;
    try {
      await ask();
      missingSince = undefined;
      alive();
    } catch (error) {
      if (stopped) return;
      if (!hasCode(error, "source-failed")) {
        why = `: ${errorToLog(error)}`;
        return warn(`A broker does not answer${why}`, error);
      }
      alive();
      missingSince ??= performance.now();
      const missingMs = performance.now() - missingSince;
      if (missingMs < Math.max(leastMissingMs, 2 * everyMs)) return warn((error as Error).message);
      stop();
      failed(error as Error);
    } finally {
      asking = false;
    }
  }

  const timer = setInterval(() => void look(), everyMs);
  timer.unref();
  return { alive, stop };
}
