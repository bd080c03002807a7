// Carries out a verdict: runs its SQL, or its wait. It gives no message its outcome, and leaves its errors to `decide`.
import { setTimeout as sleep } from "node:timers/promises";
import { appliedElsewhere } from "../../message/applied-elsewhere.ts";
import { InboxError } from "../../errors.ts";
import { addNotes } from "../../message/create-message.ts";
import { errorToStore } from "../../message/error-text.ts";
import { listened, publish } from "../../observe/events.ts";
import { reasonOf } from "../../observe/reason.ts";
import { noteRefusal } from "../../store/queue/webhook-copies.ts";
import { freeIdOf } from "../claim/claiming.ts";
import type { Doubtful } from "../claim/known.ts";
import { peekAtClaims } from "../claim/peek.ts";
import { takeSecondId } from "../claim/second-id.ts";
import { awaitNoLonger, countFailure, noteUncounted } from "../failure/count-failure.ts";
import { isRefusal } from "../failure/failure.ts";
import { giveBackEndings, knownEndings } from "../failure/give-back.ts";
import { putOff } from "../failure/put-off.ts";
import { quarantineItem, quarantineWhole } from "../failure/quarantine-item.ts";
import { waitInLane } from "../failure/wait-in-lane.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { logDeclined } from "../report/report-ignored.ts";
import { claimByIdOrCopy } from "../stored-webhooks/claim-copies.ts";
import { isAnsweredNo, storesNothing } from "../stored-webhooks/webhook-rules.ts";
import type { Counting, Ending, Onward, Recorded, Setback, Step, Verdict } from "./steps.ts";

type VerdictOf<Name extends Verdict["verdict"]> = Extract<Verdict, { readonly verdict: Name }>;

/**
 * Resolves with the endings of the messages, and with how it goes on. Rejects if the store does. A crash before its SQL commits leaves the
 * messages unacknowledged, and their attempts uncounted.
 */
export async function record(context: LaneContext, verdict: Verdict): Promise<Recorded> {
  const { batch } = verdict;
  const item = batch[0]!;
  switch (verdict.verdict) {
    case "done":
      return { endings: [{ item, processed: verdict.processed }] };
    case "again":
    case "split":
      if (verdict.delayMs !== undefined) await sleep(verdict.delayMs);
      if ("error" in verdict && listened("rolled-back")) publishRollback(context, verdict);
      return { next: verdict.parts };
    case "store":
      return store(context, verdict);
    case "count":
      return { step: await count(context, verdict) };
    case "hold":
      return waitInLane(context, item, verdict);
    case "quarantine":
      if (storesNothing(item, verdict.error)) return turnAway(context, item, verdict);
      // Before the entry exists, so that no repeat finds it without the status.
      if (isRefusal(verdict.error))
        await noteRefusal(context.store, [item.digest], verdict.error.response.status);
      return quarantineItem(context, verdict);
    case "quarantine-whole":
      if (storesNothing(item))
        return turnAway(context, item, { code: "payload-conflict", error: verdict.whole.rejected.text });
      return { endings: [{ item, processed: await quarantineWhole(context, item, verdict.whole) }] };
    case "give-back":
      return { endings: giveBackEndings(context, batch, verdict) };
    case "give-way":
      return {
        endings: verdict.items.flatMap(giveWay),
        next: [batch.filter((one) => !verdict.items.includes(one))],
      };
    case "wait-for-store":
      await context.witness?.close();
      if (await context.waitForStore(verdict.error)) return verdict.ifBack;
      return { step: { trouble: "hindrance", batch, hindrance: "failed", error: verdict.error } };
    case "ignore":
      item.ignoring = true;
      addNotes(item.message, { isDeclined: true, wasAppliedElsewhere: verdict.reason === appliedElsewhere });
      logDeclined(context, item, verdict.reason);
      return { next: [batch] };
    case "claim-id":
      return claimId(context, item, verdict.ifNew);
    case "second-id": {
      const id = await takeSecondId(context, item);
      if (id === "repaired")
        return { endings: [{ item, processed: { outcome: "duplicate", settle: "ack" } }] };
      return id === "taken" ? verdict.ifTaken : { step: verdict.ifKept };
    }
  }
}

