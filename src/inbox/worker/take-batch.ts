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
  /** Whether a batch takes all messages of a few keys, rather than the oldest messages of many. */
  readonly fewKeys?: boolean;
  /** How many keys all batches together may lock. */
  readonly locks: number;
  /** Whether batches write one after another. The next one claims its messages meanwhile. */
  readonly inTurns: boolean;
}

/** After so many tries among other keys, which take about a second, a key gets a transaction of its own. Only that can wait for it. */
const mostKeyMisses = 10;

/** Takes the oldest free message, and others that may go with it, in the order they arrived. Their lines stay taken. */
export function takeBatch(
  lines: KeyLines,
  { lanes, batches, size, distinctKeys, fewKeys, locks }: LanePlan,
): readonly Queued[] {
  const first = lines.next!.item;
  if (size === 1) return [lines.take().queue.shift()!];
  const mostKeys = Math.floor(locks / Math.min(lanes, batches));
  // The other lanes need keys, too.
  const mostLines = Math.min(
    first.order === undefined ? size : Math.min(size, mostKeys),
    Math.ceil(lines.size / batches),
  );
  const taken: Line[] = [lines.take()];
  let room = fewKeys && lanes > 1 && !distinctKeys ? size : Infinity;
  while (taken.length < mostLines && lines.next !== undefined && goTogether(first, lines.next.item)) {
    room -= taken.at(-1)!.queue.length;
    if (room <= 0) break;
    taken.push(lines.take());
  }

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
  // Only the line of a log has more than one key.
  if (batch.length > mostKeys && (taken.length > mostKeys || first.position !== undefined))
    batch.length = countWithin(batch, mostKeys);
  const unused = new Set(taken);
  for (const { line } of batch) {
    line.queue.shift();
    unused.delete(line);
  }
  for (const line of unused) lines.free(line);
  return batch;
}

/** Counts the first messages that have at most so many keys. */
function countWithin(batch: readonly Queued[], mostKeys: number): number {
  const keys = new Set<string>();
  for (const [i, { item }] of batch.entries()) {
    const key = keyOf(item);
    if (key !== undefined && keys.add(key).size > mostKeys) return i;
  }
  return batch.length;
}

const goTogether = (first: Item, item: Item): boolean =>
  item.limit?.deadline === first.limit?.deadline &&
  (item.position === undefined) === (first.position === undefined) &&
  (item.pending === undefined) === (first.pending === undefined) &&
  // A message that was delivered before may have ended a process, so it is not mixed with new ones.
  item.redelivered === first.redelivered &&
  // A message that has met a lock waits for it alone.
  item.conflicts + first.conflicts === 0 &&
  (Math.max(item.keyMisses, first.keyMisses) < mostKeyMisses || keyOf(item) === keyOf(first));
