import { InboxError } from "../../errors.ts";
import type { Log } from "../../observe/log.ts";
import { within } from "../../util/within.ts";
import { callingTurn, inTurn, restScope } from "../../orm/handler-scope.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** The keys that are taken, each with the turns that wait for it, in order. */
type Seats = Map<string, Map<KeyTurn, () => void> | undefined>;

/** The seats of each pool, and those of each turn for the calls that run inside it. */
const seatsOf = new WeakMap<object, Seats>();

/** The turns whose calls of the inbox must be recognized. */
const followed = new Set<KeyTurn>();

/** How long a message waits for a key while it keeps others waiting: in a worker's lane, or for a handler with another key. */
const shortWaitMs = 1_000;

const callbackCycle =
  "Callbacks of afterCommit are waiting for each other's key. One of them gives its key up, so the next handler of that key may run " +
  "before it has ended. Call the inbox last in a callback, or use the outbox.";

/**
 * The right of one transaction to run handlers of its keys. Within a process, a turn waits in memory for the one before it, which ends
 * after its `afterCommit` callbacks. Across processes, the transaction takes `locks`.
 *
 * A handler that awaits a call with its own key would wait for itself. So such a call runs inside the handler's turn.
 */
export class KeyTurn {
  /** Stops waiting for its handlers. */
  interrupt: ((error: Error) => void) | undefined;
  readonly #names: readonly string[];
  readonly #batch: Batch;
  readonly #seats: Seats;
  readonly #deadline: number;
  /** The turns that led to this one by calling the inbox, the nearest first. */
  #callers: readonly KeyTurn[];
  /** The calling handlers that hold other keys. The holder of this one may be waiting for their keys or rows. */
  #suspects: readonly KeyTurn[];
  /** The caller whose lock covers this transaction. */
  #lender: KeyTurn | undefined;
  /** `open`: its handlers run. `closing`: it commits, or its callbacks run. */
  #state: "new" | "open" | "closing" | "ended" = "new";
  #mustGiveWay = false;
  #onEnd: (() => void)[] | undefined;

  private constructor({ store, settings, failures }: LaneContext, names: readonly string[], batch: Batch) {
    const name = names[0]!;
    this.#names = names;
    this.#batch = batch;
    this.#callers = KeyTurn.#chainOf(batch[0]!.caller);
    const holder = this.#callers.find((turn) => turn.#names.includes(name));
    // Inside a shared transaction, the call would miss what other messages have done to its key. That transaction gives way at once.
    const isShared = holder !== undefined && holder.#state === "open" && holder.#batch.length > 1;
    const host = isShared ? undefined : holder;
    this.#suspects = host === undefined ? this.#callers.filter((turn) => turn.#state === "open") : [];
    const owner = host ?? store.driver.pool ?? store.driver;
    let seats = seatsOf.get(owner);
    if (seats === undefined) seatsOf.set(owner, (seats = new Map() as Seats));
    this.#seats = seats;
    // A cycle of keys has a call whose key sorts before that of its caller. That one gives way first.
    const isFirst = this.#suspects.some((turn) => turn.#names.some((held) => held > name));
    let waitMs = this.#suspects.length > 0 ? 2 * shortWaitMs : settings.handlerTimeoutMs;
    if (isFirst || failures.keepsMessages) waitMs = shortWaitMs;
    this.#deadline = performance.now() + (isShared ? 0 : waitMs);
  }

  /** `undefined` if no message has a key. */
  static of(context: LaneContext, batch: Batch): KeyTurn | undefined {
    const names: string[] = [];
    for (const item of batch) if (item.message.key !== undefined) names.push(nameOf(context, item));
    if (names.length === 0) return undefined;
    return new KeyTurn(context, names.length === 1 ? names : [...new Set(names)], batch);
  }

  /** The turn of the handler or callback that is calling the inbox now. */
  static get calling(): KeyTurn | undefined {
    return callingTurn() as KeyTurn | undefined;
  }

  /** Runs handlers or callbacks on behalf of a turn. */
  static during<T>(given: KeyTurn | undefined, work: () => T): T {
    const turn = given !== undefined && given.#state === "ended" ? KeyTurn.#chainOf(given)[0] : given;
    if (turn !== undefined) followed.add(turn);
    return inTurn(turn, work);
  }

  /** Whether the message comes from a handler or callback that has its key. */
  static isInside(context: LaneContext, item: Item): boolean {
    if (item.caller === undefined || item.message.key === undefined) return false;
    const name = nameOf(context, item);
    return KeyTurn.#chainOf(item.caller).some((turn) => turn.#names.includes(name));
  }

