import { publish } from "../../observe/events.ts";
import type { BeginOptions, LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { areAllOver } from "../calls/begin-limit.ts";
import { DeadlockWatch } from "../calls/deadlock-watch.ts";
import { isNested } from "../calls/lane-limit.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Way } from "../sharing/sharing.ts";
import { lineQuestion } from "../stored-webhooks/give-way.ts";
import type { Lane } from "../worker/lanes.ts";
import type { KeyTurn } from "./key-turn.ts";
import type { TransactionEnd } from "./transaction-end.ts";

/**
 * How long a shared transaction waits for a lock. It holds the rows of many messages in no order, so it can deadlock where each handler
 * alone could not. It must give way long before PostgreSQL looks for a victim (deadlock_timeout), which may be the application.
 */
const sharedLockWaitMs = 15;

interface Beginning {
  readonly way: Way;
  readonly lane: Lane | undefined;
  /** Set if the transaction must lock the keys of the batch. */
  readonly turn: KeyTurn | undefined;
  readonly end: TransactionEnd;
}

/**
 * Begins the transaction of a batch. Rejects with `notWanted` if all its callers have given up by the time that there is a connection, or if
 * that connection must stay free.
 */
export function beginBatch(
  context: LaneContext,
  batch: Batch,
  { way, lane, turn, end }: Beginning,
): Promise<LaneTransaction> {
  const { store, name, settings, signal } = context;
  publish("begun", { consumer: name.consumer, size: batch.length });
  const { isolation, claimLockTimeoutMs, connectTimeoutMs } = settings.transaction;
  const workLockTimeoutMs = way.shared ? sharedLockWaitMs : undefined;
  const { limit } = batch[0]!;
  limit?.reached("connecting");
  const watch = DeadlockWatch.of(store);
  // A call from a handler is what the last connection is kept for, and a chain has its connection already.
  const mayTakeLast = isNested() || lane?.chain.open === true;
  const hasRoom = (): boolean => mayTakeLast || watch.hasRoom || signal?.aborted === true;
  const isWanted = (): boolean => {
    limit?.reached("connected");
    if (areAllOver(batch) || !hasRoom()) return false;
    watch.count(end);
    return true;
  };
  const options: BeginOptions = {
    isWanted,
    isolation,
    claimLockTimeoutMs,
    connectTimeoutMs,
    workLockTimeoutMs,
    chain: lane?.chain,
    shared: way.shared,
    hasWebhook: batch.some(({ request }) => request?.isInHand === true),
    keys: turn?.locks,
    line: lineQuestion(context, batch),
    signal,
  };
  if (hasRoom()) return store.begin(name, options);
  return watch.untilRoom(() => !hasRoom() && !areAllOver(batch)).then(() => store.begin(name, options));
}
