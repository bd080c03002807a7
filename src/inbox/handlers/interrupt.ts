import { InboxError } from "../../errors.ts";
import type { LaneTransaction } from "../../store/ledger/lane-transaction.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** Stops waiting for handlers whose work cannot be committed any more. */
export interface Interrupt {
  /** For the handlers: aborted when waiting ends. Node.js makes it when it is first asked for. */
  signal(): AbortSignal;
  /**
   * Resolves as the handler does, or rejects as soon as its work cannot be committed. Gives each handler its
   * full time: the time starts again for all of them.
   */
  race<T>(handler: PromiseLike<T>): Promise<T>;
  /** The error of the connection, once it is lost. */
  lost(): Error | undefined;
  close(): void;
}

/**
 * Watches one transaction: its connection, the leases of its messages, the time of each handler, and the stop
 * of the process. A handler cannot be stopped from outside, so it gets a signal and its `tx` is sealed.
 */
export function createInterrupt(context: LaneContext, tx: LaneTransaction, batch: Batch): Interrupt {
  const { handlerTimeoutMs } = context.settings;
  const controller = new AbortController();
  /** Of all handlers so far. Those of settled handlers do nothing. */
  const rejects: ((error: Error) => void)[] = [];
  let ended: Error | undefined;
  let lost: Error | undefined;
  let timer: NodeJS.Timeout | undefined;

  const end = (error: Error): void => {
    ended ??= error;
    controller.abort(error);
    for (const reject of rejects) reject(error);
  };
  const onTimeout = (): void =>
    end(new InboxError("handler-timeout", `The handler took longer than ${handlerTimeoutMs} ms.`));
  const onStop = (): void => end(new InboxError("interrupted", "The process is stopping."));
  const onLeaseLost = (): void =>
    end(new InboxError("lease-lost", "The lease on these messages ran out. Another worker may have them."));

  tx.onLost((error) => {
    lost = error;
    end(error);
  });
  const unlisten = leasesOf(batch).map((lease) => onAbort(lease, onLeaseLost));
  if (context.signal !== undefined) unlisten.push(onAbort(context.signal, onStop));

  return {
    signal: () => controller.signal,
    race<T>(handler: PromiseLike<T>): Promise<T> {
      if (timer === undefined) timer = setTimeout(onTimeout, handlerTimeoutMs);
      else timer.refresh();
      return new Promise<T>((resolve, fail) => {
        rejects.push(fail);
        if (ended !== undefined) fail(ended);
        handler.then(resolve, fail);
      });
    },
    lost: () => lost,
    close() {
      clearTimeout(timer);
      for (const remove of unlisten) remove();
    },
  };
}

const leasesOf = (batch: Batch): readonly AbortSignal[] =>
  batch[0]?.pending === undefined
    ? []
    : [...new Set(batch.flatMap(({ pending }) => (pending === undefined ? [] : [pending.grant.lost])))];

function onAbort(signal: AbortSignal, listener: () => void): () => void {
  if (signal.aborted) listener();
  else signal.addEventListener("abort", listener, { once: true });
  return () => signal.removeEventListener("abort", listener);
}
