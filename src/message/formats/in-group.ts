import { storableKey } from "../check-message.ts";
import { withKey } from "../create-message.ts";
import type { Format } from "./format.ts";
import { afterDecoding, isUndecoded, mapFormat, mapReceived } from "./undecoded.ts";
import { isRejected, type Received } from "../message.ts";

/** Makes the group the key, for a broker that delivers by group: a FIFO group of SQS, or an ordering key of Pub/Sub. */
export const keyedByGroup = (format: Format): Format =>
  mapFormat(format, (items, { key }) =>
    typeof key === "string" ? mapReceived(items, (one) => inGroup(one, storableKey(key)!)) : items,
  );

function inGroup(received: Received, group: string): Received {
  if (isUndecoded(received))
    return afterDecoding(received, (items) => mapReceived(items, (one) => inGroup(one, group)));
  return isRejected(received) || received.key === group ? received : withKey(received, group);
}
