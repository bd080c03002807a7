// The run of a timer may wait for the very message that moves or cancels the timer. So this check comes after the wait for the key.
import { suffixOf, timerOf } from "../../outbox/timer-id.ts";
import { liveSuffixes } from "../../store/effects/timers.ts";
import { InboxStatement } from "../../store/transaction/own-role.ts";
import type { Claim } from "../attempt/attempt-progress.ts";
import { isTimerRun } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** Counts the runs whose timers have been set again or cancelled as superseded, so that no handler gets them. */
export async function withoutStaleRuns({ store }: LaneContext, claim: Claim): Promise<Claim> {
  const { tx, claimed } = claim;
  const runs = claimed.open.filter(isTimerRun);
  const live = await liveSuffixes(
    { store, query: (text, values) => tx.query(new InboxStatement(text, values)) },
    { timers: runs.map(({ message }) => timerOf(message)!), messages: runs.map(({ digest }) => digest) },
  );
  const stale = runs.filter(({ message, id }) => {
    const timer = timerOf(message)!;
    return live.has(timer) && live.get(timer) !== suffixOf(id);
  });
  if (stale.length === 0) return claim;
  const open = claimed.open.filter((item) => !stale.includes(item));
  const known = [...claimed.known, ...stale.map((item) => ({ item, as: "superseded" as const }))];
  return { ...claim, claimed: { ...claimed, open, known } };
}
