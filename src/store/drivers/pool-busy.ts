import { causes, hasCode, InboxError } from "../../errors.ts";

/** A wait for a connection has run out, although the database works: others have had the pool's connections. */
export class PoolBusy extends InboxError {
  constructor({ message, cause }: Error) {
    super("store-unavailable", message, cause === undefined ? undefined : { cause });
  }
}

/** Whether an error says only that the pool is busy. */
export const isPoolBusy = (error: unknown): boolean =>
  [...causes(error)].some((link) => link instanceof PoolBusy);

/** Whether the wait for a connection has run out: ours, or that of the pool. A server that refuses, or a pool that has ended, fails at once. */
export function hasWaitedInVain(error: unknown): boolean {
  if (!hasCode(error, "store-unavailable")) return false;
  const { cause } = error as Error;
  return cause === undefined || (cause instanceof Error && /timeout/i.test(cause.message));
}
