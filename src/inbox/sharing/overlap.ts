import type { Batch } from "../item.ts";

/** The most handlers that run at the same time in one transaction. */
const mostTogether = 64;

/**
 * Splits a batch into parts that run one after another. The handlers of a part run at the same time, so that their statements travel
 * together. Gives positions in the batch. The messages of a part have different keys, and the messages of a key keep their order. `inOrder`:
 * all messages do.
 */
export function overlappingParts(batch: Batch, inOrder: boolean): readonly (readonly number[])[] {
  const parts: number[][] = [];
  /** The part that each key was last put into. */
  const last = new Map<string, number>();
  let open = 0;
  for (const [at, item] of batch.entries()) {
    const key = item.order;
    let part = key === undefined ? open : Math.max(open, (last.get(key) ?? -1) + 1);
    while ((parts[part]?.length ?? 0) >= mostTogether) part++;
    (parts[part] ??= []).push(at);
    if (key !== undefined) last.set(key, part);
    if (inOrder) open = part;
    while ((parts[open]?.length ?? 0) >= mostTogether) open++;
  }
  return parts;
}
