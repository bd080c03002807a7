import { createHash } from "node:crypto";
import type { Event } from "./job.ts";

/** Makes the event with this number. The same number always gives the same event. */
export type Mix = (n: number) => Event;

/** Gives each event its own key. */
export const ownKeys: Mix = (n) => ({ n, key: `order-${n}`, isRisky: false });

/** One event in ten calls the service that can hang. They alternate between odd and even keys, and so between two replicas. */
export const oneInTenRisky: Mix = (n) => ({ ...ownKeys(n), isRisky: n % 20 === 0 || n % 20 === 11 });

/**
 * Spreads events over keys by Zipf's law. The hottest key gets the work of half a lane, such as 5.6% with nine lanes, so
 * it does not limit the rate. If an equal share is already more than that, all keys get equal shares.
 */
export function skewedKeys(count: number, lanes: number): Mix {
  const hottestShare = 0.5 / lanes;
  let bounds = boundsOf(count, 0);
  for (let exponent = 0.01; bounds[0]! < hottestShare; exponent += 0.01) bounds = boundsOf(count, exponent);
  return (n) => {
    const drawn = createHash("sha256").update(String(n)).digest().readUInt32BE() / 2 ** 32;
    return { n, key: `account-${bounds.findIndex((bound) => drawn < bound)}`, isRisky: false };
  };
}

/** Returns the share of the first key, of the first two keys, and so on. */
function boundsOf(count: number, exponent: number): number[] {
  let sum = 0;
  return Array.from({ length: count }, (_, at) => (sum += (at + 1) ** -exponent)).map((part) => part / sum);
}
