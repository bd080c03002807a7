import { AsyncResource } from "node:async_hooks";
import { workLane } from "../path/lane.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { createLanes, type Lane, type Lanes } from "../worker/lanes.ts";
import { PoolShare } from "../worker/pool-share.ts";
import { isNested } from "./lane-limit.ts";

/** How the messages of one call begin. */
export interface Entry {
  readonly begin: (item: Item) => void;
  /** The caller's asynchronous context, if its messages may begin in another one. */
  readonly scope?: AsyncResource | undefined;
  /** How long a message may wait for its lane, in milliseconds. */
  readonly waitMs?: number | undefined;
  /** Whether it comes from a handler, and other messages may be waiting for that handler's lane. */
  readonly holdsLane?: boolean | undefined;
}

/** A message that waits for its key says who has the key when it gives up, so it must give up first. */
const spareMs = 1_000;

/** It holds nothing open. Jest would report it as an open handle until it is destroyed. */
const noCaller = new AsyncResource("transactional-inbox").emitDestroy();

/** What a single message waits for. `free`: only for a connection. `limited`: for the route's `LaneLimit` too. `shared`: for a lane, where it may find company. */
export type LaneUse = "free" | "limited" | "shared";

/** Gives the messages of `process` and `processBatch` to lanes. */
export class CallLanes {
  readonly #context: LaneContext;
  readonly #share: PoolShare;
  readonly #lanes: Lanes;
  readonly #use: LaneUse;
  /** Begins a message as soon as the route's limit and the pool allow it. */
  readonly alone = (item: Item): void => void workLane(this.#context, [item]);

  constructor(context: LaneContext, use: LaneUse) {
    const { store, settings } = context;
    this.#context = context;
    this.#use = use;
    this.#share = new PoolShare(store.lanePool ?? store.driver, settings);
    this.#lanes = this.#createLanes(use === "shared");
  }

  /** For `process`. */
  forOne(): Entry {
    if (this.#use === "free") return { begin: this.alone };
    if (isNested()) return { begin: this.alone, holdsLane: true };
    const waitMs = this.#context.settings.handlerTimeoutMs + spareMs;
    return this.#use === "shared" ? { ...this.forMany(), waitMs } : { begin: this.alone, waitMs };
  }

  /** For `processBatch`. */
  forMany(): Entry {
    if (this.#use !== "free" && isNested())
      return { begin: this.#createLanes(false).submit, holdsLane: true };
    const scope = this.#use === "shared" ? new AsyncResource("transactional-inbox") : undefined;
    return { begin: this.#lanes.submit, scope };
  }

  #createLanes(hasScopes: boolean): Lanes {
    const [context, share] = [this.#context, this.#share];
    const work = (batch: Batch, lane: Lane): Promise<Batch> =>
      workLane(context, batch, lane).finally(share.reserve());
    // A lane starts in the context of the call that has freed it. That caller's request or tenant must not reach the messages of others.
    const inScope = (batch: Batch, lane: Lane): Promise<Batch> => {
      const { scope } = batch[0]!;
      const own = batch.every((item) => item.scope === scope) ? scope : undefined;
      return (own ?? noCaller).runInAsyncScope(work, undefined, batch, lane);
    };
    return createLanes(() => context.sharing.plan(share), hasScopes ? inScope : work, share);
  }
}
