import type { TakenMessage } from "../store/queue/take.ts";
import { orderOf } from "./effect.ts";
import type { EffectsInHand } from "./effects-in-hand.ts";
import { failuresOf } from "./least-failed.ts";
import { isFresh, type Pause } from "./pause.ts";
import { postponed } from "./verdict.ts";

/** Among so many effects a paused destination looks for its probe. */
export const probeCandidates = 256;

/**
 * Keeps the effects to try a paused destination with, and those that only have to expire.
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
    if (waitMs > 0 && !taken.expired) hand.conclude(taken, postponed(taken, waitMs));
    else allowed.push(taken);
  }
  const alive = allowed.filter(({ expired }) => !expired);
  const probes = new Set(probesOf(alive, pause.freshProbes));
  for (const taken of alive) if (!probes.has(taken)) hand.leaveLast(taken);
  return allowed.filter((taken) => taken.expired || probes.has(taken));
}

/**
 * The newest of the effects that have not failed, because the oldest were requested together with those that have. If all have
 * failed, the effect that has failed least often.
 */
function probesOf(oldestFirst: readonly TakenMessage[], most: number): readonly TakenMessage[] {
  const fresh = oldestFirst.filter(isFresh);
  if (fresh.length > 0) return fresh.slice(-most);
  return oldestFirst.toSorted((a, b) => failuresOf(a) - failuresOf(b)).slice(0, 1);
}
