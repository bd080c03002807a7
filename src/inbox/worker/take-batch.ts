import { keyOf, type Item } from "../item.ts";
import type { KeyLines, Line, Queued } from "./key-lines.ts";

/** How messages like a given one are spread over lanes. */
export interface LanePlan {
  /** How many lanes may work. */
  readonly lanes: number;
  /** How many of them may have more than one message. */
  readonly batches: number;
  /** The most messages that a lane takes. */
  readonly size: number;
  /** Whether a key may appear only once in a batch. */
  readonly distinctKeys: boolean;
}

/** Takes the oldest free message, and others that may go with it, in the order they arrived. Their lines stay taken. */
export function takeBatch(
  lines: KeyLines,
  { lanes, batches, size, distinctKeys }: LanePlan,
): readonly Queued[] {
  const first = lines.next!.item;
  if (size === 1) return [lines.take().queue.shift()!];
  // The other lanes need keys, too.
  const mostLines = Math.min(size, Math.ceil(lines.size / batches));
  const taken: Line[] = [lines.take()];
  while (taken.length < mostLines && lines.next !== undefined && goTogether(first, lines.next.item))
    taken.push(lines.take());

  const keys = distinctKeys ? new Set<string>() : undefined;
  const candidates: Queued[] = [];
  let firstLeft = lines.next?.place ?? Infinity;
  for (const { queue } of taken) {
    for (let i = 0; i < queue.length && i < size; i++) {
      const { item, place } = queue[i]!;
      const key = keys === undefined ? undefined : keyOf(item);
      if (item !== first && (!goTogether(first, item) || (key !== undefined && keys!.has(key)))) {
        firstLeft = Math.min(firstLeft, place);
        break;
      }
      if (key !== undefined) keys!.add(key);
      candidates.push(queue[i]!);
    }
  }
  // With one lane, no message overtakes another, whatever their keys.
  const batch = candidates
    .sort((a, b) => a.place - b.place)
    .filter(({ place }, i) => i === 0 || (i < size && (lanes > 1 || place <= firstLeft)));
  const unused = new Set(taken);
  for (const { line } of batch) {
    line.queue.shift();
    unused.delete(line);
  }
  for (const line of unused) lines.free(line);
  return batch;
}

const goTogether = (first: Item, item: Item): boolean =>
  item.handler === first.handler &&
  (item.position === undefined) === (first.position === undefined) &&
  (item.pending === undefined) === (first.pending === undefined) &&
  // A message that was delivered before may have ended a process, so it is not mixed with new ones.
  item.redelivered === first.redelivered &&
  // A message that has met a lock waits for it alone.
  item.conflicts + first.conflicts === 0;
