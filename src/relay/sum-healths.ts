import type { DestinationHealth } from "./destination-health.ts";

type Healths = Readonly<Record<string, DestinationHealth>>;

/** How each destination is doing, as several relays see it. */
export function sumHealths(list: readonly Healths[]): Healths {
  const sums: Record<string, DestinationHealth> = {};
  for (const [name, one] of list.flatMap((healths) => Object.entries(healths))) {
    const sum = sums[name];
    if (sum === undefined) {
      sums[name] = one;
      continue;
    }
    const stuck = [...(sum.stuck ?? []), ...(one.stuck ?? [])];
    const rateLimited =
      sum.rateLimited === "destination" ? sum.rateLimited : (one.rateLimited ?? sum.rateLimited);
    sums[name] = {
      ...(rateLimited && { rateLimited }),
      ...((sum.pausedByOperator ?? one.pausedByOperator) && { pausedByOperator: true }),
      ...(stuck.length > 0 && { stuck }),
      state: one.state === "open" ? sum.state : one.state,
      inHand: sum.inHand + one.inHand,
      sent: sum.sent + one.sent,
      failed: sum.failed + one.failed,
      lastSentMs: least(sum.lastSentMs, one.lastSentMs),
      pausedForMs: least(sum.pausedForMs, one.pausedForMs),
      lastError: one.lastError ?? sum.lastError,
      pausedRecipients: sum.pausedRecipients + one.pausedRecipients,
    };
  }
  return sums;
}

const least = (a: number | undefined, b: number | undefined): number | undefined =>
  a === undefined || b === undefined ? (a ?? b) : Math.min(a, b);
