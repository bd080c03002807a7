import { setTimeout as sleep } from "node:timers/promises";
import { hasWaitedInVain } from "../../inbox/failure/classify-error.ts";
import { LetterRefused } from "../../inbox/failure/failure.ts";
import type { RouteEngine } from "../../inbox/engine.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Received } from "../../message/message.ts";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { Permits } from "../../util/permits.ts";
import { heldWebhooks } from "./held-webhooks.ts";
import { storeWebhooks } from "./store-webhooks.ts";

const delays: Delays = { delayMs: 100, factor: 1.5, maxDelayMs: 10_000, jitter: 0.2 };
const longestMs = 3_600_000;

/** A webhook without an id cannot wait in the queue, so it also waits here while the database refuses its dead letter. */
const isHeldUp = ({ outcome, error }: Processed): boolean =>
  outcome === "busy" || error instanceof LetterRefused;

/**
 * Stores the webhooks of a route that found their id, a table or all connections held by others. Nothing says that the
 * holder of an id will apply the webhook: its process may be killed, or it may have another event with this id.
 *
 * The sender has got an error by then. If the holder's delivery got 2xx, nothing is missing.
 *
 * When the service stops, the inbox ends a webhook's statement if it waits for a lock, or if its handler has timed out. It
 * can do that with `pg` and postgres.js, also under Drizzle, Kysely and Knex, but not behind a pooler or with an ORM that
 * opens the transaction.
 */
export class StoreWhenFree {
  readonly #engine: RouteEngine;
  /** Only the first webhook asks for a connection, and the others follow in order. */
  readonly #turn = new Permits(1);

  constructor(engine: RouteEngine) {
    this.#engine = engine;
  }

  /** Whether to go on after this try to store a webhook. */
  takes(tried: Processed): boolean {
    return isHeldUp(tried) || hasWaitedInVain(tried.error);
  }

  /** Resolves with the outcome of the last try. */
  async store(one: Received, tried: Processed): Promise<Processed> {
    const leave = this.#engine.answers.inHand();
    const endAt = performance.now() + longestMs;
    const release = heldWebhooks.hold([one]);
    try {
      for (let tries = 1; ; tries++) {
        if (hasWaitedInVain(tried.error)) tried = await this.#whenConnected(one, tried, endAt);
        if (!isHeldUp(tried) || performance.now() >= endAt) return tried;
        await sleep(delayAfter(delays, tries, Math.random));
        tried = await this.#try(one);
      }
    } finally {
      release();
      leave?.();
    }
  }

  #whenConnected(one: Received, tried: Processed, endAt: number): Promise<Processed> {
    return this.#turn.with(async () => {
      while (performance.now() < endAt && hasWaitedInVain((tried = await this.#try(one)).error))
        await sleep(delays.delayMs);
      return tried;
    });
  }

  async #try(one: Received): Promise<Processed> {
    return (await storeWebhooks(this.#engine, [one]))[0]!;
  }
}
