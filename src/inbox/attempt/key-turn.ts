import { InboxError } from "../../errors.ts";
import type { Log } from "../../observe/log.ts";
import { within } from "../../util/within.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** The keys that are taken, each with the turns that wait for it, in order. */
type Seats = Map<string, Map<KeyTurn, () => void> | undefined>;

/** The seats of each pool. */
const seatsOf = new WeakMap<object, Seats>();

const hasNoKey = ({ message }: Item): boolean => message.key === undefined;

const none: readonly never[] = [];

/** How long a message waits for a key while it keeps others waiting: in a worker's lane, or for a handler with another key. */
export const shortWaitMs = 1_000;

const callbackCycle =
  "Callbacks of afterCommit are waiting for each other's key. One of them gives its key up, so the next handler of that key may run " +
  "before it has ended. Call the inbox last in a callback, or use the outbox.";

/**
 * The right of one transaction to run handlers of its keys. Within a process, a turn waits in memory for the one before it, which ends
 * after its `afterCommit` callbacks. Across processes, the transaction takes `locks`.
 *
 * A turn that waits for a call of the inbox can be in that call's way. If it has the call's key, it lends it: see `whenKeyIsDue`. Otherwise a
 * handler gives way and runs again. A callback cannot run again, so it gives its key up, but only in a deadlock.
 */
export class KeyTurn {
  /** Stops waiting for its handlers. */
  interrupt: ((error: Error) => void) | undefined;
  /** Stops waiting for the callback that is running. Resolves after the remaining ones. */
  skipCallback: (() => Promise<void>) | undefined;
  /** Called when its code calls the inbox. */
  onCall: (() => void) | undefined;
  #names: readonly string[];
  #locks: readonly string[] = none;
  #batch: Batch;
  readonly #seats: Seats;
  #deadline = 0;
  /** The turns that led to this one by calling the inbox, the nearest first. */
  #callers: readonly KeyTurn[] = none;
  /** The calling handlers that hold other keys. The holder of this one may be waiting for their keys or rows. */
  #suspects: readonly KeyTurn[] = none;
  /** The caller whose key it has borrowed. That key is not passed on before its borrowers have ended. */
  #host: KeyTurn | undefined;
  /** The seats of the calls that borrow its key. */
  #lent: Seats | undefined;
  /** The caller whose lock covers this transaction. */
  #lender: KeyTurn | undefined;
  /** The commits of other transactions that its lock covers. */
  #covered: Promise<void>[] | undefined;
  #uncover: (() => void) | undefined;
  /** `open`: its handlers run. `closing`: it commits, or its callbacks run. */
  #state: "new" | "open" | "closing" | "ended" = "new";
  /** The messages that may borrow its key. */
  #borrowers: Set<Item> | undefined;
  #mustGiveWay = false;
  #onEnd: (() => void)[] | undefined;

  private constructor(names: readonly string[], batch: Batch, seats: Seats) {
    this.#names = names;
    this.#batch = batch;
    this.#seats = seats;
  }

