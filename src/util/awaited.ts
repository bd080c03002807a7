const mark = " (transactional-inbox)";

/** Marks an async function that waits for users' code, so that `isAwaited` finds it in a minified bundle too. */
export function markWaiter(waiter: (...args: never[]) => Promise<unknown>): void {
  Object.defineProperty(waiter, "name", { value: waiter.name + mark });
}

/** Who waits for the calling async function, as far as the engine's async stack trace shows. */
export interface Waiters {
  /** Whether a marked function does. */
  readonly isHandler: boolean;
  /** Whether a `Promise.all` does. */
  readonly hasAll: boolean;
  /** Whether nothing is seen behind a `Promise.all`, as when another of its branches has failed. */
  readonly endsInAll: boolean;
}

/**
 * Finds who is waiting for the calling async function, which must have passed an `await`. False proves nothing: the trace ends at a
 * promise with two listeners, and at one that a callback resolves.
 */
export function waitersOf(): Waiters {
  const before = ["stackTraceLimit", "prepareStackTrace"].map(
    (name) => [name, Reflect.get(Error, name)] as const,
  );
  Reflect.set(Error, "stackTraceLimit", Infinity);
  Reflect.set(Error, "prepareStackTrace", (_: Error, sites: readonly NodeJS.CallSite[]) => sites);
  const stack: unknown = new Error().stack;
  for (const [name, value] of before) Reflect.set(Error, name, value);
  const sites = Array.isArray(stack) ? (stack as readonly NodeJS.CallSite[]) : [];
  return {
    isHandler: sites.some((site) => site.isAsync?.() && site.getFunctionName()?.endsWith(mark) === true),
    hasAll: sites.some((site) => site.isPromiseAll?.()),
    endsInAll: sites.at(-1)?.isPromiseAll?.() === true,
  };
}

/** Whether a marked function is waiting for the calling async function. See `waitersOf`. */
export const isAwaited = (): boolean => waitersOf().isHandler;

/** Whether `isAwaited` can ever be true in this runtime. Never rejects. */
export async function showsAwaits(): Promise<boolean> {
  const inner = async (): Promise<boolean> => {
    await Promise.resolve();
    return isAwaited();
  };
  try {
    return await inner();
  } catch {
    return false;
  }
}
markWaiter(showsAwaits);
