import type { TakeRequest } from "../store/queue/take.ts";

/** What a worker or a relay has in hand, and how fast it is. */
export interface Hand {
  /** How many items to take when the hand runs low. */
  readonly most: number;
  /** Whether it has run low. */
  readonly isLow: boolean;
  /** How many lanes or calls have nothing to do, because the items in hand have too few keys. */
  readonly idle: number;
  /** The time that one item takes, in milliseconds. 0: not known yet. */
  readonly itemMs: number;
}

/** How much one take asks for, and of which slots. */
export type TakePlan = Required<Pick<TakeRequest, "maxMessages" | "maxOfSlot" | "oldestFirst">>;

/** A slot gives two seconds of work at a time, or the time of ten takes. The gap between two of its leases then costs a single key little. */
const turn = { leastMs: 2_000, takes: 10 };
const slowestTakeMs = 2_000;
/** A hand must be able to fill from this many slots. */
const mostSlots = 16;

/**
 * Decides when to take from a queue, and how much. The items of a slot may all have one key, and then need only one lane. So a slot gives
 * a limited number, and more slots are taken while a lane is idle.
 */
export class TakePlanner {
  #oldestFirst = false;
  #takeMs = 0;

  /** How long recent takes have needed, in milliseconds. */
  get takeMs(): number {
    return this.#takeMs;
  }

  /** The part of the lanes that runs out of work during a take, if each key in hand has work for `keyMs`. 0: not known yet. */
  gap(keyMs: number): number {
    const isSlow = keyMs > this.#takeMs;
    return this.#takeMs / (isSlow ? Math.min(keyMs, this.#turnMs) : this.#turnMs);
  }

  get #turnMs(): number {
    return Math.max(turn.leastMs, turn.takes * this.#takeMs);
  }

  /** `undefined`: nothing should be taken now. */
  plan({ most, isLow, idle, itemMs }: Hand): TakePlan | undefined {
    if (!isLow && idle <= 0) return undefined;
    const least = Math.max(2, Math.ceil(most / mostSlots));
    const inTurn = Math.max(least, Math.floor(this.#turnMs / itemMs));
    const oldestFirst = this.#oldestFirst;
    if (isLow) return { maxMessages: most, maxOfSlot: Math.min(most, inTurn), oldestFirst };
    // One take serves all idle lanes. With a take for each, the last lane would wait for all of them.
    if (inTurn < 2 * most) return { maxMessages: idle * inTurn, maxOfSlot: inTurn, oldestFirst };
    // Work that seems quick may be about to hang. A whole hand for each lane would then stay here, where nobody can cancel or take it.
    const maxOfSlot = itemMs === 0 ? least : Math.max(least, Math.ceil(most / 4));
    return { maxMessages: Math.min(most, idle * maxOfSlot), maxOfSlot, oldestFirst };
  }

  /**
   * Call it after each take. In a backlog, every other take begins with the oldest items. With equal turns alone, a busy key would fall
   * behind the others, and be left for one lane at the end.
   */
  took(
    { maxOfSlot, oldestFirst }: TakePlan,
    { count, ms }: { readonly count: number; readonly ms: number },
  ): void {
    // One take that waited out an outage says little about the next.
    if (count > 0) this.#takeMs += (Math.min(ms, slowestTakeMs) - this.#takeMs) / 4;
    this.#oldestFirst = !oldestFirst && count >= maxOfSlot;
  }
}
