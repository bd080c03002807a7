import { createHinter } from "./hinter.ts";

/** Wakes workers when messages were stored for them. */
export interface Wakers {
  /** Adds a worker of this process. Returns a function that removes it. */
  add(wake: () => void): () => void;
  /** Wakes the workers here at once, and those of other processes by a notification. */
  wakeAll(): void;
}

/** `notify` tells other processes. */
export function createWakers(notify: () => Promise<void>): Wakers {
  const wakers = new Set<() => void>();
  const hint = createHinter(notify);
  return {
    add(wake) {
      wakers.add(wake);
      return () => void wakers.delete(wake);
    },
    wakeAll() {
      for (const wake of wakers) wake();
      hint();
    },
  };
}
