import { hasRouteKey } from "../../message/keyless.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isFromOutbox, putOffBehindEarlier } from "../../store/queue/earlier-messages.ts";
import { lineOf, type TakenMessage } from "../../store/queue/take.ts";

/**
 * Finds the messages of a take that must not run now. A message from the consumer's own outbox runs only after all earlier ones of its key.
 * Behind another kind of message in this take, it stays ready, and so do the later ones. Behind its own kind, it may follow in the lane,
 * because such a message stops its line unless it is applied.
 */
export async function waitingForEarlier(
  store: StoreCore,
  taken: readonly TakenMessage[],
): Promise<ReadonlySet<TakenMessage>> {
  const asking = taken.filter((one) => isFromOutbox(one) && one.key !== undefined && !hasRouteKey(one));
  if (asking.length === 0) return new Set();
  const putOff = await putOffBehindEarlier(store, positionsOf(asking), positionsOf(taken));
  const { waiting = [], rest = [] } = Object.groupBy(taken, (one) =>
    putOff.has(one.position) ? "waiting" : "rest",
  );
  for (const line of Map.groupBy(rest, lineOf).values()) {
    const end = line.findIndex((one, at) => at > 0 && isFromOutbox(one) && !isFromOutbox(line[at - 1]!));
    if (end > 0 && !hasRouteKey(line[0]!)) waiting.push(...line.slice(end));
  }
  return new Set(waiting);
}

const positionsOf = (taken: readonly TakenMessage[]): readonly string[] =>
  taken.map(({ position }) => position);
