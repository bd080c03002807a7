// What a scheduled call promises about the next one.
import { consumer } from "../protocol.ts";
import { heldByOperator, unknownFailure } from "./excuses.ts";
import type { View } from "./view.ts";

/** No retry waits for so long. While a handler counts as broken, its messages are due within four minutes. */
const farMs = 300_000;

/** A call that leaves a message for another attempt says that work is due soon. */
export function checkDueTimes({ journal, bookings, pauses }: View): void {
  const attempts = [...journal.failures, ...bookings.filter(({ by }) => by === consumer)];
  for (const { process, from, to, inMs = Infinity } of journal.dueTimes) {
    // Only scheduled calls handle what was accepted.
    const failures = journal.failures.filter(
      (one) => one.way === "accept" && one.process === process && one.at > from && one.at < to,
    );
    for (const { id, at } of failures) {
      const next = Math.min(...attempts.filter((one) => one.id === id && one.at > at).map((one) => one.at));
      const excuses = [
        ...unknownFailure(journal, at, next),
        ...heldByOperator({ journal, pauses }, id, [from, next]),
      ];
      if (next < to || next === Infinity || excuses.length > 0) continue;
      journal.expect(
        "a scheduled call says when work is due",
        inMs < farMs,
        `it said ${inMs} ms, and the retry came after ${Math.round(next - to)} ms`,
        id,
      );
    }
  }
}
