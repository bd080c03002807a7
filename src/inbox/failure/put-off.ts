import { storedOrigin } from "../../message/origin.ts";
import { waitAfter } from "../../queue/wait-after.ts";
import { putOffMessage, type PutOffAnswer } from "../../store/queue/put-off.ts";
import type { StoredMessage } from "../../store/queue/stored-message.ts";
import { hasMetHandler } from "../handlers/ignoring.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { settle } from "../settle.ts";
import { leave, leaveFollowers, orderAfter } from "./blocked-keys.ts";
import { causeOf, isRefusal, type Failure } from "./failure-policy.ts";
import { headersOf, isStoredWebhook } from "../stored-webhooks/webhook-rules.ts";
import { columnsOf, type StateColumns } from "../../store/queue/webhook-state.ts";
import { storedError } from "./stored-error.ts";

/** An item with its body, as the store keeps it. */
export const storedMessage = ({ message, ...item }: Item): StoredMessage => ({
  digest: item.digest,
  tenant: item.tenant,
  producer: item.producer,
  id: item.id,
  fingerprint: item.fingerprint,
  sentAt: item.sentAt,
  source: item.source,
  key: message.key,
  type: message.type,
  time: message.time,
  headers: headersOf({ ...item, message }),
  payload: message.bytes,
  isForHandler: item.hasHandler || hasMetHandler(message),
  ...storedOrigin(message.origin),
});

/**
 * Moves a failed message to the waiting queue, or schedules its next attempt there, and settles it. It
 * settles nothing if the answer is `exhausted` (no attempts left) or `late` (its id may have been deleted
 * meanwhile). Rejects if the store does.
 */
export async function putOff(
  context: LaneContext,
  item: Item,
  failure: Failure & { readonly isScheduled?: boolean | undefined },
): Promise<PutOffAnswer> {
  const { retry, limits } = context.settings;
  const { error, code, afterMs } = failure;
  const { pending } = item;
  const isWebhook = isStoredWebhook(item);
  const park = orderAfter(context.settings, item) === "park-key" && item.message.key !== undefined;
  const counts = failure.counts && pending?.run?.excuses("failure") !== true;
  const cause = causeOf({ code, counts });
  const deferrals = pending?.deferrals ?? 0;
  const run = park || code === "payload-key-missing" ? undefined : pending?.run;
  const verdict = run?.judge({
    cause,
    deferrals,
    isRefused: isRefusal(error),
    isScheduled: failure.isScheduled === true,
  });
  if (verdict?.isExtra === true) {
    run!.failed(verdict);
    return { kind: "known" };
  }
  const columns: StateColumns =
    verdict === undefined
      ? { code, deferrals: cause === "outside" ? deferrals + 1 : 0 }
      : columnsOf(verdict.state, { code, counts, deferrals });
  const policies = limits.isPatient ? retry : { ...retry, webhookPatienceMs: 0, copyPatienceMs: 0 };
  const answer = await putOffMessage(context.store, context.name, {
    message: storedMessage(item),
    position: item.position,
    pending: pending && { lease: pending.grant, position: pending.position, attempts: pending.attempts },
    ...columns,
    error: storedError(context.store, error),
    counts,
    park,
    delayAfter(attempts, elapsedMs, { isCopy, isRetried }) {
      const work = isCopy ? "copy" : isWebhook ? "webhook" : "message";
      const counted = { attempts, elapsedMs, isRetried, deferrals: columns.deferrals };
      const inLine = { limits: verdict, isOvertaken: !counts && columns.overtakenAs !== undefined };
      const wait = waitAfter(policies, { work, cause, askedMs: afterMs, ...counted, ...inLine });
      return wait === "quarantine" ? undefined : wait;
    },
  });
  if (answer.kind === "late") return answer;
  if (park || answer.kind === "gone") leaveFollowers(context, item);
  if (answer.kind === "stored") {
    run?.failed(verdict!, answer.delayMs);
    const attempts = counts ? answer.attempts : undefined;
    settle(context, item, { outcome: "stored", settle: "ack", waitsFor: "attempt", error, attempts });
  } else if (answer.kind === "known") settle(context, item, { outcome: "stored", settle: "ack" });
  else if (answer.kind === "duplicate") settle(context, item, { outcome: "duplicate", settle: "ack" });
  else if (answer.kind === "gone") leave(context, item);
  return answer;
}
