import { delayAfter, type Delays } from "../../util/back-off.ts";
import { DelayedEntries } from "../delayed-entries.ts";
import { chunksOf, inParallel } from "../../util/in-parallel.ts";
import { errorName } from "./sdk-error.ts";
import type { SqsApi } from "./sqs-api.ts";

/** A message, by its newest receipt handle. */
export interface Receipt {
  readonly messageId: string;
  readonly handle: string;
}

export interface VisibilityChange extends Receipt {
  /** After how many whole seconds SQS may deliver it again; 0 for at once. */
  readonly seconds: number;
}

export interface SettlerParts {
  readonly api: SqsApi;
  readonly fifo: boolean;
  readonly warn: (message: string) => void;
}

/** Receipts to delete, after so many retries. */
interface Deletion {
  readonly receipts: readonly Receipt[];
  readonly retries: number;
}

const maxRequests = 10;
const maxBatch = 10;
// After 0.1, 0.4, 1.6, 6.4 and 25.6 seconds. By then, the message has usually been delivered again.
const retryDelays: Delays = { delayMs: 100, factor: 4, maxDelayMs: Infinity, jitter: 0 };
const maxRetries = 5;
const comesAgain = "it comes again as a duplicate";

/** Tells SQS how messages were settled. Never rejects: if SQS does not learn it, the message comes again as a duplicate. */
export class Settler {
  readonly #parts: SettlerParts;
  /** The newest receipt of each message whose delete is not confirmed. */
  readonly #deleting = new Map<string, Receipt>();
  readonly #later = new DelayedEntries<Deletion>((deletion) => void this.#deleteAll(deletion));
  readonly #sending = new Set<Promise<void>>();
  #closed = false;

  constructor(parts: SettlerParts) {
    this.#parts = parts;
  }

  /** Resolves when each delete was tried once. Failed ones are tried again in the background. */
  delete(receipts: readonly Receipt[]): Promise<void> {
    for (const receipt of receipts) this.#deleting.set(receipt.messageId, receipt);
    return this.#deleteAll({ receipts, retries: 0 });
  }

  /** Whether the message is to be deleted, and SQS has not confirmed it yet. */
  isDeleting(messageId: string): boolean {
    return this.#deleting.has(messageId);
  }

  /**
   * Returns messages to the queue, in order if it is a FIFO queue. Tried once: after their visibility timeout they return
   * anyway.
   */
  change(changes: readonly VisibilityChange[]): Promise<void> {
    return this.#inBatches(changes, this.#parts.fifo ? 1 : maxRequests, (batch) => this.#changeBatch(batch));
  }

  /** Tries the remaining deletes once more. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#later.remove();
    await Promise.all(this.#sending);
    await this.#deleteAll({ receipts: [...this.#deleting.values()], retries: maxRetries });
  }

  #inBatches<Item>(
    items: readonly Item[],
    requests: number,
    work: (batch: readonly Item[]) => Promise<void>,
  ): Promise<void> {
    const sending = inParallel(chunksOf(items, maxBatch), requests, work);
    this.#sending.add(sending);
    return sending.finally(() => this.#sending.delete(sending));
  }

  #deleteAll({ receipts, retries }: Deletion): Promise<void> {
    return this.#inBatches(receipts, maxRequests, (batch) => this.#deleteBatch(batch, retries));
  }

  async #deleteBatch(batch: readonly Receipt[], retries: number): Promise<void> {
    const { api, warn } = this.#parts;
    let failed = batch;
    try {
      const failures = await api.delete(batch.map(({ handle }) => handle));
      const refused = failures.find((failure) => failure?.final);
      if (refused !== undefined) warn(`SQS refused to delete a message (${refused.code}); ${comesAgain}`);
      failed = batch.filter((_, i) => failures[i]?.final === false);
    } catch (error) {
      if (retries === maxRetries) warn(`messages could not be deleted (${errorName(error)}); ${comesAgain}`);
    }
    // If a message was received again meanwhile, its newer receipt has its own delete.
    const current = batch.filter((receipt) => this.#deleting.get(receipt.messageId) === receipt);
    const again = retries === maxRetries ? [] : current.filter((receipt) => failed.includes(receipt));
    for (const receipt of current) if (!again.includes(receipt)) this.#deleting.delete(receipt.messageId);
    if (again.length === 0 || this.#closed) return;
    this.#later.add(
      { receipts: again, retries: retries + 1 },
      delayAfter(retryDelays, retries + 1, Math.random),
    );
  }

  async #changeBatch(batch: readonly VisibilityChange[]): Promise<void> {
    let reason: string | undefined;
    try {
      const failures = await this.#parts.api.changeVisibility(batch);
      reason = failures.find((failure) => failure !== undefined)?.code;
    } catch (error) {
      reason = errorName(error);
    }
    if (reason === undefined) return;
    const text = `messages could not be returned (${reason}); they come again after their visibility timeout`;
    this.#parts.warn(text);
  }
}
