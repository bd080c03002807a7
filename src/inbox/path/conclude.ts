// Takes messages that were not simply applied through the steps examine, decide, record and finish. Every way in uses this one loop.
import { errorHider } from "../../message/hide-in-errors.ts";
import type { Doubtful, Known } from "../claim/known.ts";
import { isStoreAway } from "../failure/classify-error.ts";
import { giveBackEndings, knownEndings, type Hindered } from "../failure/give-back.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { decide } from "./decide.ts";
import { examine } from "./examine.ts";
import { finishAll } from "./finish.ts";
import { record, stepInDoubt } from "./record.ts";
import type { Quarantining, Recorded, Step } from "./steps.ts";

/** Follows steps until their messages have ended, or must be tried again. Resolves with the batches to try next. Never rejects. */
export async function conclude(context: LaneContext, first: Step): Promise<readonly Batch[]> {
  const messages = first.batch.map(({ message }) => message);
  const hide = errorHider(messages, context.store.hidden);
  for (let current = first; ;) {
    // The error of a handler is classified as it was thrown. That step stores and reports nothing.
    if (!("at" in current && current.at === "work")) current = hide(current);
    const { endings = [], step, next = [] } = await advance(context, current);
    finishAll(context, endings);
    if (step === undefined) return next;
    current = step;
  }
}

async function advance(context: LaneContext, step: Step): Promise<Recorded> {
  if ("trouble" in step) {
    const verdict = decide(step);
    // After a lost connection, the error may be the handler's own.
    if (verdict.verdict === "wait-for-store" && step.trouble !== "connection-lost")
      void context.outage.failed(verdict.error, context.store.schema);
    return { step: verdict };
  }
  try {
    return "at" in step ? { step: await examine(context, step) } : await record(context, step);
  } catch (error) {
    // Giving back is the answer to such an error. It runs no SQL, so its own error is a bug.
    if ("verdict" in step && step.verdict === "give-back") throw error;
    return {
      step: { trouble: "not-recorded", batch: step.batch, error, isAway: isStoreAway(error), redo: step },
    };
  }
}

/** Gives messages back at once, so that no later message of their key can begin before they are in their place. */
export const giveBack = (context: LaneContext, batch: Batch, why: Hindered): void =>
  finishAll(context, giveBackEndings(context, batch, why));

/** Ends the messages that a claim has found to need no work. */
export function concludeKnown(context: LaneContext, known: readonly Known[]): void {
  if (known.length > 0) finishAll(context, knownEndings(context, known));
}

/** Puts messages in doubt into quarantine. One whose id belongs to another event takes its second id. Resolves with those, to be tried again. */
export async function concludeDoubtful(context: LaneContext, doubtful: readonly Doubtful[]): Promise<Batch> {
  const renamed: Item[] = [];
  for (const one of doubtful)
    renamed.push(...(await conclude(context, stepInDoubt(one, { next: [[one.item]] }))).flat());
  return renamed;
}

/** Puts a message into quarantine. If that fails, the message is not acknowledged. */
export async function quarantineNow(
  context: LaneContext,
  item: Item,
  reason: Pick<Quarantining, "code" | "error" | "attempts">,
): Promise<void> {
  await conclude(context, { verdict: "quarantine", batch: [item], ...reason });
}
