import { InboxError } from "../../errors.ts";
import { createIdentityDigest } from "../../message/identity.ts";
import { bucketCount, bucketOf, createAdder, emptySums } from "../../store/reconcile/bucket-sums.ts";
import type { ReconcileOptions } from "./reconcile.ts";
import { refused } from "./sent-fields.ts";
import type { SentMessage, SentReading, TimeRange } from "./sent.ts";

const maxProducers = 10_000;

/** The time span that is compared. */
export interface Span extends TimeRange {
  readonly until: Date;
  readonly marginMs: number;
  /** Younger messages may be on their way. */
  readonly settledBefore: number;
}

/** Reads the list once, and sums it up. */
export async function surveyList(
  reading: SentReading,
  { consumer, sent: source, producers: given }: ReconcileOptions,
  span: Span,
  salt: Uint8Array,
) {
  const digestOf = createIdentityDigest(consumer);
  const sums = emptySums();
  const add = createAdder(sums, salt);
  const inSpan = new Uint32Array(bucketCount);
  const producers = new Set(given);
  let sent = 0;
  let timed = true;
  let payloads: boolean | undefined;
  for await (const [message, place] of messagesOf(reading, span)) {
    const digest = digestOf(message);
    const hasPayload = message.fingerprint !== undefined;
    payloads ??= hasPayload;
    if (payloads !== hasPayload) throw refused(source.name, `message ${JSON.stringify(message.id)}`, mixed);
    if (given === undefined) learnProducer(producers, message);
    if (message.time === undefined) timed = false;
    add(digest, message.fingerprint);
    if (place !== "inside") continue;
    sent += 1;
    inSpan[bucketOf(digest)]! += 1;
  }
  return { sums, inSpan, producers: [...producers], sent, timed, payloads: payloads === true };
}

/** The messages of the list that were sent in the span or near it, with which of the two. Without a time they count as inside. */
export async function* messagesOf(
  reading: SentReading,
  span: Span,
): AsyncGenerator<readonly [message: SentMessage, place: "inside" | "near"]> {
  const wide = { since: shift(span.since, -span.marginMs), until: shift(span.until, span.marginMs) };
  for await (const batch of reading.read(wide)) {
    for (const message of batch) {
      const { time } = message;
      if (time === undefined || isWithin(time, span)) yield [message, "inside"];
      else if (isWithin(time, wide)) yield [message, "near"];
    }
  }
}

export const isWithin = (time: number, { since, until }: TimeRange): boolean =>
  (since === undefined || time >= since.getTime()) && (until === undefined || time < until.getTime());

export const shift = <Time extends Date | undefined>(time: Time, byMs: number): Time =>
  (time === undefined ? undefined : new Date(time.getTime() + byMs)) as Time;

function learnProducer(producers: Set<string>, { producer }: SentMessage): void {
  producers.add(producer);
  if (producers.size <= maxProducers) return;
  throw new InboxError(
    "sent-refused",
    `The list has more than ${maxProducers} producers. Give producers, or compare them one by one.`,
  );
}

const mixed =
  "Some messages of the list have a payload or a fingerprint, and others have none. Give it for all or for none, so that no conflict is missed.";
