import { createLog } from "../observe/log.ts";
import { checkTarget, withAddress } from "../outbox/check-effect.ts";
import { explainUnknown } from "../outbox/explain-unknown.ts";
import { asLatestRuns } from "../outbox/timer-id.ts";
import { transaction, undone } from "../store/connection.ts";
import { cancelEffect, type CancelAnswer, type ChangeIn } from "../store/effects/cancel.ts";
import { insertDecision, type Decider } from "../store/quarantine/decision.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import type { Store } from "../store/store.ts";
import { checkedDecider } from "./decider.ts";
import type { EffectName } from "./effect-results.ts";
import { resendWaits } from "../store/history/resend-effects.ts";

/** The answer of a cancellation for people. To a program, an effect whose resend was stopped is `already-sent`. */
export type CancelEnd = CancelAnswer | "resend-stopped";

/** Cancels an effect or stops its resend, and records who did, unless it is unknown or sent. With `"dry run"` it only answers. */
export async function cancelOrStop(
  store: Store,
  name: EffectName,
  by: Decider | "dry run",
): Promise<CancelEnd> {
  const decider = by === "dry run" ? undefined : checkedDecider(by);
  const effect = withAddress((await asLatestRuns(store, [checkTarget(undefined, name)]))[0]!);
  const { destination, tenant, producer, id } = effect;
  return transaction<CancelEnd>(store, async (connection) => {
    const query: ChangeIn["query"] = async (text, values) => ({ rows: await connection.rows(text, values) });
    const stopsResend = await resendWaits(connection, effect.digest);
    const answer = await cancelEffect({ store, query, by: decider?.by }, effect);
    if (answer === "unknown")
      await explainUnknown({ store, query }, effect, { log: createLog(), usual: effect });
    const end: CancelEnd = stopsResend ? "resend-stopped" : answer;
    if (decider === undefined || end === "unknown" || end === "already-sent") return undone(end);
    const subject = { destination, tenant, producer, effect: id, answer };
    await insertDecision(connection, decider, {
      kind: "cancel",
      queue: destinationQueue(destination),
      subject,
    });
    return end;
  });
}