  /** `undefined` if no message has a key, and no handler or callback has passed them on. */
  static of(context: LaneContext, batch: Batch): KeyTurn | undefined {
    const { store, settings, keeper } = context;
    const keyed = batch.some(hasNoKey) ? batch.filter((item) => !hasNoKey(item)) : batch;
    const names = keyed.map((item) => lockNameOf(context, item));
    const callers = batch[0]!.caller?.turn.chain ?? none;
    if (names.length === 0 && callers.length === 0) return undefined;
    const holder = batch.length === 1 ? KeyTurn.holderOf(context, batch[0]!) : undefined;
    const borrows = holder !== undefined && holder.#borrowers?.has(batch[0]!) === true;
    // Inside a shared transaction, the call would miss what other messages have done to its key. That transaction gives way at once.
    const isShared = borrows && holder.#state === "open" && holder.#batch.length > 1;
    const lends = borrows && !isShared;
    const pool = store.driver.pool ?? store.driver;
    let seats = lends ? (holder.#lent ??= new Map() as Seats) : seatsOf.get(pool);
    if (seats === undefined) seatsOf.set(pool, (seats = new Map() as Seats));
    const turn = new KeyTurn(names.length === 1 ? names : [...new Set(names)], batch, seats);
    turn.#locks = context.keyOwners.locksOf(store.schema, turn.#names);
    let waitMs = keeper !== undefined ? shortWaitMs : settings.handlerTimeoutMs;
    if (callers.length > 0) {
      turn.#callers = callers;
      if (lends) turn.#host = holder;
      if (lends) turn.#lender = callers.find((one) => one.#state === "open" && one.#names[0] === names[0]);
      else turn.#suspects = callers.filter((one) => one.#state === "open");
      // A cycle of keys has a call whose key sorts before that of its caller. That one gives way first.
      const isFirst = turn.#suspects.some((one) => one.#names.some((held) => held > names[0]!));
      if (turn.#suspects.length > 0) waitMs = isFirst ? shortWaitMs : 2 * shortWaitMs;
    }
    turn.#deadline = performance.now() + (isShared ? 0 : waitMs);
    return turn;
  }

  /** The nearest handler or callback that has led to this message and has its key. */
  static holderOf(context: LaneContext, item: Item): KeyTurn | undefined {
    if (item.caller === undefined || item.message.key === undefined) return undefined;
    const name = lockNameOf(context, item);
    return item.caller.turn.chain.find((turn) => turn.#names.includes(name));
  }

  /** This turn and its callers, without those that have ended. */
  get chain(): readonly KeyTurn[] {
    return [this, ...this.#callers].filter((turn) => turn.#state !== "ended");
  }

  /** The messages of its transaction, until it ends. */
  get batch(): Batch {
    return this.#batch;
  }

  /** Whether it relies on the lock of a handler that has lent it the key. */
  get isCovered(): boolean {
    return this.#lender !== undefined;
  }

  /** The names of the locks that the transaction needs. */
  get locks(): readonly string[] {
    return this.#lender === undefined ? this.#locks : none;
  }

  /** How much longer it may wait, in whole milliseconds. */
  get leftMs(): number {
    return Math.max(0, Math.ceil(this.#deadline - performance.now()));
  }

  /** Whether it has its keys within this process. */
  get isSeated(): boolean {
    return this.#state === "open";
  }

  /** Whether a handler or callback waits for its key with a call. */
  get holdsUpCall(): boolean {
    const waiting = this.isSeated ? this.#seats.get(this.#names[0]!) : undefined;
    return [...(waiting?.keys() ?? [])].some((turn) => turn.#callers.length > 0);
  }

  /** Its keys that other turns have, after `take` has failed. */
  get taken(): ReadonlySet<string> {
    return new Set(this.#names.filter((name) => this.#seats.has(name)));
  }

  /** Whether its messages have keys, and not all the same one. */
  get hasSeveral(): boolean {
    return this.#names.length === 1 ? this.#batch.some(hasNoKey) : this.#names.length > 1;
  }

  /** Takes all keys, or none if one is taken. */
  take(): boolean {
    for (const name of this.#names) if (this.#seats.has(name)) return false;
    for (const name of this.#names) this.#seats.set(name, undefined);
    this.#state = "open";
    return true;
  }

  /** Takes its only key, or waits for it. Resolves with false if the time is over. `goesFirst`: ahead of those that wait already. */
  async wait(log: Log, goesFirst: boolean): Promise<boolean> {
    if (this.take()) return true;
    const name = this.#names[0]!;
    const waiting = this.#seats.get(name) ?? new Map<KeyTurn, () => void>();
    this.#seats.set(name, waiting);
    const behind = goesFirst ? [...waiting] : none;
    if (goesFirst) waiting.clear();
    const handedOver = new Promise<void>((resolve) => waiting.set(this, resolve));
    for (const [turn, handOver] of behind) waiting.set(turn, handOver);
    if (this.#callbacks.length > 0 && !(await within(handedOver, Math.min(shortWaitMs, this.leftMs)))) {
      const inTheWay = this.#callbacks.findLast((caller) => caller.#holdsUp(name, new Set()));
      if (inTheWay !== undefined) {
        log.warnOnce(callbackCycle);
        const turns = this.#callbacks.filter((one) =>
          one.#names.some((held) => inTheWay.#names.includes(held)),
        );
        // So that the other calls of the cycle do not find it too.
        for (const turn of turns) turn.#mustGiveWay = true;
        void Promise.all(turns.map((turn) => turn.lend(none))).then(() =>
          turns.forEach((turn) => turn.end()),
        );
      }
    }
    await within(handedOver, this.leftMs);
    return !waiting.delete(this);
  }

  /** The callers that are running their callbacks. None if a handler is among the callers, because that one can give way. */
  get #callbacks(): readonly KeyTurn[] {
    if (this.#callers.some((turn) => turn.#state === "open")) return none;
    return this.#callers.filter((turn) => turn.#state !== "ended" && !turn.#mustGiveWay);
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

  /** Resolves when these messages may borrow its key. The remaining callbacks run first, because the next handler relies on them. */
  async lend(items: Batch): Promise<void> {
    await this.skipCallback?.();
    for (const item of items) (this.#borrowers ??= new Set()).add(item);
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
    return this.#suspects.length > 0 && this.#batch[0]!.caller!.turn.#state !== "open";
  }

  /** Why the transaction must begin again, whatever its handlers did. */
  get conflict(): InboxError | undefined {
    if (this.#mustGiveWay)
      return new InboxError("busy", "The handler called the inbox with a key that another handler holds.");
    if (this.#lender !== undefined && this.#lender.#state !== "open")
      return new InboxError("busy", "The handler that passed on this message has ended without awaiting it.");
    return this.#lender?.conflict;
  }

  /** Called before the commit. Throws the `conflict`, and otherwise does the same as `abort`. */
  close(): Promise<unknown> | undefined {
    const { conflict } = this;
    if (conflict !== undefined) throw conflict;
    if (this.#lender !== undefined) {
      const committed = new Promise<void>((resolve) => (this.#uncover = resolve));
      for (let one: KeyTurn | undefined = this.#lender; one !== undefined; one = one.#lender)
        (one.#covered ??= []).push(committed);
    }
    return this.abort();
  }

  /** Called before the rollback. Returns a promise if borrowers have begun to commit: its lock must last until they have. */
  abort(): Promise<unknown> | undefined {
    this.#lender = this.#borrowers = undefined;
    if (this.#state === "open") this.#state = "closing";
    return this.#covered && Promise.all(this.#covered.splice(0));
  }

  /** Called after the commit. */
  committed(): void {
    this.#uncover?.();
  }

  /** Ends after the commit, but leaves the keys of these messages to one turn each, for their callbacks. No two may have one key. */
  divide(context: LaneContext, items: Batch): readonly KeyTurn[] {
    const parts = items.map((item) => {
      const part = new KeyTurn(
        item.message.key === undefined ? none : [lockNameOf(context, item)],
        this.#batch,
        this.#seats,
      );
      part.#callers = this.#callers;
      part.#state = "closing";
      return part;
    });
    const kept = new Set(parts.map((part) => part.#names[0]));
    this.#names = this.#names.filter((name) => !kept.has(name));
    this.end();
    return parts;
  }

  /** Calls `listener` after its end. */
  onEnd(listener: () => void): void {
    (this.#onEnd ??= []).push(listener);
  }

  /** Passes the keys on. May be called twice. */
  end(): void {
    if (this.#state === "new" || this.#state === "ended") return;
    this.#state = "ended";
    // Calls may start each other without end, so those that have ended are forgotten.
    if (this.#callers.length > 0) this.#callers = this.chain;
    this.#batch = this.#suspects = none;
    this.interrupt = this.#lender = this.#borrowers = undefined;
    this.#uncover?.();
    this.#passOn();
    this.#onEnd?.forEach((listener) => listener());
  }

  /** Gives the keys to the turns that wait, once this one and its borrowers have ended. */
  #passOn(): void {
    if (this.#state !== "ended" || (this.#lent !== undefined && this.#lent.size > 0)) return;
    for (const name of this.#names) {
      const waiting = this.#seats.get(name);
      const next = waiting?.entries().next().value;
      if (next === undefined) this.#seats.delete(name);
      else {
        const [turn, handOver] = next;
        waiting!.delete(turn);
        turn.#state = "open";
        handOver();
      }
    }
    const host = this.#host;
    this.#host = undefined;
    if (host !== undefined) host.#passOn();
  }
}

/** Names the lock of a key. Processes of all later releases must agree on it. Two keys with one name would only wait for each other. */
export const lockNameOf = ({ store, keyOwners }: LaneContext, { tenant, message }: Item): string =>
  `${store.schema}\n${keyOwners.main}\n${tenant}\n${message.key}`;

/** Names that lock, and those that the key has under the consumer's other names. */
export const allLocksOf = (context: LaneContext, item: Item): readonly string[] =>
  context.keyOwners.locksOf(context.store.schema, [lockNameOf(context, item)]);
