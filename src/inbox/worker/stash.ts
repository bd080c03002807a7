import type { Item } from "../item.ts";

/**
 * Messages whose key is blocked, because another process holds a claim on one of them or because the worker is
 * stopping. They return to their lane together and in order.
 */
export interface Stash {
  has(key: string): boolean;
  isEmpty(): boolean;
  /** Keeps a message behind those with the same key. The first one decides how long, in milliseconds. */
  add(item: Item, key: string, delayMs: number): void;
  /** Takes everything out, in order, when the worker stops. */
  takeAll(): Item[];
}

/**
 * `again` returns the messages of a key to their lane. It is given a function that takes them out of the stash.
 */
export function createStash(
  again: (key: string, take: () => readonly Item[]) => void,
  stopping: AbortSignal,
): Stash {
  const waiting = new Map<string, { readonly items: Item[]; readonly timer: NodeJS.Timeout | undefined }>();

  function takeKey(key: string): readonly Item[] {
    const { items } = waiting.get(key) ?? { items: [] };
    waiting.delete(key);
    // A message that came too early must not hold up the one that it waits for.
    return items.sort(byPlace);
  }

  return {
    has: (key) => waiting.has(key),
    isEmpty: () => waiting.size === 0,
    add(item, key, delayMs) {
      const known = waiting.get(key);
      if (known !== undefined) {
        known.items.push(item);
        return;
      }
      // The key counts as waiting until its lane asks for the messages, so that later ones do not overtake
      // them.
      const goOn = (): void => {
        if (!stopping.aborted) again(key, () => takeKey(key));
      };
      waiting.set(key, { items: [item], timer: stopping.aborted ? undefined : setTimeout(goOn, delayMs) });
    },
    takeAll() {
      const items: Item[] = [];
      for (const { items: own, timer } of waiting.values()) {
        clearTimeout(timer);
        items.push(...own);
      }
      waiting.clear();
      return items;
    },
  };
}

/** Sorts records of a log by offset. Other messages stay where they are. */
function byPlace(a: Item, b: Item): number {
  const first = a.position?.record.offset;
  const second = b.position?.record.offset;
  return first === undefined || second === undefined ? 0 : Number(first - second);
}
