import { ensureRequestState } from "./request-state.ts";
import type { Received } from "../../message/message.ts";
import type { CrashGuard } from "../../queue/crash-guard.ts";
import type { Driver } from "../../store/drivers/driver.ts";
import { SpareConnection } from "../../store/past-handlers.ts";
import { within } from "../../util/within.ts";
import type { Share } from "../share.ts";

const lookEveryMs = 1_000;

/** The verified webhooks of a consumer that are neither applied nor stored yet. Its pool must stay open for them. */
export class WebhooksInHand {
  /** Whether any route may have to store a webhook. */
  areExpected = false;
  /** That of the consumer's workers in this process, once one has started. */
  guard: CrashGuard | undefined;
  readonly spare: SpareConnection = new SpareConnection();
  readonly #requests = new Set<object>();
  #empty: PromiseWithResolvers<void> | undefined;

  /** How many connections of a pool they need. Most drivers store a webhook through a connection beside the pool. */
  connectionsIn({ beside }: Driver): number {
    return this.areExpected && beside === undefined ? 1 : 0;
  }

  /** Notes a request until the returned function is called. `messages`: those whose handlers are about to run. */
  enter(messages: readonly Received[] = []): () => void {
    for (const message of messages) ensureRequestState(message).isInHand = true;
    const request = {};
    this.#requests.add(request);
    return () => {
      if (!this.#requests.delete(request) || this.#requests.size > 0) return;
      this.#empty?.resolve();
      this.#empty = undefined;
    };
  }

  /**
   * Waits until each is applied or stored, and resolves with how many are left after `longestMs`. A handler that still works may finish. One
   * whose statement is stalled, as behind a locked table, is rolled back: its transaction holds the id, and the copy needs it.
   * It gives up on those that are left, so a second call waits only for webhooks that have come since.
   */
  async finish({ endStalled }: Driver, longestMs: number): Promise<number> {
    const endAt = performance.now() + longestMs;
    while (this.#requests.size > 0 && performance.now() < endAt) {
      this.#empty ??= Promise.withResolvers();
      if (!(await within(this.#empty.promise, lookEveryMs))) await endStalled?.();
    }
    const left = this.#requests.size;
    this.#requests.clear();
    this.spare.close();
    return left;
  }
}

/** Returns those of a consumer. */
export const webhooksOf = (share: Share): WebhooksInHand =>
  share("webhooks in hand", () => new WebhooksInHand());
