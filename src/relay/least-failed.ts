import type { TakenMessage } from "../store/queue/take.ts";
import { orderOf } from "./effect.ts";

export const failuresOf = ({ attempts, deferrals }: TakenMessage): number => attempts + deferrals;

/** Sorts effects by how often they have failed. None overtakes an earlier effect of its key. */
export function leastFailedFirst(effects: readonly TakenMessage[]): readonly TakenMessage[] {
  const mostOfKey = new Map<string, number>();
  return effects
    .map((taken) => {
      const failures = Math.max(failuresOf(taken), mostOfKey.get(orderOf(taken)) ?? 0);
      mostOfKey.set(orderOf(taken), failures);
      return { taken, failures };
    })
    .sort((a, b) => a.failures - b.failures)
    .map(({ taken }) => taken);
}
