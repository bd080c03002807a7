// The set of items that a preview has shown, and a short description of it that a form can carry.
import { hash } from "node:crypto";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";

/** Each item is a number that `shownItem` has made. */
export type ShownSet = ReadonlySet<bigint>;

/** Names an item in its present state. Items that come and go together should be neighbours in `order`. A change of `version` makes another item. */
export const shownItem = (order: string | number, version?: string): bigint =>
  (BigInt(order) << 48n) + (version === undefined ? 0n : BigInt(`0x${checksum(version)}`));

/** The `order` of each item. */
export const ordersOf = (set: ShownSet): readonly string[] => Array.from(set, (item) => String(item >> 48n));

const checksum = (text: string): string => hash("sha256", text).slice(0, 12);

const inOrder = (items: ShownSet): readonly bigint[] => [...items].sort((a, b) => (a < b ? -1 : 1));

const [mostBytes, mostText, ranges] = [48_000, 64_000_000, 1_024];

/** Each line has the distance from the last line's item. If it stands for a range of several items, it also has their checksum. */
function linesOf(items: readonly bigint[], rangeSize: number): string {
  const lines: string[] = [];
  for (let at = 0; at < items.length; at += rangeSize) {
    const range = items.slice(at, at + rangeSize);
    const distance = String(range.at(-1)! - (items[at - 1] ?? 0n));
    lines.push(rangeSize === 1 ? distance : `${distance} ${checksum(range.join())}`);
  }
  return lines.join("\n");
}

const compress = (text: string): Buffer =>
  brotliCompressSync(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } });

/**
 * Describes a set of any size in at most 64 kB. It lists every item if that fits, as it does for many thousands of items, and for millions
 * that were stored one after another. Otherwise it has a checksum for each of 1,024 ranges.
 */
export function describeSet(set: ShownSet): string {
  const items = inOrder(set);
  const list = linesOf(items, 1);
  const exact = list.length <= mostText ? compress(list) : undefined;
  const fits = exact !== undefined && exact.length <= mostBytes;
  return (fits ? exact : compress(linesOf(items, Math.ceil(items.length / ranges)))).toString("base64url");
}

/**
 * Returns those of today's items that are certainly in the described set. If an item has entered or left a range, none of that range is.
 * Throws if the text is not a description.
 */
export function provenPart(today: ShownSet, description: string): ShownSet {
  const text = brotliDecompressSync(Buffer.from(description, "base64url"), { maxOutputLength: mostText });
  const [items, proven] = [inOrder(today), new Set<bigint>()];
  let [last, next] = [0n, 0];
  for (const [, distance, sum] of text.toString().matchAll(/^(-?\d+)(?: (\w+))?$/gm)) {
    last += BigInt(distance!);
    const first = next;
    while (next < items.length && items[next]! <= last) next++;
    const range = items.slice(first, next);
    if (sum !== undefined && sum !== checksum(range.join())) continue;
    for (const item of range) if (sum !== undefined || item === last) proven.add(item);
  }
  return proven;
}
