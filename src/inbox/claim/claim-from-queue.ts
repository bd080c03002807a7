import type { Claiming } from "./claiming.ts";

const nothing: ReadonlySet<never> = new Set();

/**
 * For messages from the waiting queue, whose ids are in the ledger already: locks their rows, if the worker's
 * lease still holds. Taking a message out of the queue marks it as done.
 */
export const claimFromQueue: Claiming = {
  async claim(_context, tx, batch) {
    const held = batch.flatMap(({ digest, pending }) =>
      pending === undefined ? [] : [{ digest, lease: pending.grant, position: pending.position }],
    );
    const gone = await tx.hold(held);
    return {
      open: gone.size === 0 ? batch : batch.filter(({ digest }) => !gone.has(digest)),
      behind: nothing,
      known: batch.flatMap((item) => (gone.has(item.digest) ? [{ item, as: "not-held" as const }] : [])),
      doubtful: [],
    };
  },
  release: () => Promise.resolve(),
  finish: (tx, { ran }) => (ran.length === 0 ? undefined : tx.finish(ran)),
};
