import type { Batch, Item } from "../item.ts";

/** Returns true if a worker takes a stored message at once. */
type Offer = (stored: Item) => boolean;

/** Wakes workers when messages were stored for them. */
export interface Wakers {
  /** Adds a worker of this process. Returns a function that removes it. */
  add(wake: () => void, offer?: Offer): () => void;
  /** Wakes the workers here at once, and those of other processes by a notification. */
  wakeAll(): void;
  /** The same after storing messages, unless workers here take the whole batch at once. */
  stored(batch?: Batch): void;
}

/** `notify` tells other processes. */
export function createWakers(notify: () => Promise<void>): Wakers {
  const wakers = new Map<() => void, Offer | undefined>();
  const hint = createHinter(notify);
  const isTaken = (item: Item): boolean =>
    item.processed?.outcome === "stored" && [...wakers.values()].some((offer) => offer?.(item));
  function wakeAll(): void {
    for (const wake of wakers.keys()) wake();
    hint();
  }
  return {
    add(wake, offer) {
      wakers.set(wake, offer);
      return () => void wakers.delete(wake);
    },
    wakeAll,
    stored(batch) {
      if (batch?.every(isTaken) !== true) wakeAll();
    },
  };
}

const everyMs = 100;

/**
 * Sends a hint at once, and then at most every 100 ms, so that a burst of stored messages causes one or two. If
 * a hint fails, workers find the messages when they look, within a second.
 */
function createHinter(send: () => Promise<void>): () => void {
  let busy = false;
  let more = false;

  async function begin(): Promise<void> {
    busy = true;
    await send().catch(() => undefined);
    setTimeout(() => {
      busy = false;
      if (!more) return;
      more = false;
      void begin();
    }, everyMs).unref();
  }

  return () => {
    if (busy) more = true;
    else void begin();
  };
}
