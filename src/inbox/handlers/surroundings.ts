import type { Log } from "../../observe/log.ts";
import type { Orm } from "../../orm/orm.ts";
import type { TransactionEnd } from "../attempt/transaction-end.ts";
import { DeadlockWatch } from "../calls/deadlock-watch.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Interrupt } from "./interrupt.ts";

/** What all handlers of one transaction have in common. */
export interface Surroundings {
  readonly context: LaneContext;
  readonly orm: Orm | undefined;
  readonly log: Log;
  /** Missing if the transaction never commits, as in a dry run. */
  readonly end: TransactionEnd | undefined;
  /** Tells `DeadlockWatch` that a handler may wait for a second connection. */
  readonly borrow: () => void;
  /** Called when a handler asks this pool for a connection. Default: the pool of its ORM. */
  readonly onBorrow: (pool?: object) => void;
}

/** Call it once for each transaction. In a shared one, objects for each handler would cost much time in the garbage collector. */
export function surroundingsOf(
  context: LaneContext,
  end: TransactionEnd | undefined,
  interrupt: Interrupt,
): Surroundings {
  const { orm, log, handlerTimeoutMs } = context.settings;
  const borrow = (): void =>
    end &&
    DeadlockWatch.of(context.store).borrow(end, { store: context.store, log, handlerTimeoutMs }, (error) =>
      interrupt.end(error),
    );
  return { context, orm, log, end, borrow, onBorrow: (pool) => void (isLanePool(context, pool) && borrow()) };
}

/** Whether handlers run on this pool. `undefined` stands for the pool of their ORM. */
const isLanePool = ({ store: { lanePool, driver } }: LaneContext, pool: object | undefined): boolean =>
  pool === undefined ? lanePool !== undefined : pool === (lanePool ?? driver).pool;
