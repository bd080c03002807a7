import type { Batch, Item } from "./item.ts";

/** The messages before the one at fault, that one alone, and those behind it. If none is known, two halves. */
export function partsOf(batch: Batch, atFault: Item | undefined): readonly Batch[] {
  if (atFault === undefined) {
    const middle = batch.length >> 1;
    return [batch.slice(0, middle), batch.slice(middle)];
  }
  const at = batch.indexOf(atFault);
  return [batch.slice(0, at), [atFault], batch.slice(at + 1)];
}

/**
 * The answers to several statements may be lost with the connection. Then the first message without an answer seems to be at fault, but it may
 * be any behind it. Halves find that one soon.
 */
export function partsAround(batch: Batch, first: Item | undefined): readonly Batch[] {
  if (first === undefined) return partsOf(batch, undefined);
  const behind = batch.slice(batch.indexOf(first) + 1);
  return [...partsOf(batch, first).slice(0, 2), ...partsOf(behind, undefined)];
}
