import { InboxError } from "../../errors.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { TransactionEnd } from "../attempt/transaction-end.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { Roster } from "../../util/roster.ts";

/** How long a transaction that a stop has interrupted may take to roll back. Its connection is then closed. */
export const rollbackMs = 1_000;

/**
 * Stops waiting for handlers whose work cannot be committed any more.
 * It watches one transaction: its connection, the leases of its messages, the time of each handler, and the stop
 * of the process. A handler cannot be stopped from outside, so it gets a signal and its `tx` is sealed.
 */
export class Interrupt {
  readonly #timeoutMs: number;
  /** Of all handlers so far. Those of settled handlers do nothing. */
  readonly #rejects: ((error: Error) => void)[] = [];
  /** Each takes it out of a list of `watchesOf`. */
  readonly #leaves: (() => void)[] = [];
  #controller: AbortController | undefined;
  #ended: Error | undefined;
  #lost: Error | undefined;
  #timer: NodeJS.Timeout | undefined;
  readonly #tx: LaneTransaction;
  readonly #transactionEnd: TransactionEnd;

  constructor({ settings, signal }: LaneContext, tx: LaneTransaction, batch: Batch, end: TransactionEnd) {
    this.#tx = tx;
    this.#transactionEnd = end;
    end.onEnd(() => this.close());
    this.#timeoutMs = settings.handlerTimeoutMs;
    tx.onLost((error) => this.end((this.#lost = error)));
    for (const { pending } of batch)
      if (pending !== undefined) this.#follow(pending.grant.lost.signal, leaseLost);
    if (signal !== undefined) this.#follow(signal, stopping);
  }

  /** For the handlers: aborted when waiting ends. It is made when it is first asked for. */
  signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#ended !== undefined) this.#controller.abort(this.#ended);
    return this.#controller.signal;
  }

  /**
   * Resolves as the handler does, or rejects as soon as its work cannot be committed. Gives each handler its
   * full time: the time starts again for all of them.
   */
  race<T>(handler: PromiseLike<T>): Promise<T> {
    if (this.#timer !== undefined) this.#timer.refresh();
    else this.limitStatements();
    return new Promise<T>((resolve, fail) => {
      this.#rejects.push(fail);
      if (this.#ended !== undefined) fail(this.#ended);
      handler.then(resolve, fail);
    });
  }

  /** Starts the time if it is not running. It also limits the statements that a handler returns, or leaves running when it fails. */
  limitStatements(): void {
    this.#timer ??= setTimeout(() => {
      const end = this.#transactionEnd;
      end.timeout = tookTooLong(this.#timeoutMs);
      void this.#tx.stop(new Promise((resolve) => end.onEnd(resolve)));
      this.end(end.timeout);
    }, this.#timeoutMs);
  }

  /** The error of the connection, once it is lost. */
  lost(): Error | undefined {
    return this.#lost;
  }

  close(): void {
    clearTimeout(this.#timer);
    for (const leave of this.#leaves) leave();
  }

  /** Stops waiting now. */
  end(error: Error): void {
    this.#ended ??= error;
    this.#controller?.abort(error);
    for (const reject of this.#rejects) reject(error);
  }

  #follow(signal: AbortSignal, reason: () => Error): void {
    if (signal.aborted) return this.end(reason());
    const list = watchesOf.get(signal) ?? Interrupt.#listen(signal, reason);
    this.#leaves.push(list.add(this));
  }

  static #listen(signal: AbortSignal, reason: () => Error): Roster<Interrupt> {
    const list = new Roster<Interrupt>();
    watchesOf.set(signal, list);
    signal.addEventListener("abort", () => [...list].forEach((watch) => watch.end(reason())), { once: true });
    return list;
  }
}

/** A signal has one listener for all transactions, because adding and removing listeners is slow. */
const watchesOf = new WeakMap<AbortSignal, Roster<Interrupt>>();

const tookTooLong = (ms: number): Error =>
  new InboxError("handler-timeout", `The handler took longer than ${ms} ms.`);
const stopping = (): Error => new InboxError("interrupted", "The process is stopping.");
const leaseLost = (): Error =>
  new InboxError("lease-lost", "The lease on these messages ran out. Another worker may have them.");
