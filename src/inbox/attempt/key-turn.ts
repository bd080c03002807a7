import { AsyncLocalStorage } from "node:async_hooks";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** The keys that are taken in this process, each with the turns that wait for it, in order. */
type Seats = Map<string, Set<() => void> | undefined>;

const seatsOfPools = new WeakMap<object, Seats>();

/** The turn whose handler or callback is running. */
const running = new AsyncLocalStorage<KeyTurn | undefined>();

/** How long a worker's lane waits for a key. Then the message waits outside the lane, so that other keys continue. */
const laneWaitMs = 1_000;

/**
 * The right of one transaction to run handlers of its keys. Within a process, a turn waits in memory for the one before it, which ends
 * after its `afterCommit` callbacks. Across processes, the transaction takes `locks`.
 *
 * A handler that calls the inbox with its own key would wait for itself. So such a call runs inside the handler's turn.
 */
export class KeyTurn {
  /** The names of the locks that the transaction needs. */
  readonly locks: readonly string[];
  readonly #names: readonly string[];
  readonly #seats: Seats;
  /** The turn that has called the inbox. */
  #caller: KeyTurn | undefined;
  /** The turn inside which this one runs. */
  readonly #host: KeyTurn | undefined;
  /** Calls inside a turn have seats of their own, so that they wait for each other. */
  readonly #suffix: string;
  readonly #deadline: number;
  /** The turn itself, and the calls that run inside it. */
  #users = 0;
  #state: "new" | "open" | "committed" | "ended" = "new";

  private constructor({ store, settings, failures }: LaneContext, names: readonly string[], first: Item) {
    const pool = store.driver.pool ?? store.driver;
    let seats = seatsOfPools.get(pool);
    if (seats === undefined) seatsOfPools.set(pool, (seats = new Map() as Seats));
    this.#seats = seats;
    this.#names = names;
    this.#caller = first.caller;
    const host = KeyTurn.#holderOf(names[0]!, first.caller);
    this.#host = host;
    this.#suffix = host === undefined ? "" : `${host.#suffix}\0`;
    // An open transaction of the host has the lock, or runs inside one that has it.
    this.locks = host !== undefined && (host.#state === "open" || host.locks.length === 0) ? [] : names;
    this.#deadline = performance.now() + (failures.keepsMessages ? laneWaitMs : settings.handlerTimeoutMs);
  }

  /** `undefined` if no message has a key. */
  static of(context: LaneContext, batch: Batch): KeyTurn | undefined {
    const names: string[] = [];
    for (const item of batch) if (item.message.key !== undefined) names.push(nameOf(context, item));
    if (names.length === 0) return undefined;
    return new KeyTurn(context, names.length === 1 ? names : [...new Set(names)], batch[0]!);
  }

  /** The turn of the handler or callback that is calling the inbox now. */
  static get calling(): KeyTurn | undefined {
    return running.getStore();
  }

  /** Runs handlers or callbacks on behalf of a turn. */
  static during<Given extends unknown[], T>(
    turn: KeyTurn | undefined,
    work: (...given: Given) => T,
    ...given: Given
  ): T {
    return turn === running.getStore() ? work(...given) : running.run(turn, work, ...given);
  }

  /** Whether the message comes from a handler or callback that has its key. */
  static isInside(context: LaneContext, item: Item): boolean {
    if (item.caller === undefined || item.message.key === undefined) return false;
    return KeyTurn.#holderOf(nameOf(context, item), item.caller) !== undefined;
  }

  /** How much longer it may wait, in whole milliseconds. */
  get leftMs(): number {
    return Math.max(1, Math.ceil(this.#deadline - performance.now()));
  }

  /** Takes all keys, or none if one is taken. */
  take(): boolean {
    for (const name of this.#names) if (this.#seats.has(name + this.#suffix)) return false;
    for (const name of this.#names) this.#seats.set(name + this.#suffix, undefined);
    this.#join();
    this.#state = "open";
    return true;
  }

  /** Waits for the key of a single message, after `take` has failed. Resolves with false if the time is over. */
  wait(): Promise<boolean> {
    const seat = this.#names[0]! + this.#suffix;
    const waiting = this.#seats.get(seat) ?? new Set();
    this.#seats.set(seat, waiting);
    this.#join();
    return new Promise((resolve) => {
      const handOver = (): void => {
        clearTimeout(timer);
        this.#state = "open";
        resolve(true);
      };
      const timer = setTimeout(() => {
        waiting.delete(handOver);
        KeyTurn.#leave(this.#host);
        resolve(false);
      }, this.leftMs);
      waiting.add(handOver);
    });
  }

  /** Called when the transaction, and with it the locks, are gone. */
  committed(): void {
    this.#state = "committed";
  }

  /** Passes the keys on, once the calls inside it have ended. May be called twice. */
  end(): void {
    if (this.#state === "new" || this.#state === "ended") return;
    this.#state = "ended";
    KeyTurn.#leave(this);
  }

  #join(): void {
    this.#users = 1;
    if (this.#host !== undefined) this.#host.#users++;
  }

  /** Counts one user of a turn less. The last one passes the keys on, and leaves the turn's host. */
  static #leave(first: KeyTurn | undefined): void {
    for (let turn = first; turn !== undefined && --turn.#users === 0; turn = turn.#host) {
      for (const name of turn.#names) {
        const seat = name + turn.#suffix;
        const waiting = turn.#seats.get(seat);
        const next = waiting?.values().next().value;
        if (next === undefined) turn.#seats.delete(seat);
        else if (waiting!.delete(next)) next();
      }
    }
  }

  /** The nearest of a turn and its callers that still has the key. */
  static #holderOf(name: string, first: KeyTurn | undefined): KeyTurn | undefined {
    for (let turn = first; turn !== undefined; turn = turn.#caller) {
      // Calls may start each other without end, so those that have ended are forgotten.
      while (turn.#caller !== undefined && turn.#caller.#state === "ended")
        turn.#caller = turn.#caller.#caller;
      if (turn.#state !== "ended" && turn.#names.includes(name)) return turn;
    }
    return undefined;
  }
}

/** Processes of all later releases must agree on it. Two keys with one name would only wait for each other. */
const nameOf = ({ store, name }: LaneContext, { tenant, message }: Item): string =>
  `${store.schema}\n${name.consumer}\n${tenant}\n${message.key}`;
