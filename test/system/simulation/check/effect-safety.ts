// What must never happen to an effect.
import { consumer, maxAttempts } from "../protocol.ts";
import { effectName, type Call } from "../world/journal.ts";
import { checkCancellations, checkRates, isCancelled } from "./cancellations.ts";
import {
  callsForAttempts,
  callsOnTheirWay,
  effectRetention,
  retried,
  unrecordedAttempts,
} from "./excuses.ts";
import { groupBy } from "./group-by.ts";
import type { View } from "./view.ts";

/** Adds each broken promise to the journal. */
export function checkEffects(view: View): void {
  checkIdentities(view);
  checkOutcomes(view);
  checkOrder(view);
  checkAttempts(view);
  checkTimes(view);
  checkCancellations(view);
  checkRates(view);
}

const callsByEffect = (calls: readonly Call[]): Map<string, Call[]> =>
  new Map(
    groupBy(calls, ({ effect }) => effectName(effect)).map((some) => [effectName(some[0]!.effect), some]),
  );

function checkIdentities({ journal }: View): void {
  for (const [name, calls] of callsByEffect(journal.calls)) {
    const keys = new Set(calls.map(({ key }) => key));
    if (calls.length > 1)
      journal.expect(
        "an effect has one identity",
        keys.size === 1,
        `${name}: ${[...keys].join(", ")}`,
        calls[0]!.effect.of,
      );
  }
  for (const calls of groupBy(journal.calls, ({ effect, key }) => `${effect.destination} ${key}`)) {
    const { key, effect, at } = calls[0]!;
    const remembered = calls.filter((call) => effectRetention(journal, at, call.at).length === 0);
    const names = new Set([effect, ...remembered.map((call) => call.effect)].map(effectName));
    journal.expect(
      "two effects have two identities",
      names.size === 1,
      `${[...names].join(" and ")}: ${key}`,
      effect.of,
    );
  }
}

function checkOutcomes({ journal, owed }: View): void {
  const callsOf = callsByEffect(journal.calls);
  const names = new Set(owed.map(({ effect }) => effectName(effect)));
  for (const [name, [call]] of callsOf)
    journal.expect(
      "only committed effects are sent, and none of a rebuild",
      names.has(name),
      name,
      call!.effect.of,
    );
  for (const { effect, outcome } of owed) {
    const [name, id] = [effectName(effect), effect.of];
    const calls = callsOf.get(name) ?? [];
    if (outcome === "sent")
      journal.expect(
        "an effect is recorded as sent only if it was confirmed",
        calls.some(({ status }) => status === 200) || journal.settledEffects.has(name),
        name,
        id,
      );
    if (outcome === "expired")
      journal.expect("an effect that expired did not arrive", !calls.some((call) => call.arrived), name, id);
    if (outcome === "expired" || (outcome === "ambiguous" && !isCancelled(journal, name)))
      journal.expect("only an effect with a lifetime expires", effect.lifetimeMs !== undefined, name, id);
    if (journal.settledEffects.has(name))
      journal.expect("decisions hold", outcome !== "discarded", `${name} has arrived, and is discarded`, id);
    if (journal.discardedEffects.has(name))
      journal.expect("decisions hold", outcome !== "sent", `${name} was discarded, and is sent`, id);
  }
}

/** The call of an effect that was given up may still be on its way. */
function checkOrder({ journal, owed }: View): void {
  const arrivals = callsByEffect(journal.calls.filter(({ arrived }) => arrived));
  const confirmed = owed.filter(
    ({ effect, outcome, key }) => outcome === "sent" && effect.by === consumer && key !== undefined,
  );
  for (const line of groupBy(confirmed, ({ effect, key }) => `${effect.destination} ${key}`)) {
    const times = line.map(({ effect }) => arrivals.get(effectName(effect))?.[0]!.at ?? Number.NaN);
    for (const [index, { effect }] of line.slice(0, -1).entries())
      journal.expect(
        "effects of a key keep their order",
        !(times[index]! > times[index + 1]!),
        `${effectName(effect)} was overtaken`,
        effect.of,
      );
  }
}

function checkAttempts({ setup, journal }: View): void {
  // With a short timeout, a relay on a busy machine does not learn of the successes.
  if (setup.callTimeoutMs < 60_000) return;
  const { calls } = journal;
  const callsOf = callsByEffect(calls);
  for (const ofDestination of groupBy(calls, ({ effect, process }) => `${effect.destination} ${process}`)) {
    for (const [name, { effect, count }] of failuresAmongSuccesses(ofDestination)) {
      const most = callsForAttempts(maxAttempts) * (1 + retried(journal, name).length);
      journal.expect(
        "an effect that fails while others succeed uses up its attempts",
        count <= most + unrecordedAttempts(journal, callsOf.get(name)!).length,
        `${name} failed ${count} times`,
        effect.of,
      );
    }
  }
}

function checkTimes({ setup: { maxElapsedMs = Infinity }, journal }: View): void {
  const clockAt = (at: number): number => at + journal.jumpedMs(at);
  for (const [name, calls] of callsByEffect(journal.calls)) {
    const [first, second, ...others] = calls as [Call, ...Call[]];
    const { of, delayMs, lifetimeMs = Infinity } = first.effect;
    // A delay counts from the start of the transaction, and no transaction starts before its message is sent.
    const since = journal.original(of)?.sentAt;
    if (delayMs !== undefined && since !== undefined) {
      const earlyMs = Math.round(clockAt(since) + delayMs - clockAt(first.at));
      journal.expect(
        "no effect is sent before its delay",
        earlyMs <= 0,
        `${name} was ${earlyMs} ms early`,
        of,
      );
    }
    // The first attempt is recorded before the second call, so the time counts from there.
    const limitMs = Math.min(maxElapsedMs, lifetimeMs);
    if (second === undefined || limitMs === Infinity || retried(journal, name).length > 0) continue;
    // A resend has its own maxElapsedMs, but the lifetime goes on.
    const resentAt = journal.resentAt.get(name) ?? Infinity;
    const late = others.filter(({ at }) => at > second.at + (at > resentAt ? lifetimeMs : limitMs)).length;
    const isKept = late <= callsOnTheirWay + unrecordedAttempts(journal, calls).length;
    journal.expect(
      "no attempt begins after maxElapsedMs or the lifetime",
      isKept,
      `${name}: ${late} did`,
      of,
    );
  }
}

/** Counts for each effect the failures before which the destination had accepted another effect. */
function failuresAmongSuccesses(
  calls: readonly Call[],
): Map<string, { effect: Call["effect"]; count: number }> {
  const failures = new Map<string, { effect: Call["effect"]; count: number }>();
  const failedSinceSuccess = new Set<string>();
  for (const { effect, status } of calls) {
    const name = effectName(effect);
    if (status === 200) failedSinceSuccess.clear();
    if (status === 200 || status === 429 || status === 0 || failedSinceSuccess.has(name)) continue;
    // An answer that looks like an outage uses an attempt only right after a success (src/relay/destination.ts).
    if (failedSinceSuccess.add(name).size <= (status === 403 || status === 502 ? 1 : 4))
      failures.set(name, { effect, count: (failures.get(name)?.count ?? 0) + 1 });
  }
  return failures;
}
