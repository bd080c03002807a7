import type { StoreCore } from "../../store/connection.ts";
import { isFromOutbox, putOffBehindEarlier } from "../../store/queue/earlier-messages.ts";
import { lineOf, type TakenMessage } from "../../store/queue/take.ts";

/**
 * Finds the messages of a take that must not run now. A message from the consumer's own outbox runs only as the first stored message of
 * its key. If only messages of this take come before it, it stays ready, and so do the later ones with its key.
 */
export async function waitingForEarlier(
  store: StoreCore,
  taken: readonly TakenMessage[],
): Promise<ReadonlySet<TakenMessage>> {
  const asking = taken.filter((one) => isFromOutbox(one) && one.key !== undefined);
  const waiting = new Set<TakenMessage>();
  if (asking.length === 0) return waiting;
  const putOff = await putOffBehindEarlier(store, positionsOf(asking), positionsOf(taken));
  for (const line of Map.groupBy(taken, lineOf).values()) {
    const running = line.filter(({ position }) => !putOff.has(position));
    const end = running.findIndex((one, at) => at > 0 && isFromOutbox(one));
    for (const one of line) if (putOff.has(one.position)) waiting.add(one);
    if (end > 0) for (const one of running.slice(end)) waiting.add(one);
  }
  return waiting;
}

const positionsOf = (taken: readonly TakenMessage[]): readonly string[] =>
  taken.map(({ position }) => position);
