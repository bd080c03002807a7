import type { TakenMessage } from "../store/queue/take.ts";
import { orderOf } from "./effect.ts";
import type { EffectsInHand } from "./effects-in-hand.ts";
import { isFresh, type Pause } from "./pause.ts";
import { postponed } from "./verdict.ts";

/** Among so many effects a paused destination looks for its probe. */
export const probeCandidates = 256;

/**
 * Keeps one effect to try a paused destination with, the one that has failed least often, and those that only have to expire.
 * The others go back. Those that must still wait are put off, so that the next look finds what is behind them.
 */
export function keepProbe(
  effects: readonly TakenMessage[],
  pause: Pause,
  hand: EffectsInHand,
): readonly TakenMessage[] {
  const now = performance.now();
  const firstOfKey = new Map<string, TakenMessage>();
  const allowed: TakenMessage[] = [];
  for (const taken of effects) {
    if (firstOfKey.has(orderOf(taken))) hand.leaveLast(taken);
    else firstOfKey.set(orderOf(taken), taken);
  }
  for (const taken of firstOfKey.values()) {
    const waitMs = pause.waitMs(now, isFresh(taken));
    if (waitMs > 0) hand.conclude(taken, postponed(taken, waitMs));
    else allowed.push(taken);
  }
  const alive = allowed.filter(({ expired }) => !expired);
  const probe = alive.toSorted((a, b) => failuresOf(a) - failuresOf(b))[0];
  for (const taken of alive) if (taken !== probe) hand.leaveLast(taken);
  return allowed.filter((taken) => taken.expired || taken === probe);
}

const failuresOf = ({ attempts, deferrals }: TakenMessage): number => attempts + deferrals;
