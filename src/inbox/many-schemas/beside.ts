import { hash } from "node:crypto";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** The first byte stays: `slot_of` reads it, so copies without a key share a slot and keep their order. */
const keptDigits = 2;
const moved = new WeakSet<Item>();

/**
 * Gives an item a digest for its payload, so that `home` can hold it beside a copy with another one. The first copy keeps the usual
 * digest, by which earlier releases and `explain` find it. A schema makes its own digests, and so judges both when they come back.
 */
export function putBeside({ inFlight }: LaneContext, item: Item): Item {
  const { digest, fingerprint } = item;
  const own = hash("sha256", `${digest} ${fingerprint.mode} ${fingerprint.digest}`, "hex");
  inFlight.keepPlace(item);
  moved.add(item);
  return Object.assign(item, { digest: digest.slice(0, keptDigits) + own.slice(keptDigits, digest.length) });
}

/** Whether `putBeside` has changed the item's digest. */
export const isBeside = (item: Item): boolean => moved.has(item);
