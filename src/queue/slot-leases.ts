import { ignore } from "../errors.ts";
import type { StoreCore } from "../store/connection.ts";
import { renew } from "../store/queue/slots.ts";
import type { InHand, Lease } from "../store/queue/stored-message.ts";
import { lineOf, take, type Taken, type TakenMessage, type TakeRequest } from "../store/queue/take.ts";
import { LazyAbort } from "../util/lazy-abort.ts";
import type { SlotChoice } from "./next-step.ts";

/** The rows of one key that this process has in hand, or one row without a key. No take adds to a line until all its rows are done. */
export interface HeldLine extends Lease {
  readonly takenAt: number;
  /** Whether one of its rows has failed or was left. The later ones then stay queued. */
  isStuck: boolean;
  /** Whether something blocked a row. The line then ends a little later, because the next take would be blocked, too. */
  hindered: boolean;
  /** Aborted when the lease is lost. Nothing that is done under it after that is written. */
  readonly lost: { readonly signal: AbortSignal };
}

export interface SlotLeasesParts {
  readonly store: StoreCore;
  readonly queue: string;
  readonly workerId: string;
  readonly leaseMs: number;
  /** The most free slots to take at once. */
  readonly maxSlots: number;
  /** Called if leases could not be renewed. */
  readonly onError: (error: unknown) => void;
}

export interface LeaseRequest extends Omit<
  TakeRequest,
  "workerId" | "leaseMs" | "maxSlots" | "topUp" | "done"
> {
  /** The slots to give back first. Default: those that are finished when the take gets its turn, because it may need one of them. */
  readonly done?: readonly Lease[];
  /** Default `free`. */
  readonly slots?: SlotChoice;
  /** Rows in hand that have not begun, and whose lines this take may continue. */
  readonly continues?: readonly TakenMessage[] | undefined;
  /** Called when a line of this take has ended, and when a slot is finished, so that it can be given back. `isClean`: no row has failed or was left. */
  readonly onFree: (isClean: boolean) => void;
}

interface Line extends HeldLine {
  readonly name: string;
  readonly onFree: LeaseRequest["onFree"];
  size: number;
}

interface Held extends Lease {
  readonly since: number;
  readonly lines: Map<string, Line>;
  /** By position, until what became of the row is committed. */
  readonly rows: Map<string, Line>;
  /** What keeps it from being given back: rows that are not done, hindered lines, and a take that may top it up. */
  open: number;
  /** By this process's monotonic clock, counted from before the request, so that it never ends after the lease. */
  validUntil: number;
  readonly lost: LazyAbort;
}

const hinderedMs = 100;

/** The slots of one queue that this process leases, and its lines in them. It takes rows, renews the leases, and gives slots back. */
export class SlotLeases {
  readonly #parts: SlotLeasesParts;
  // By slot. A lost lease and a later one on the same slot differ in their tokens.
  readonly #held = new Map<number, Held>();
  /** Ends each hindered line at once. */
  readonly #late = new Set<() => void>();
  #takes = 0;
  #taking: Promise<unknown> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #renewing: Promise<void> | undefined;

  constructor(parts: SlotLeasesParts) {
    this.#parts = parts;
  }

  /** Gives back the slots `done`, and resolves with rows that can be processed. One take runs at a time, so that each knows the whole hand. */
  take(request: LeaseRequest): Promise<Taken> {
    const taking = this.#taking.then(() => this.#take(request));
    this.#taking = taking.catch(ignore);
    return taking;
  }

  /** Whether it leases no slot. */
  get isEmpty(): boolean {
    return this.#held.size === 0;
  }

