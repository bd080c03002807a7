import { hasCode, isConnectionLost } from "../../errors.ts";
import type { RouteEngine } from "../../inbox/engine.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Received } from "../../message/message.ts";

/** Each failure removes one stale connection from the pool. */
const mostRetries = 20;
/** A stale connection fails at once. A slow failure is an outage, and a retry would only delay the response. */
const retryWithinMs = 2_000;

/** PgBouncer closes connections with 08P01 while it cannot reach the server, so another one would not help. */
const hasLostConnection = ({ settle, error }: Processed): boolean =>
  settle !== "ack" && isConnectionLost(error) && !hasCode(error, "08P01");

/**
 * Stores webhooks that their sender may never repeat, and retries if the connection is lost. After a failover or a proxy's idle timeout,
 * a pool can hold several stale connections although the server accepts writes. A failure to connect is an outage, and is not retried.
 */
export async function storeWebhooks(
  engine: RouteEngine,
  webhooks: readonly Received[],
): Promise<readonly Processed[]> {
  const endAt = performance.now() + retryWithinMs;
  const outcomes = [...(await engine.accept(webhooks))];
  for (let retries = 0; retries < mostRetries && performance.now() < endAt; retries++) {
    const failed = outcomes.flatMap((outcome, i) => (hasLostConnection(outcome) ? i : []));
    if (failed.length === 0) break;
    const again = failed.map((i) => webhooks[i]!);
    for (const [i, outcome] of (await engine.accept(again)).entries()) outcomes[failed[i]!] = outcome;
  }
  return outcomes;
}
