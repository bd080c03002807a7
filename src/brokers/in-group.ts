import { withKey } from "../message/create-message.ts";
import { afterDecoding, isUndecoded, mapReceived } from "../message/formats/undecoded.ts";
import { isRejected, type Received } from "../message/message.ts";

/** Makes the group the key, for a broker that delivers by group: a FIFO group of SQS, or an ordering key of Pub/Sub. */
export function inGroup(received: Received, group: string): Received {
  if (isUndecoded(received))
    return afterDecoding(received, (items) => mapReceived(items, (one) => inGroup(one, group)));
  return isRejected(received) || received.key === group ? received : withKey(received, group);
}