  /** The first of this turn and its callers to have a message with one of these keys. */
  holderOf(keys: readonly unknown[]): KeyTurn | undefined {
    return KeyTurn.#chainOf(this).findLast((turn) =>
      turn.#batch.some(({ message: { key } }) => key !== undefined && keys.includes(key)),
    );
  }

  /** The names of the locks that the transaction needs. */
  get locks(): readonly string[] {
    return this.#lender === undefined ? this.#names : [];
  }

  /** How much longer it may wait, in whole milliseconds. */
  get leftMs(): number {
    return Math.max(1, Math.ceil(this.#deadline - performance.now()));
  }

  /** Takes all keys, or none if one is taken. */
  take(): boolean {
    for (const name of this.#names) if (this.#seats.has(name)) return false;
    for (const name of this.#names) this.#seats.set(name, undefined);
    this.#open();
    return true;
  }

  /** Waits for the key of a single message, after `take` has failed. Resolves with false if the time is over. */
  async wait(log: Log): Promise<boolean> {
    const waiting = this.#seats.get(this.#names[0]!) ?? new Map<KeyTurn, () => void>();
    this.#seats.set(this.#names[0]!, waiting);
    const handedOver = new Promise<void>((resolve) => waiting.set(this, resolve));
    if (this.#callbacks.length > 0 && !(await within(handedOver, Math.min(shortWaitMs, this.leftMs))))
      for (const caller of this.#callbacks) {
        if (!waiting.has(this) || !caller.#holdsUp(this.#names[0]!, new Set())) continue;
        log.warnOnce(callbackCycle);
        caller.end();
      }
    await within(handedOver, this.leftMs);
    return !waiting.delete(this);
  }

  /** The callers that are running their callbacks. None if a handler is among the callers, because that one can give way. */
  get #callbacks(): readonly KeyTurn[] {
    if (this.#callers.some((turn) => turn.#state === "open")) return [];
    return this.#callers.filter((turn) => turn.#state === "closing");
  }

  /** Whether a callback that has this key waits for this turn, through calls of the inbox. */
  #holdsUp(name: string, seen: Set<KeyTurn>): boolean {
    if (seen.has(this)) return false;
    seen.add(this);
    return this.#names
      .flatMap((held) => [...(this.#seats.get(held)?.keys() ?? [])])
      .flatMap((call) => call.#callbacks)
      .some((turn) => turn.#names.includes(name) || turn.#holdsUp(name, seen));
  }

  /**
   * Called when the wait was in vain: the calling handlers must give way and run again. Returns true if the message should wait again,
   * because the one that made the call is committed or over, and so will not repeat it.
   */
  freeCallers(): boolean {
    for (const turn of this.#suspects) {
      if (turn.#state !== "open") continue;
      turn.#mustGiveWay = true;
      turn.interrupt?.(turn.conflict!);
    }
    return this.#suspects.length > 0 && this.#batch[0]!.caller!.#state !== "open";
  }

  /** Why the transaction must begin again, whatever its handlers did. */
  get conflict(): InboxError | undefined {
    if (this.#mustGiveWay)
      return new InboxError("busy", "The handler called the inbox with a key that another handler holds.");
    if (this.#lender !== undefined && this.#lender.#state !== "open")
      return new InboxError("busy", "The handler that passed on this message has ended without awaiting it.");
    return undefined;
  }

  /** Called before the commit. Throws the `conflict`. */
  close(): void {
    const { conflict } = this;
    if (conflict !== undefined) throw conflict;
    this.#lender = undefined;
    this.#state = "closing";
  }

  /** Calls `listener` after the keys are passed on. */
  onEnd(listener: () => void): void {
    (this.#onEnd ??= []).push(listener);
  }

  /** Passes the keys on. May be called twice. */
  end(): void {
    if (this.#state === "new" || this.#state === "ended") return;
    this.#state = "ended";
    // Calls may start each other without end, so those that have ended are forgotten.
    this.#callers = this.#callers.filter((turn) => turn.#state !== "ended");
    this.#suspects = [];
    this.#lender = undefined;
    for (const name of this.#names) {
      const waiting = this.#seats.get(name);
      const next = waiting?.entries().next().value;
      if (next === undefined) this.#seats.delete(name);
      else {
        const [turn, handOver] = next;
        waiting!.delete(turn);
        turn.#open();
        handOver();
      }
    }
    if (followed.delete(this) && followed.size === 0) restScope();
    this.#onEnd?.forEach((listener) => listener());
  }

  #open(): void {
    this.#lender = this.#callers.find(
      (turn) => turn.#state === "open" && turn.#batch.length === 1 && turn.#names.includes(this.#names[0]!),
    );
    this.#state = "open";
  }

  /** A turn and its callers, without those that have ended. */
  static #chainOf(first: KeyTurn | undefined): readonly KeyTurn[] {
    return first === undefined ? [] : [first, ...first.#callers].filter((turn) => turn.#state !== "ended");
  }
}

/** Processes of all later releases must agree on it. Two keys with one name would only wait for each other. */
const nameOf = ({ store, name }: LaneContext, { tenant, message }: Item): string =>
  `${store.schema}\n${name.consumer}\n${tenant}\n${message.key}`;
