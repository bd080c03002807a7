// What a scheduled call promises about the next one.
import { consumer } from "../protocol.ts";
import { unknownFailure } from "./excuses.ts";
import type { View } from "./view.ts";

/** No retry of a history waits for so long. */
const farMs = 60_000;

/** A call that leaves a message for another attempt says that work is due soon. A decision or a pause has no due time. */
export function checkDueTimes({ journal, bookings, pauses }: View): void {
  const attempts = [...journal.failures, ...bookings.filter(({ by }) => by === consumer)];
  for (const { process, from, to, inMs = Infinity } of journal.dueTimes) {
    // Only scheduled calls handle what was accepted.
    const failures = journal.failures.filter(
      (one) => one.way === "accept" && one.process === process && one.at > from && one.at < to,
    );
    for (const { id, at } of failures) {
      const next = Math.min(...attempts.filter((one) => one.id === id && one.at > at).map((one) => one.at));
      const { key } = journal.original(id)!.body;
      const waited =
        journal.originals().some(({ body, decidedAt = Infinity }) => body.key === key && decidedAt < next) ||
        pauses.some(({ begunAt, endedAt }) => begunAt < next && endedAt > from);
      if (next < to || next === Infinity || waited || unknownFailure(journal, at, next).length > 0) continue;
      journal.expect(
        "a scheduled call says when work is due",
        inMs < farMs,
        `it said ${inMs} ms, and the retry came after ${Math.round(next - to)} ms`,
        id,
      );
    }
  }
}
