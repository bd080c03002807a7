import { carryOutGiveUp, givenUpLines, planGiveUp } from "../../operate/give-up.ts";
import { waitingGaps, type WaitingSearch, searchFields } from "../../operate/search-waiting.ts";
import { confirmAtMost, deciderOf, type DecisionOptions, type Opened } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import { doubtUnmatched } from "../flags/unmatched.ts";
import type { Io } from "../io.ts";
import { sayDoubts } from "../output/left.ts";
import { counted } from "../output/table.ts";
import { printWaiting } from "../output/waiting-rows.ts";
import { pick } from "../../util/options/option-rules.ts";

/** The options of `inbox waiting --give-up`. */
export interface GiveUpFlags extends DecisionOptions, WaitingSearch {
  readonly atMost?: number;
}

/** `inbox waiting --give-up`: moves the failed messages that match to quarantine. */
export async function giveUpWaiting(io: Io, opened: Opened, options: GiveUpFlags): Promise<void> {
  const { atMost, dryRun, json } = options;
  // The confirmed number would count for each schema again.
  if (io.manySchemas !== undefined && !dryRun)
    throw new UsageError("--give-up works with one schema. Name it with --schema. --dry-run looks in all.");
  const plan = await planGiveUp(opened, pick(options, searchFields), { atMost: dryRun ? 0 : atMost });
  const { matched: count, examples } = plan.preview;
  if (count === 0) await doubtUnmatched(io, opened, { in: "waiting", filter: options });
  const fit = counted(count, "failed message matches", "failed messages match");
  const refused = "Nothing was quarantined.";
  if (!json && count > 0 && (dryRun || atMost === undefined)) printWaiting(io, examples, undefined);
  sayDoubts(io, waitingGaps(plan.preview));
  if (count > 0 && (!dryRun || atMost !== undefined))
    await confirmAtMost(io, atMost, { fit, count, verb: "quarantine", refused });
  let result = plan.preview;
  if (dryRun || count === 0) {
    io.say(`${fit}. ${refused}`);
    if (count > 0) io.say(`To give up, leave out --dry-run, and give --at-most ${count} and --why.`);
  } else {
    const onProgress = (done: number): void => io.status(`${done} of ${count}`);
    result = await carryOutGiveUp(opened, plan, { ...(await deciderOf(io, options)), onProgress });
  }
  if (json) io.print(JSON.stringify(result));
  for (const line of givenUpLines(result)) io.say(line);
  if (result.running > 0) io.end(exitCodes.foundSomething);
}