  /** Since when it has leased the oldest slot of which rows are in hand. `Infinity`: there is none. */
  get openSince(): number {
    // A map keeps the order in which the slots were leased.
    for (const { open, since } of this.#held.values()) if (open > 0) return since;
    return Infinity;
  }

  /** The names of all lines. */
  lines(): readonly string[] {
    return [...this.#held.values()].flatMap(({ lines }) => [...lines.keys()]);
  }

  /** Whether a row is in hand, or what became of it is not committed yet. */
  has(position: string): boolean {
    return [...this.#held.values()].some(({ rows }) => rows.has(position));
  }

  /** The line of a row; `undefined` if the lease is lost. */
  of(taken: TakenMessage): HeldLine | undefined {
    const held = this.#find(taken.lease);
    if (held === undefined || performance.now() >= held.validUntil) return undefined;
    return held.rows.get(taken.position) ?? held.lines.get(lineOf(taken));
  }

  /** Makes the line of a row stuck, even if the lease looks over: a renewal that is on its way can make it valid again. */
  holdKey({ lease, position }: InHand): void {
    const line = this.#find(lease)?.rows.get(position);
    if (line !== undefined) line.isStuck = true;
  }

  /** Call it once for each row, whatever became of it. If that is still to be written, say so, and call `written` afterwards. Returns false if its lease is lost. */
  done(row: InHand, { isWritten } = { isWritten: true }): boolean {
    const held = this.#find(row.lease);
    if (held !== undefined) held.open--;
    if (isWritten) this.written(row);
    return held !== undefined;
  }

  /** What became of a row is committed. Before that, a top-up would hand the row out again. */
  written({ lease, position }: InHand): void {
    const held = this.#find(lease);
    const line = held?.rows.get(position);
    if (held === undefined || line === undefined) return;
    held.rows.delete(position);
    if (--line.size > 0) return;
    const end = (): void => {
      held.lines.delete(line.name);
      line.onFree(!line.isStuck && !line.hindered);
    };
    if (!line.hindered) return end();
    held.open++;
    const endLate = (): void => {
      clearTimeout(timer);
      this.#late.delete(endLate);
      held.open--;
      end();
    };
    const timer = setTimeout(endLate, hinderedMs * (1 + Math.random()));
    this.#late.add(endLate);
  }

  /** Slots of which every row is done. Give them back with the next statement, and then call `givenBack`. */
  finished(): readonly Lease[] {
    return [...this.#held.values()].filter(({ open }) => open === 0);
  }

  givenBack(leases: readonly Lease[]): void {
    for (const lease of leases) if (this.#find(lease) !== undefined) this.#held.delete(lease.slot);
  }

  /** Slots of which every row is done can be given back at once. It stops renewing, unless another route still has rows in hand. */
  stop(): void {
    for (const endLate of this.#late) endLate();
    if (this.openSince < Infinity) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #take({ slots = "free", continues = [], onFree, ...request }: LeaseRequest): Promise<Taken> {
    const { store, queue, workerId, leaseMs, maxSlots } = this.#parts;
    const { done = this.finished() } = request;
    // The take of another route may have given the slots back meanwhile.
    if (request.maxMessages === 0 && done.length === 0 && slots === "free")
      return { messages: [], more: false };
    const askedAt = performance.now();
    // A finished slot may be on its way back. The others must not go back before this take has ended, or its rows would have no lease.
    const own =
      slots === "free" || slots === "named"
        ? []
        : [...this.#held.values()].filter((one) => one.open > 0 && askedAt < one.validUntil);
    for (const held of own) held.open++;
    const continued = new Set(continues.map(lineOf));
    const ofSlots = own.map(({ slot, token, rows, lines }) => ({
      lease: { slot, token },
      positions: [...rows.keys()],
      busy: [...lines.keys()].filter((name) => !continued.has(name)),
    }));
    try {
      const { messages, more } = await take(store, queue, {
        ...request,
        done,
        workerId,
        leaseMs,
        maxSlots: slots === "own" ? 0 : maxSlots,
        topUp: { slots: ofSlots, number: ++this.#takes, isInTurn: slots !== "free-first" },
      });
      this.givenBack(done);
      // Calls may still run under a lease that was given up meanwhile, and nothing says any more which keys they have.
      const lost = own.filter((held) => this.#find(held) !== held);
      const valid = messages.filter(
        ({ lease }) => !lost.some((one) => one.slot === lease.slot && one.token === lease.token),
      );
      for (const message of valid) this.#add(message, { validUntil: askedAt + leaseMs, onFree });
      return { messages: valid, more };
    } finally {
      if (own.filter((held) => --held.open === 0).length > 0) onFree(false);
    }
  }

  #find({ slot, token }: Lease): Held | undefined {
    const held = this.#held.get(slot);
    return held?.token === token ? held : undefined;
  }

  #add(taken: TakenMessage, { validUntil, onFree }: Pick<Held, "validUntil"> & Pick<Line, "onFree">): void {
    const held = this.#find(taken.lease) ?? this.#hold(taken.lease, validUntil);
    const { slot, token, lost } = held;
    const name = lineOf(taken);
    let line = held.lines.get(name);
    if (line === undefined) {
      line = {
        slot,
        token,
        lost,
        name,
        onFree,
        size: 0,
        takenAt: performance.now(),
        isStuck: false,
        hindered: false,
      };
      held.lines.set(name, line);
    }
    line.size++;
    held.open++;
    held.rows.set(taken.position, line);
  }

  #hold({ slot, token }: Lease, validUntil: number): Held {
    const before = this.#held.get(slot);
    if (before !== undefined) this.#lose(before);
    const held = {
      slot,
      token,
      since: performance.now(),
      lines: new Map(),
      rows: new Map(),
      lost: new LazyAbort(),
      open: 0,
      validUntil,
    };
    this.#held.set(slot, held);
    this.#timer ??= setInterval(() => this.#check(), this.#parts.leaseMs / 4).unref();
    return held;
  }

  #lose(held: Held): void {
    this.#held.delete(held.slot);
    held.lost.abort();
  }

  /** A renewal may hang, so the leases that ran out are looked for beside it. */
  #check(): void {
    const now = performance.now();
    for (const held of this.#held.values()) if (now >= held.validUntil) this.#lose(held);
    this.#renewing ??= this.#renew().finally(() => (this.#renewing = undefined));
  }

  async #renew(): Promise<void> {
    const { store, queue, leaseMs, onError } = this.#parts;
    const asked = [...this.#held.values()];
    if (asked.length === 0) return;
    const askedAt = performance.now();
    try {
      const renewed = await renew(store, queue, asked, leaseMs);
      const tokens = new Map(renewed.map(({ slot, token }) => [slot, token]));
      for (const held of asked) {
        if (tokens.get(held.slot) === held.token) held.validUntil = askedAt + leaseMs;
        else if (this.#find(held) === held) this.#lose(held);
      }
    } catch (error) {
      onError(error);
    }
  }
}
