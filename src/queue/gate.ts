/** Lets work be done side by side, or alone. */
export interface Gate {
  /** Runs the work beside other such work, never beside work that is done alone. */
  together<T>(work: () => Promise<T>): Promise<T>;
  /** Waits for something, and lets others run meanwhile. `alone`: whether the caller runs inside `alone`. */
  aside<T>(wait: () => Promise<T>, alone?: boolean): Promise<T>;
  /** Runs the work when nothing else runs, and lets nothing else begin meanwhile. */
  alone<T>(work: () => Promise<T>): Promise<T>;
}

/** In the order of asking: whoever wants to be alone is not overtaken. */
export function createGate(): Gate {
  const queue: { readonly alone: boolean; readonly go: () => void }[] = [];
  let running = 0;
  let closed = false;

  const mayBegin = (alone: boolean): boolean => !closed && (!alone || running === 0);

  function begin(alone: boolean): void {
    running++;
    closed = alone;
  }

  function leave(): void {
    running--;
    closed = false;
    for (let next = queue[0]; next !== undefined && mayBegin(next.alone); next = queue[0]) {
      queue.shift();
      begin(next.alone);
      next.go();
    }
  }

  /** Returns a promise only if the caller must wait. */
  function enter(alone: boolean): Promise<void> | undefined {
    if (queue.length > 0 || !mayBegin(alone)) return new Promise((go) => queue.push({ alone, go }));
    begin(alone);
    return undefined;
  }

  async function through<T>(alone: boolean, work: () => Promise<T>): Promise<T> {
    const entering = enter(alone);
    if (entering !== undefined) await entering;
    try {
      return await work();
    } finally {
      leave();
    }
  }

  return {
    together: (work) => through(false, work),
    async aside(wait, alone = false) {
      leave();
      try {
        return await wait();
      } finally {
        await enter(alone);
      }
    },
    alone: (work) => through(true, work),
  };
}
