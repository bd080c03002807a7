import { answerLines, cancelResult, carryOutCancel } from "../../operate/cancel-matching.ts";
import { cancelGaps, noFilterText, planCancel, type CancelSearch } from "../../operate/plan-cancel.ts";
import { confirmAtMost, deciderOf, type DecisionOptions, type Opened } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { doubtUnmatched } from "../flags/unmatched.ts";
import type { Io } from "../io.ts";
import { sayDoubts, sayLeft } from "../output/left.ts";
import { cell, counted } from "../output/table.ts";
import { printWaiting } from "../output/waiting-rows.ts";
import { showValue } from "../../util/show-value.ts";
import { pick } from "../../util/options/option-rules.ts";
import { searchFields } from "../../operate/search-waiting.ts";

/** The options of `inbox cancel`. */
export interface CancelOptions extends DecisionOptions, CancelSearch {
  readonly atMost?: number;
}

function filterText({ destination: _, ...filter }: CancelSearch): string {
  const parts = Object.entries<string | Date | undefined>({ ...filter }).flatMap(([name, value]) =>
    value === undefined
      ? []
      : `${name} ${value instanceof Date ? value.toISOString() : showValue(value, 200)}`,
  );
  return parts.join(", ") || noFilterText;
}

/** `inbox cancel` without an id: cancels all waiting effects that match. */
export async function cancelByFilter(io: Io, opened: Opened, options: CancelOptions): Promise<void> {
  const { destination, atMost, dryRun, json } = options;
  const search = { ...pick(options, searchFields), destination };
  const plan = await planCancel(opened, search, { atMost: dryRun ? 0 : atMost });
  const { matched: count, examples } = plan.preview;
  if (count === 0) await doubtUnmatched(io, opened, { in: "waiting", filter: search });
  const fit = counted(count, "waiting effect matches", "waiting effects match");
  io.say(`Destination: ${cell(destination)}. Filter: ${filterText(plan.search)}.`);
  if (!json && count > 0 && (dryRun || atMost === undefined)) printWaiting(io, examples, undefined);
  for (const line of plan.preview.warnings) io.say(line);
  const gaps = cancelGaps(plan.preview);
  if (plan.preview.quarantined > 0) sayLeft(io, gaps);
  else sayDoubts(io, gaps);
  if (count > 0 && (!dryRun || atMost !== undefined))
    await confirmAtMost(io, atMost, { fit, count, verb: "cancel", refused: "Nothing was cancelled." });
  if (dryRun || count === 0) {
    if (json) io.print(JSON.stringify(cancelResult(plan.preview)));
    io.say(`${fit}. Nothing was cancelled.`);
    if (count > 0) io.say(`To cancel, leave out --dry-run, and give --at-most ${count} and --why.`);
    return;
  }
  const onProgress = (done: number): void => io.status(`${done} of ${count}`);
  const result = await carryOutCancel(opened, plan, { ...(await deciderOf(io, options)), onProgress });
  if (json) io.print(JSON.stringify(result));
  else for (const id of result.mayHaveBeenSent) io.print(`may-have-been-sent ${cell(id, 1_024)}`);
  for (const line of answerLines(result)) io.say(line);
  if (result.answers.cancelled < count) io.end(exitCodes.foundSomething);
}
