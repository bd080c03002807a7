import { showValue } from "../../util/show-value.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Closable, OrmTransaction } from "../../store/transaction/opened-transaction.ts";
import type { LaneContext } from "../lane-context.ts";
import { rollbackMs } from "./interrupt.ts";

/** The connections of ORMs' pools that are in use, by the signal that interrupts their handlers. */
const inUseBy = new WeakMap<AbortSignal, Set<Closable>>();

/** Looks after a transaction on an ORM's own pool: closes its connection if it holds up a stop, and logs errors of the ORM's hooks. */
export function superviseOrm({ signal, settings, name }: LaneContext, tx: LaneTransaction): void {
  (tx as OrmTransaction).supervise({
    inUse: signal && (signal.aborted ? closedSoon(new Set()) : (inUseBy.get(signal) ?? closedAfter(signal))),
    failedAfterCommit(error) {
      const text = `Consumer ${showValue(name.consumer)} has committed, but a hook of its ORM failed afterwards and is not called again`;
      settings.log.failed("orm after commit", text, error, "error");
    },
  });
}

function closedAfter(signal: AbortSignal): Set<Closable> {
  const inUse = new Set<Closable>();
  inUseBy.set(signal, inUse);
  signal.addEventListener("abort", () => closedSoon(inUse), { once: true });
  return inUse;
}

/** A statement that waits for a lock also holds up the ROLLBACK behind it. */
function closedSoon(inUse: Set<Closable>): Set<Closable> {
  setTimeout(() => inUse.forEach((connection) => connection.discard()), rollbackMs).unref();
  return inUse;
}
