import type { Placed } from "../store/queue/take.ts";
import type { TakePlan } from "./take-planner.ts";

/** What a worker or a relay knows. Times are by `performance.now()`. */
export interface TakeState {
  /** What fits into the hand. `undefined`: there is no room. */
  readonly plan: TakePlan | undefined;
  /** Whether every line in hand has a lane or a call, although none is free. */
  readonly hasNoneWaiting: boolean;
  /** For how long a pause or a limit forbids any take, in milliseconds. */
  readonly closedMs: number;
  /** Since when it has leased the oldest slot of which rows are in hand. `Infinity`: there is none. */
  readonly openSince: number;
  /** Whether it leases a slot that only a take gives back. */
  readonly hasFinishedSlots: boolean;
  /** From when the queue may have work for it. `Infinity`: not before the next event. */
  readonly workAt: number;
  /** Whether this process has committed rows for it since the last take. */
  readonly hasCommitted: boolean;
  /** Whether a line has ended since the last take, and nothing is likely to wait behind it. */
  readonly hasFreed: boolean;
  /** When the last take ended, and the last one that could top up its slots or came after a rest. */
  readonly tookAt: number;
  readonly toppedUpAt: number;
  /** How much longer than a quick take the last top-ups have needed, in milliseconds. */
  readonly topUpMs: number;
  /** `full`: the last take got all that it asked for. `spare`: it got rows beyond the room. */
  readonly lastTake: "short" | "full" | "spare";
}

/** Which slots a take searches: the free ones, then also its own, both in turns, only its own, or the free ones that commits have named. */
export type SlotChoice = "named" | "free" | "free-first" | "in-turn" | "own";

/** A take. With `maxMessages: 0`, it only gives slots back. */
export interface Take {
  readonly plan: TakePlan;
  readonly slots: SlotChoice;
  /** With `named`: set if all committed rows are in the slot of this one. */
  readonly only?: Placed | undefined;
  /** With `named`: whether nothing suggests that other rows wait behind its lines. */
  readonly isCalm?: () => boolean;
}

/** An event ends any sleep early. */
export type NextStep = { readonly take: Take } | { readonly sleepUntil: number };

/** While free slots fill the hand, or leases are short, leased slots get their turn this often. A take of only free slots costs less. */
const topUpEveryMs = 500;
const quickLeaseMs = 50;
const slowTopUpMs = 10;
/** A finished slot usually goes back with the next take. Other replicas wait no longer than this for it. */
const giveBackMs = 250;
/** Without room, it still wakes up this often, to learn of a pause. */
const recheckMs = 1_000;

const sparePlan: TakePlan = { maxMessages: 2, maxOfSlot: 2, oldestFirst: false };
const nothing: TakePlan = { maxMessages: 0, maxOfSlot: 0, oldestFirst: false };

/**
 * From when a take that follows a short one also tops up. Quick work ends its lease by itself, and a top-up would only delay that.
 * A top-up may also have to read a key's backlog again, for example while an old transaction is open. It then rests, so that it uses
 * only a part of the database's time.
 */
export function topUpsFrom(state: Pick<TakeState, "openSince" | "toppedUpAt" | "topUpMs">): number {
  const { openSince, toppedUpAt, topUpMs } = state;
  const restMs = topUpMs < slowTopUpMs ? 0 : Math.min(topUpEveryMs, 10 * topUpMs);
  return Math.max(openSince + quickLeaseMs, toppedUpAt + restMs);
}

/** Decides whether to take from the queue or to sleep. */
export function nextStep(state: TakeState, now: number): NextStep {
  const { plan, closedMs, openSince, workAt, lastTake } = state;
  const giveBack: NextStep = { take: { plan: nothing, slots: "free" } };
  if (now < workAt && !state.hasCommitted)
    return state.hasFreed && state.hasFinishedSlots ? giveBack : { sleepUntil: workAt };
  if (closedMs > 0) return { sleepUntil: now + closedMs };
  const topUpAt = openSince < Infinity ? state.toppedUpAt + topUpEveryMs : Infinity;
  if (plan !== undefined) {
    if (now < workAt) return { take: { plan, slots: "named" } };
    if (lastTake !== "full" && now >= topUpsFrom(state)) return { take: { plan, slots: "free-first" } };
    return { take: { plan, slots: now >= topUpAt ? "in-turn" : "free" } };
  }
  // The only lane may work through the backlog of one key, and lease its slot again and again. No other replica could help the other keys
  // of that slot, so a few of them line up. Not twice in a row, because then the free slots would never get a turn.
  const spareAt = state.hasNoneWaiting && lastTake !== "spare" ? topUpAt : Infinity;
  if (now >= spareAt) return { take: { plan: sparePlan, slots: "own" } };
  const giveBackAt = state.hasFinishedSlots ? state.tookAt + giveBackMs : Infinity;
  if (now >= giveBackAt) return giveBack;
  return { sleepUntil: Math.min(spareAt, giveBackAt, now + recheckMs) };
}
