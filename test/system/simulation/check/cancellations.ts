// What an answer to a cancellation promises, and what a rate limit does.
import { rateLimit } from "../protocol.ts";
import { effectName, type Journal } from "../world/journal.ts";
import { groupBy } from "./group-by.ts";
import { forgottenCount, lateCalls } from "./excuses.ts";
import type { View } from "./view.ts";

/** Whether the application has cancelled an effect. */
export const isCancelled = ({ changes }: Journal, name: string): boolean =>
  changes.some(({ kind, effect }) => kind === "cancel" && effectName(effect) === name);

/** Adds each broken promise to the journal. */
export function checkCancellations({ journal, owed }: View): void {
  for (const { effect, answer } of journal.changes) {
    const name = effectName(effect);
    const arrivals = journal.calls.filter((call) => effectName(call.effect) === name && call.arrived);
    const isTrue = {
      cancelled: arrivals.length === 0,
      replaced: arrivals.every((call) => call.effect.isReplacement),
      "already-sent": arrivals.some(({ status }) => status === 200) || journal.settledEffects.has(name),
    }[answer as string];
    if (isTrue !== undefined)
      journal.expect(
        "the answer to a cancellation or a replacement is true",
        isTrue,
        `${name}: ${answer}`,
        effect.of,
      );
  }
  for (const { effect } of owed.filter(({ outcome }) => outcome === "cancelled")) {
    const name = effectName(effect);
    journal.expect(
      "only a committed cancellation takes an effect back",
      isCancelled(journal, name),
      name,
      effect.of,
    );
  }
}

/** Adds each broken rate limit to the journal. */
export function checkRates({ setup, journal }: View): void {
  if (!setup.rateLimit) return;
  const limits = [
    { max: rateLimit.max, groups: groupBy(journal.begun, ({ destination }) => destination) },
    {
      max: rateLimit.maxPerTenant,
      groups: groupBy(journal.begun, ({ destination, tenant }) => `${destination} ${tenant}`),
    },
  ];
  for (const { max, groups } of limits) {
    for (const calls of groups.filter(({ length }) => length > max)) {
      const isKept = calls.every(({ at: from }) => {
        const second = calls.filter(({ at }) => at >= from && at < from + 1_000);
        const relays = new Set(second.map(({ process, tenant }) => `${process} ${tenant}`)).size;
        return forgottenCount(journal, from).length > 0 || second.length <= max + relays * lateCalls(max);
      });
      journal.expect(
        "all relays together keep a rate limit",
        isKept,
        `${calls[0]!.destination} got more than ${max} in a second`,
      );
    }
  }
}
