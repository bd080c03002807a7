// The effects that a resend's filter matches, and that the destination never confirmed.
import type { StoreCore } from "../store/connection.ts";
import type { EffectHistoryOutcome } from "../store/history/destination-history.ts";
import { scanHistory } from "../store/history/find-history.ts";
import type { NamedEffect } from "../store/history/resend-effects.ts";
import { pastLifetime } from "../store/queue/lifetimes.ts";
import type { ResendFilter } from "./resend.ts";

/** How many effects were never confirmed, by the reason. `expired` includes those that still wait past their lifetime. */
export type Unsent = Record<Exclude<EffectHistoryOutcome, "sent">, number>;

/** A filter with an end. */
export type EndedFilter = ResendFilter & { readonly until: Date };

const partSize = 500;

/** Yields the effects whose lifetime has ended unsent in the filter's time, in parts, the oldest first. */
export async function* expiredEffects(
  store: StoreCore,
  filter: EndedFilter,
): AsyncGenerator<readonly NamedEffect[]> {
  // These are read first and yielded last. A relay may move any of them to the history meanwhile.
  const waiting = await pastLifetime(store, filter);
  const isWaiting = new Set(waiting.map(({ digest }) => digest));
  // A relay notices the end of a lifetime only later.
  const ended = { ...filter, until: undefined, outcome: "expired" } as const;
  const scan = { order: "oldest-first", erased: true, mostRows: partSize } as const;
  for await (const { entries } of scanHistory<EffectHistoryOutcome>(store, ended, scan)) {
    const part = entries.map(({ row }) => row).filter(({ digest }) => !isWaiting.has(digest));
    if (part.length > 0) yield part;
  }
  for (let at = 0; at < waiting.length; at += partSize) yield waiting.slice(at, at + partSize);
}

/** Counts the effects that were cancelled or discarded in the filter's time. */
export async function countGivenUp(store: StoreCore, filter: EndedFilter): Promise<Omit<Unsent, "expired">> {
  const counts = { cancelled: 0, discarded: 0 };
  for await (const { entries } of scanHistory<EffectHistoryOutcome>(store, filter, { erased: true }))
    for (const { row } of entries)
      if (row.outcome === "cancelled" || row.outcome === "discarded") counts[row.outcome]++;
  return counts;
}
