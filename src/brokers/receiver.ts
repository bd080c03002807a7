import { within } from "../util/within.ts";
import { pauseAfterFailure } from "./pause-after-failure.ts";

export interface ReceiverParts<RawMessage> {
  /** The most messages that one request may ask for. */
  readonly maxMessages: number;
  /** How long `stop` waits for the current requests before it aborts them, in milliseconds. */
  readonly stopGraceMs: number;
  /** Asks for up to `count` messages, and waits for the first. */
  receive(count: number, signal: AbortSignal): Promise<readonly RawMessage[]>;
  /** Takes received messages. Resolves when there is room for more. */
  take(messages: readonly RawMessage[]): Promise<void>;
  /** How many more messages may be in hand. */
  room(): number;
  /** Called for each failed request. `times`: failures in a row; `forMs`: the time since the first of them. */
  failed(error: unknown, times: number, forMs: number): void;
  /** A monotonic clock, in milliseconds. */
  now(): number;
}

/** How many requests run at once while the queue is full. */
export const maxRequests = 8;

/**
 * Receives messages while there is room. A quiet queue gets one long poll at a time.
 * Each full answer adds another request, and each partial one removes one.
 */
export class Receiver<RawMessage> {
  readonly #parts: ReceiverParts<RawMessage>;
  readonly #aborting = new AbortController();
  readonly #stopping = new AbortController();
  readonly #requests = new Set<Promise<unknown>>();
  #wanted = 1;
  #running = 0;
  /** How many messages the current requests may bring. */
  #requested = 0;
  #failures = 0;
  #failingSince = 0;

  constructor(parts: ReceiverParts<RawMessage>) {
    this.#parts = parts;
  }

  /** Starts requests if there is room. Call it when messages were settled. */
  fill(): void {
    while (!this.#stopping.signal.aborted && this.#running < this.#wanted) {
      const count = Math.min(this.#parts.maxMessages, this.#parts.room() - this.#requested);
      if (count < 1) return;
      this.#running++;
      void this.#poll(count).finally(() => {
        this.#running--;
        this.fill();
      });
    }
  }

  /** Resolves when the current requests have ended, and their messages are handed over. */
  async answered(): Promise<void> {
    await Promise.allSettled(this.#requests);
  }

  /** Lets the current requests end, and aborts those that the broker does not answer. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    const ended = this.answered();
    await within(ended, this.#parts.stopGraceMs);
    this.#aborting.abort();
    await ended;
  }

  async #poll(count: number): Promise<void> {
    this.#requested += count;
    const failuresBefore = this.#failures;
    let taken: Promise<void> = Promise.resolve();
    const request = this.#parts
      .receive(count, this.#aborting.signal)
      .then((messages) => {
        this.#failures = 0;
        this.#adaptTo(messages.length, count);
        taken = this.#parts.take(messages);
      })
      .finally(() => (this.#requested -= count));
    this.#requests.add(request);
    try {
      await request;
    } catch (error) {
      if (!this.#stopping.signal.aborted) await this.#pauseAfter(error, failuresBefore);
    } finally {
      this.#requests.delete(request);
    }
    await taken;
  }

  #adaptTo(received: number, count: number): void {
    if (received === 0) this.#wanted = 1;
    else if (received === count) this.#wanted = Math.min(this.#wanted + 1, maxRequests);
    else this.#wanted = Math.max(this.#wanted - 1, 1);
  }

  async #pauseAfter(error: unknown, failuresBefore: number): Promise<void> {
    const now = this.#parts.now();
    if (this.#failures === 0) this.#failingSince = now;
    // Requests that run at the same time fail together, which counts once.
    if (this.#failures <= failuresBefore) this.#failures++;
    this.#wanted = 1;
    this.#parts.failed(error, this.#failures, now - this.#failingSince);
    await pauseAfterFailure(this.#failures, this.#stopping.signal);
  }
}
