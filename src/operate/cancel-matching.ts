import { checkOptions } from "../util/options/option-rules.ts";
import { transaction } from "../store/connection.ts";
import { cancelFound, lockEffects, unpackUpTo, type FoundEffect } from "../store/effects/cancel-many.ts";
import type { CancelAnswer } from "../store/effects/cancel.ts";
import { amendDecisionIn, insertDecision, type Decider } from "../store/quarantine/decision.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { atMostIn, limitFields, tooMany } from "./admin-fields.ts";
import { checkedDecider } from "./decider.ts";
import {
  cancelGaps,
  planCancel,
  type CancelPlan,
  type CancelPreview,
  type CancelSearch,
} from "./plan-cancel.ts";
import type { Reader } from "./search-waiting.ts";
import { shownItem } from "./shown-set.ts";

/** The limit of a cancellation by a filter. */
export interface CancelMatchingOptions {
  /** Nothing is cancelled if more effects match. Only a dry run can do without it. */
  readonly atMost?: number | undefined;
  /** Counts what matches, and cancels nothing. Default false. */
  readonly dryRun?: boolean | undefined;
}

/** What `cancelMatching` has done. */
export interface CancelledMatching extends CancelPreview {
  /** How many effects got each answer of `cancel`. `changed`: replaced or repaired since the search, and left as they are. All are 0 in a dry run. */
  readonly answers: Readonly<Record<CancelAnswer | "changed", number>>;
  /** The ids of the first 1,000 effects with the answer `may-have-been-sent`. */
  readonly mayHaveBeenSent: readonly string[];
  /** True if every payload was searched, and every effect that matches is cancelled. */
  readonly isComplete: boolean;
}

type Answers = CancelledMatching["answers"];

/** What each answer means, for people. */
const answerTexts: Readonly<Record<keyof Answers, readonly [name: string, meaning: string]>> = {
  cancelled: ["Cancelled", "They have not arrived, and will not be sent."],
  "may-have-been-sent": [
    "May have been sent",
    "They are not tried again. Ask the destination whether they arrived.",
  ],
  "already-sent": ["Already sent", "The destination has confirmed them. A resend of them is stopped."],
  unknown: ["Unknown", "They were deleted meanwhile."],
  changed: ["Changed", "They were replaced or repaired meanwhile, so they are not cancelled."],
};

const noAnswers: Answers = {
  cancelled: 0,
  "may-have-been-sent": 0,
  "already-sent": 0,
  unknown: 0,
  changed: 0,
};

/** The result of a cancellation. Without answers, that of a dry run. */
export function cancelResult(
  preview: CancelPreview,
  answers: Answers = noAnswers,
  mayHaveBeenSent: readonly string[] = [],
): CancelledMatching {
  const isComplete = answers.cancelled === preview.matched && cancelGaps(preview).length === 0;
  return { ...preview, answers, mayHaveBeenSent, isComplete };
}

/** Cancels what a search has found. Each part commits together with the decision's counts, and a second run finds what a killed run has left. */
export async function carryOutCancel(
  reader: Reader,
  { search, preview, parts, shown }: CancelPlan,
  { onProgress, ...decider }: Decider & { readonly onProgress?: (done: number) => void },
): Promise<CancelledMatching> {
  const queue = destinationQueue(search.destination);
  const subject = { ...search, text: search.text && "(not stored)", matched: shown.size, cancelled: 0 };
  const isShown = (position: string, revision: string | null | undefined): boolean =>
    shown.has(shownItem(position, revision ?? undefined));
  const doubtful: string[] = [];
  let done: { readonly decision?: string; readonly answers: Answers } = { answers: noAnswers };

  /** Resolves with the effects that it has skipped, because they are locked or gone. */
  async function cancelPart(part: readonly FoundEffect[]): Promise<readonly FoundEffect[]> {
    // A transaction may run twice, so it changes no variable outside it.
    const result = await transaction(reader.store, async (tx) => {
      const locked = await lockEffects(tx, part);
      const [chosen, skipped] = [[] as FoundEffect[], [] as FoundEffect[]];
      for (const effect of part) {
        const row = locked.get(effect[0]);
        if (row === undefined && part.length > 1) skipped.push(effect);
        // A new state or error does not make a wrong effect right. A replacement may.
        else if (row === undefined || isShown(row.position, row.revision)) chosen.push(effect);
      }
      const answered = await cancelFound(tx, { queue, by: decider.by }, chosen);
      const answers = { ...done.answers };
      for (const { answer } of answered) answers[answer]++;
      answers.changed += part.length - skipped.length - answered.length;
      const decision =
        done.decision ?? (await insertDecision(tx, decider, { kind: "cancel", queue, subject }));
      await amendDecisionIn(
        tx,
        decision,
        Object.fromEntries(Object.entries(answers).filter(([, count]) => count > 0)),
      );
      return { decision, answers, answered, skipped };
    });
    done = result;
    for (const { id, answer } of result.answered)
      if (answer === "may-have-been-sent" && doubtful.length < 1_000) doubtful.push(id);
    onProgress?.(Object.values(done.answers).reduce((sum, count) => sum + count));
    return result.skipped;
  }

  const effectsIn = (part: string): readonly FoundEffect[] => JSON.parse(part) as FoundEffect[];
  const skipped: string[] = [];
  if (shown.size > 0) await unpackUpTo(reader.store, queue, effectsIn(parts.at(-1)!).at(-1)![0]);
  for (const part of parts) {
    const effects = effectsIn(part).filter(([position, , , revision]) => isShown(position, revision));
    if (effects.length > 0) skipped.push(JSON.stringify(await cancelPart(effects)));
  }
  // Last, because a relay would send the others while this waits.
  for (const part of skipped) for (const effect of effectsIn(part)) await cancelPart([effect]);
  return cancelResult(preview, done.answers, doubtful);
}

/** `Admin.cancelMatching`. */
export async function cancelMatching(
  reader: Reader,
  { search, options = {} }: { readonly search: CancelSearch; readonly options?: CancelMatchingOptions },
  decider: Decider,
): Promise<CancelledMatching> {
  checkOptions("cancelMatching: ", options, limitFields);
  const checked = checkedDecider(decider);
  const atMost = atMostIn(options, "cancelMatching needs atMost: how many effects may match.");
  const plan = await planCancel(reader, search, { atMost: options.dryRun ? 0 : atMost });
  const { matched } = plan.preview;
  if (matched > atMost) throw tooMany(`${matched} effects`, atMost, "cancelled");
  return options.dryRun ? cancelResult(plan.preview) : carryOutCancel(reader, plan, checked);
}

/** A line for each answer that occurred. */
export const answerLines = ({ answers }: CancelledMatching): readonly string[] =>
  Object.entries(answerTexts).flatMap(([answer, [name, meaning]]) => {
    const count = answers[answer as keyof Answers];
    if (count === 0) return [];
    return `${name}: ${count.toLocaleString("en-US")}. ${meaning}`;
  });
