import { ignore, InboxError } from "../../errors.ts";
import { beginInTurn, perConnection } from "../../store/begin-in-turn.ts";
import { openWatch } from "../../store/built-work.ts";
import { storeUnavailable } from "../../store/drivers/pending.ts";
import type { Store } from "../../store/store.ts";
import type { BeginOptions } from "../../store/transaction/lane-transaction.ts";
import { longestTimerMs } from "../../util/back-off.ts";
import { Permits } from "../../util/permits.ts";
import { NestedCall } from "./nested-call.ts";
import type { RoomOfRoute } from "./pool-room.ts";

/** A call from a handler or a callback must not wait for a lane, because its caller may have the last one. */
export const isNested = (): boolean => openWatch() !== undefined || NestedCall.current !== undefined;

/**
 * The keys that calls from a consumer's handlers are waiting for. A message takes its key before its lane, so that a key keeps its order across
 * routes. If a handler in the last lane then called for that key, each would wait for the other. So such a message needs no lane.
 */
export class WantedKeys {
  readonly #calls = new Set<{ readonly key: string }>();
  readonly #listeners = new Set<(key: string) => void>();

  /** Notes a call until the returned function is called. */
  add(key: string): () => void {
    const call = { key };
    this.#calls.add(call);
    for (const listener of this.#listeners) listener(key);
    return () => void this.#calls.delete(call);
  }

  /** Calls `onWanted` if one of these keys is wanted, now or until the returned function is called. */
  watch(keys: readonly string[], onWanted: () => void): () => void {
    const listener = (key: string): void => void (keys.includes(key) && onWanted());
    for (const { key } of this.#calls) listener(key);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/** How many transactions of a route may run at once. */
export interface RouteLimits {
  /** The route's option, if it is stated. */
  readonly lanes: number | undefined;
  /** See `Permits`. */
  readonly longestMs: number;
  /** Returns the route's part of the pool, if it must leave room for others. It gets the store whose transactions it limits. */
  readonly roomIn: (store: Store) => RoomOfRoute | undefined;
}

/**
 * Keeps all transactions of a route to its option `lanes`, and to its part of the pool. Calls, the run and the worker each queue their own
 * messages, because a worker waits out an outage and a caller must not.
 */
export class LaneLimit {
  readonly #limits: RouteLimits;
  readonly #permits: Permits | undefined;
  readonly wanted: WantedKeys;
  #room: RoomOfRoute | undefined;

  constructor(limits: RouteLimits, wanted: WantedKeys) {
    this.#limits = limits;
    this.#permits = limits.lanes === undefined ? undefined : new Permits(limits.lanes, limits.longestMs);
    this.wanted = wanted;
  }

  /** Whether the route has the option `lanes`. */
  get isStated(): boolean {
    return this.#permits !== undefined;
  }

  /** Returns the same store under these limits. With one lane, a handler sees what the one before it has committed. */
  around(store: Store, handlerTimeoutMs: number): Store {
    const [permits, room] = [this.#permits, (this.#room ??= this.#limits.roomIn(store))];
    // Even a COMMIT can wait for a lock, so the room is kept until its answer.
    const inRoom =
      room === undefined
        ? store
        : beginInTurn(
            store,
            perConnection(
              (options) => this.#turn(room, options, options.connectTimeoutMs + handlerTimeoutMs),
              () => room.isWanted,
            ),
          );
    return permits === undefined
      ? inRoom
      : beginInTurn(inRoom, (options) => this.#turn(permits, options), this.#limits.lanes !== 1);
  }

  /**
   * `timeoutMs`: the wait for room in the pool ends like one for a connection. But a call that the whole pool would have served may now have
   * to wait for a handler first.
   */
  async #turn(
    permits: Permits | RoomOfRoute,
    { keys = [], signal }: BeginOptions,
    timeoutMs?: number,
  ): Promise<() => void> {
    if (isNested()) return ignore;
    if (permits.isFree) return permits.take();
    const taking = permits.take();
    let skip: () => void = ignore;
    let timer: NodeJS.Timeout | undefined;
    const skipped = new Promise<"skipped" | "late">((resolve) => {
      skip = () => resolve("skipped");
      if (timeoutMs !== undefined) timer = setTimeout(resolve, Math.min(timeoutMs, longestTimerMs), "late");
    });
    const forget = this.wanted.watch(keys, skip);
    if (signal?.aborted === true) skip();
    signal?.addEventListener("abort", skip);
    const giveBack = await Promise.race([taking, skipped]);
    forget();
    clearTimeout(timer);
    signal?.removeEventListener("abort", skip);
    if (typeof giveBack === "function") return giveBack;
    void taking.then((unused) => unused());
    if (signal?.aborted === true)
      throw new InboxError("interrupted", "The message got no lane before the stop.");
    if (giveBack === "late")
      throw storeUnavailable(
        `there was no connection within ${timeoutMs} ms, because the route's handlers hold its whole part of the pool.`,
      );
    return ignore;
  }
}
