import type { Placed } from "../store/queue/take.ts";
import { Wake } from "../util/wake.ts";
import { nextStep, topUpsFrom, type Take, type TakeState } from "./next-step.ts";

/** The part of the state that the loop keeps. */
type Past = { -readonly [Name in "tookAt" | "toppedUpAt" | "topUpMs" | "lastTake"]: TakeState[Name] };

/** The part of the state that a worker or a relay reports. */
export type Room = Omit<TakeState, "workAt" | "hasCommitted" | "hasFreed" | keyof Past>;

/** What a take has found. `more`: there is more to look through. */
export interface Found {
  readonly count: number;
  readonly more: boolean;
}

export interface TakeLoopParts {
  /** Reads the pauses, before each decision that may lead to a take. Never rejects. */
  readonly refresh: () => Promise<unknown>;
  readonly room: () => Room;
  /** Never rejects. */
  readonly take: (take: Take) => Promise<Found>;
  /** When to look again without any event, after so many takes in a row have found nothing. */
  readonly lookAgainAt: (tookAt: number, emptyTakes: number) => number;
  /** Called if a take has not found just the rows that this process has committed. Another process may lease their slots. */
  readonly onSurprise?: () => void;
}

export const foundNothing: Found = { count: 0, more: false };

/** After so long with an empty hand, no key is owed a top-up. */
const restMs = 500;
/** So many committed rows are a backlog, which is worth a search. */
const mostCommitted = 16;

/**
 * Asks `nextStep` after every event, and does what it says. An event only changes the state, so it cannot be lost.
 *
 * A search takes until it finds nothing, and again whenever a line ends. At a few messages a second, that costs more than the messages do.
 * So rows that this process has committed are taken without a search. If that take finds just those rows, it is *calm*: the end of its lines
 * starts no search either, until an event suggests that other rows wait. The regular poll finds whatever this misses.
 */
export class TakeLoop {
  readonly #parts: TakeLoopParts;
  readonly #changed = new Wake();
  readonly #past: Past = { tookAt: -Infinity, toppedUpAt: -Infinity, topUpMs: 0, lastTake: "short" };
  #quickestMs = Infinity;
  #lastTopUpMs = 0;
  #expectedAt = Infinity;
  /** When to make up for a top-up that a take has left out. The loop is idle until then, so that polls find work in free slots. */
  #topUpAt = Infinity;
  #emptyTakes = 0;
  #committed: Placed[] = [];
  /** How many events have suggested that other rows wait. */
  #doubts = 0;
  #hasFreed = false;
  #isSearching = false;
  #isStopped = false;

  constructor(parts: TakeLoopParts) {
    this.#parts = parts;
  }

  /** Whether it sleeps, and expects no work. */
  get isIdle(): boolean {
    return this.#changed.isWaiting && !this.searches && this.#committed.length === 0;
  }

  /** Whether a search of all slots is running or due, so that a poll need not look for it. */
  get searches(): boolean {
    return this.#isSearching || this.#expectedAt < Infinity;
  }

  /** How many committed rows it has not asked for yet. */
  get committedRows(): number {
    return this.#committed.length;
  }

  /** This process has committed a row that is due. */
  committed({ key, digest }: Placed): void {
    if (this.#committed.push({ key, digest }) >= mostCommitted) this.#forgetCommitted();
    this.poke();
  }

  /** A line has ended. `isCalm`: its take is still calm, and none of its rows has failed or was left. */
  freed(isCalm: boolean): void {
    if (!isCalm) return this.#search();
    this.#hasFreed = true;
    this.poke();
  }

  /** The queue probably has work for this process. */
  expect(): void {
    this.#doubts++;
    this.#search();
  }

  /** The queue has due rows, but they may be in hand, here or elsewhere. */
  hint(): void {
    this.#doubts++;
    this.#expectedAt = Math.min(this.#expectedAt, this.#backOffUntil);
    this.poke();
  }

  /** The room may have changed. */
  poke(): void {
    this.#changed.wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.poke();
  }

  /** Resolves after `stop`. */
  async run(): Promise<void> {
    const { refresh, room, lookAgainAt } = this.#parts;
    while (!this.#isStopped) {
      const lookAt = this.#emptyTakes > 0 ? lookAgainAt(this.#past.tookAt, this.#emptyTakes) : Infinity;
      const workAt = Math.min(this.#expectedAt, this.#topUpAt, Math.max(lookAt, this.#backOffUntil));
      let now = performance.now();
      if (now >= workAt || this.#committed.length > 0) now = await refresh().then(() => performance.now());
      if (this.#isStopped) return;
      const events = { workAt, hasCommitted: this.#committed.length > 0, hasFreed: this.#hasFreed };
      const state = { ...room(), ...this.#past, ...events };
      const step = nextStep(state, now);
      if (!("take" in step))
        await this.#changed.wait(step.sleepUntil === Infinity ? undefined : Math.ceil(step.sleepUntil - now));
      else if (step.take.slots === "named") await this.#takeCommitted(step.take);
      else await this.#take(step.take, state);
    }
  }

  #search(): void {
    this.#expectedAt = -Infinity;
    this.#emptyTakes = 0;
    this.poke();
  }

  /** Leaves the committed rows to a search. Their keys may be in hand, so no take stays calm. */
  #forgetCommitted(): void {
    this.#committed = [];
    this.expect();
  }

  async #takeCommitted({ plan, slots }: Take): Promise<void> {
    const rows = this.#committed.splice(0);
    const [first] = rows;
    const isOneSlot = rows.every((row) => row === first || (row.key !== undefined && row.key === first!.key));
    const doubts = this.#doubts;
    const take = { plan, slots, only: isOneSlot ? first : undefined, isCalm: () => this.#doubts === doubts };
    this.#hasFreed = false;
    const { count, more } = await this.#parts.take(take);
    if (count === rows.length && count < plan.maxMessages && !more) return;
    this.expect();
    this.#parts.onSurprise?.();
  }

  /** Takes slow down while they find nothing. */
  get #backOffUntil(): number {
    return this.#past.tookAt + Math.min(5 * (this.#emptyTakes - 1), 100);
  }

  async #take(take: Take, { openSince }: Room): Promise<void> {
    const { plan, slots } = take;
    const isWhole = slots !== "own" && plan.maxMessages > 0;
    const past = this.#past;
    const beganAt = performance.now();
    if (beganAt - past.tookAt > restMs && openSince === Infinity) past.toppedUpAt = beganAt;
    // Before the take, because it may not see what an event announces meanwhile.
    if (isWhole && this.#committed.length > 0) this.#forgetCommitted();
    if (isWhole) this.#expectedAt = this.#topUpAt = Infinity;
    this.#hasFreed = false;
    this.#isSearching = isWhole;
    const { count, more } = await this.#parts.take(take);
    this.#isSearching = false;
    past.tookAt = performance.now();
    const ms = past.tookAt - beganAt;
    if (count > 0) this.#quickestMs = Math.min(this.#quickestMs, ms);
    if (slots !== "free") {
      // Two in a row must be slow, and not because they were full.
      past.topUpMs = count < plan.maxMessages ? Math.min(ms, this.#lastTopUpMs) - this.#quickestMs : 0;
      this.#lastTopUpMs = ms;
      past.toppedUpAt = past.tookAt;
    }
    if (slots === "own" && count > 0) past.lastTake = "spare";
    if (!isWhole) return;
    past.lastTake = count >= plan.maxMessages ? "full" : "short";
    this.#emptyTakes++;
    if (count > 0 || more) this.#search();
    else if (slots === "free") this.#topUpAt = topUpsFrom({ ...past, openSince });
  }
}