/** Returns the first step for a message in doubt. `ifRenamed` follows if its id belongs to another event, and it has taken its second id. */
export function stepInDoubt({ item, doubt }: Doubtful, ifRenamed: Onward): Step {
  const batch = [item];
  const ifKept = { at: "doubt", batch, doubt } as const;
  return doubt === "conflict" ? { verdict: "second-id", batch, ifTaken: ifRenamed, ifKept } : ifKept;
}

function publishRollback(
  { name: { consumer } }: LaneContext,
  { batch, parts, error }: Extract<Verdict, { readonly parts: unknown }>,
): void {
  publish("rolled-back", {
    consumer,
    size: batch.length,
    splitInto: parts.length,
    reason: reasonOf(error),
    error,
  });
}

async function store(context: LaneContext, { batch, failure }: VerdictOf<"store">): Promise<Recorded> {
  const [item, keeper, { error }] = [batch[0]!, context.keeper!, failure];
  const { answer, endings } = await putOff(context, item, { ...failure, isScheduled: keeper.isScheduled });
  if (answer.kind === "late") return { step: { at: "doubt", batch, doubt: "late" } };
  if (answer.kind === "exhausted")
    return { step: { trouble: "exhausted", batch, error, attempts: answer.attempts } };
  if (answer.kind === "stored") {
    keeper.onStored?.(item, error);
    keeper.soon(answer.delayMs);
  }
  return { endings };
}

async function count(context: LaneContext, { batch, failure, waitsIn }: Counting): Promise<Step> {
  const item = batch[0]!;
  const { counts, afterMs } = failure;
  if (waitsIn === "lane") item.deferrals = counts || afterMs !== undefined ? 0 : item.deferrals + 1;
  else if (!counts) await noteUncounted(context, item, failure);
  if (isAnsweredNo(item, failure.error)) await awaitNoLonger(context, item);
  const before = { attempts: item.pending?.attempts ?? 0, elapsedMs: 0 };
  return {
    trouble: "counted",
    batch,
    failure,
    waitsIn,
    count: counts ? await countFailure(context, item, failure) : before,
    workerAttempts: item.copy?.workerAttempts ?? 0,
    deferrals: item.deferrals,
    retry: context.settings.retry,
  };
}

/** An operator could apply from quarantine what the caller was refused. */
async function turnAway(
  context: LaneContext,
  item: Item,
  { code, error: cause }: Pick<VerdictOf<"quarantine">, "code" | "error">,
): Promise<Recorded> {
  if (code !== "attempts-exhausted") await awaitNoLonger(context, item);
  const error = new InboxError(code, errorToStore(cause), { cause });
  return {
    endings: [{ item, processed: { outcome: "failed", settle: "retry", retryAfterMs: 1_000, error } }],
  };
}

/** A stored webhook has shown in its trial that the handler works. A new one is stored behind the earlier ones by its receiver. */
function giveWay(item: Item): readonly Ending[] {
  if (item.pending?.run !== undefined) {
    item.pending.run.worked();
    return [];
  }
  item.line?.giveWay();
  return [{ item, processed: item.limit!.refusal, isQuiet: true }];
}

/**
 * Ends a failed message that was not claimed by its id, if another one with this id waits or is in quarantine. An id that only says that
 * the message was applied does not count: it has failed now.
 */
async function claimId(context: LaneContext, item: Item, ifNew: Setback): Promise<Recorded> {
  await freeIdOf(context, item);
  const { known = [], doubtful: [doubtful] = [] } =
    (await peekAtClaims(context, [item], claimByIdOrCopy)) ?? {};
  const refusal = item.request?.refusal;
  // A duplicate that has waited for this delivery finds the status there.
  if (known.length > 0 && refusal !== undefined)
    await noteRefusal(context.store, [item.digest], refusal.response.status);
  if (known.length > 0) return { endings: knownEndings(context, known) };
  return { step: doubtful === undefined ? ifNew : stepInDoubt(doubtful, { step: ifNew }) };
}
