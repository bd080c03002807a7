// SQS and Pub/Sub add to what a route's format reads. A delivery that is read again must get the same, also in a process without the
// source. Otherwise its messages would have other ids and keys than their copies.
import type { Format, RawDelivery } from "./format.ts";
import { keyedByGroup } from "./in-group.ts";
import { alsoInsideSns } from "./sns-envelope.ts";

/** A format as it reads a queue of SQS: also inside an envelope of SNS, and with a FIFO group as the key. */
export const sqsQueueFormat = (format: Format): Format => keyedByGroup(alsoInsideSns(format));

const wrappers = { sqs: sqsQueueFormat, pubsub: keyedByGroup };

/** A format as the broker of a delivery uses it. Wrapping a format twice changes nothing in its messages. */
export const formatOfBroker = (format: Format, { broker }: RawDelivery): Format =>
  broker === undefined ? format : wrappers[broker](format);
