import { waitAfter } from "../../queue/wait-after.ts";
import { putOffMessage, type PutOffAnswer } from "../../store/queue/put-off.ts";
import { hasStandInKey, hasTickKey } from "../../message/keyless.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Ending } from "../path/steps.ts";
import { storedMessage } from "../stored-message.ts";
import { leaveFollowers, orderAfter } from "../key-order.ts";
import { causeOf, isRefusal, type Failure } from "./failure.ts";
import { isStoredWebhook } from "../stored-webhooks/webhook-rules.ts";
import { columnsOf, type StateColumns } from "../../store/queue/webhook-state.ts";
import { storedError } from "./stored-error.ts";

/**
 * Moves a failed message to the waiting queue, or schedules its next attempt there. The message has no ending if the answer is `exhausted`
 * (no attempts left) or `late` (its id may have been deleted meanwhile). Rejects if the store does.
 */
export async function putOff(
  context: LaneContext,
  item: Item,
  failure: Failure & { readonly isScheduled?: boolean | undefined },
): Promise<{ readonly answer: PutOffAnswer; readonly endings: readonly Ending[] }> {
  const { retry, limits } = context.settings;
  const { error, code, afterMs } = failure;
  const { pending } = item;
  const isWebhook = isStoredWebhook(item);
  // A message without a key that asks for a delay may be waiting for a later one of its partition. Ticks stay in order.
  const givesWay = afterMs !== undefined && hasStandInKey(item.message) && !hasTickKey(item.message);
  const park =
    !givesWay && orderAfter(context.settings, item) === "park-key" && item.message.key !== undefined;
  const counts = failure.counts && pending?.run?.excuses("failure") !== true;
  const cause = causeOf({ code, counts });
  const deferrals = pending?.deferrals ?? 0;
  const run = park || code === "payload-key-missing" || code === "crashed" ? undefined : pending?.run;
  const verdict = run?.judge({
    cause,
    deferrals,
    isRefused: isRefusal(error),
    isScheduled: failure.isScheduled === true,
  });
  if (verdict?.isExtra === true) {
    run!.failed(verdict);
    return { answer: { kind: "known" }, endings: [] };
  }
  // A route that keeps no order has no verdict. Its refusals must not hold the key either, or new webhooks would get 202.
  const state = verdict?.state ?? (isWebhook && !park && isRefusal(error) ? "overtaken" : undefined);
  const columns: StateColumns =
    state === undefined
      ? { code, deferrals: cause === "outside" ? deferrals + 1 : 0 }
      : columnsOf(state, { code, counts, deferrals });
  const policies = limits.isPatient ? retry : { ...retry, webhookPatienceMs: 0 };
  const answer = await putOffMessage(context.store, context.name, {
    message: storedMessage(item),
    position: item.position,
    pending: pending && { lease: pending.grant, position: pending.position, attempts: pending.attempts },
    ...columns,
    error: storedError(context.store, error),
    counts,
    park,
    delayAfter(attempts, elapsedMs, isRetried) {
      const work = isWebhook ? "webhook" : "message";
      const counted = { attempts, elapsedMs, isRetried, deferrals: columns.deferrals };
      const inLine = { limits: verdict, isOvertaken: !counts && columns.overtakenAs !== undefined };
      const wait = waitAfter(policies, { work, cause, askedMs: afterMs, ...counted, ...inLine });
      if (wait !== "quarantine") return wait;
      return failure.awaitsLetter === true ? retry.uncounted.maxDelayMs : undefined;
    },
  });
  if (answer.kind !== "late" && (park || answer.kind === "gone")) leaveFollowers(context, item);
  const ends = (processed: Processed) => ({ answer, endings: [{ item, processed }] });
  switch (answer.kind) {
    case "stored": {
      run?.failed(verdict!, answer.delayMs);
      const attempts = counts ? answer.attempts : undefined;
      return ends({ outcome: "stored", settle: "ack", waitsFor: "attempt", error, attempts });
    }
    case "known":
      return ends({ outcome: "stored", settle: "ack" });
    case "duplicate":
      return ends({ outcome: "duplicate", settle: "ack" });
    case "gone":
      return { answer, endings: [{ item, staysIn: "queue" }] };
    case "exhausted":
    case "late":
      return { answer, endings: [] };
  }
}
