import type { Command } from "commander";
import { findIgnored, type ApplyCounts, type ApplyReport } from "../../consumer/apply-ignored.ts";
import { homeName, isSchemaStores } from "../../store/many-schemas/schema-stores.ts";
import { confirmAtMost, deciderOf, decisionCommand, neededModule, type DecisionOptions } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import { refuseUnknownNames } from "../flags/named.ts";
import { routeOption, time, wholeNumber } from "../flags/options.ts";
import type { Io } from "../io.ts";
import { doubtsOption, sayDoubts, sayLeft } from "../output/left.ts";
import { unconfirmedLines } from "../output/replay-output.ts";
import { counted, countsOf } from "../output/table.ts";
import { adviser, type Advise } from "../output/with-module.ts";

interface Options extends DecisionOptions {
  readonly route?: string;
  readonly type?: string;
  readonly since?: Date;
  readonly until?: Date;
  readonly atMost?: number;
}

const notes = `
Runs the module's handler, oldest message first. Each message is applied once,
even if you run the command again or the sender redelivers it. Deploy the new
handler first, so that your service stops ignoring these messages.

The command skips a message that is still ignored, was erased or superseded, or
has since been handled by a route. A message that fails stays ignored, and so do
later messages with its key. Your service applies a waiting message later.

Examples:
  $ inbox history apply --module shop.ts --type refund.created --dry-run
  $ inbox history apply --module shop.ts --type refund.created --at-most 3 \\
      --why "refunds have a handler now"

Exit code 3: the route is paused, the history has a gap, or a message failed, is
waiting, is in quarantine or came after the count. With --type, also if the
handler still ignores one. What the cleanup has deleted is a gap too, unless
--since begins after it.`;

/** `inbox history apply`: gives ignored messages to their route's handler. */
export const historyApplyCommand = (io: Io): Command =>
  decisionCommand("apply", "backfill: run a route's handler on messages that it ignored", notes)
    .addOption(routeOption())
    .option("--type <type>", "only messages of this type")
    .option("--since <time>", "only messages ignored at or after this time", time)
    .option("--until <time>", "only messages ignored before this time", time)
    .option("--at-most <n>", "run nothing if more messages match", wholeNumber(0, 1e12))
    .addOption(doubtsOption("a gap in the history, or messages of --type that are still ignored"))
    .action((options: Options) => applyIgnored(io, options));

async function applyIgnored(io: Io, options: Options): Promise<void> {
  const { since: from, until, type, atMost, schema, json } = options;
  const module = neededModule(io);
  const advise = adviser(io, schema);
  const { name } = module.route(options.route);
  const { consumer, parts } = await module.connect(io, "existing");
  const many = isSchemaStores(parts.store) ? parts.store : undefined;
  // What the schema `inbox` has ignored counts for the schema of its tenant.
  if (many && schema === homeName) {
    if (io.manySchemas) return;
    throw new UsageError(
      "The consumer has many schemas. Name the schema of a tenant, or leave out --schema.",
    );
  }
  const home = many && { store: many.home, others: await many.list() };
  const place = { route: parts.routes.get(name)!, store: await consumer.store(schema), home };
  await refuseUnknownNames(io, place.store);
  const ignored = await findIgnored(place, { from, until, type });
  const { wouldRun, leftOut, gaps, start } = ignored;
  const askAgain = "Ask the sender again for messages that were ignored then, or begin later with --since.";
  sayDoubts(io, [
    start &&
      `The history begins at ${start.toISOString()}, because the cleanup has deleted the rest. ${askAgain}`,
    gaps.length > 0 && `The history is not complete. ${gaps.join(" ")} ${askAgain}`,
  ]);
  if (wouldRun === 0 && countsLine(leftOut) === "")
    io.say(`No ignored message fits. See their types: ${advise("history list")} --outcome ignored`);
  const fit = `${counted(wouldRun, "ignored message", "ignored messages")} would run`;
  const doubtIgnored = ({ stillIgnored }: ApplyCounts): void =>
    sayDoubts(io, [
      type !== undefined &&
        stillIgnored > 0 &&
        "The module still ignores messages of this type. Give it a handler for them.",
    ]);
  if (options.dryRun || wouldRun === 0) {
    if (json) io.print(JSON.stringify({ wouldRun, ...leftOut }));
    else io.print([fit, countsLine(leftOut)].filter(Boolean).join(". Left out: ") + ".");
    if (wouldRun > 0) io.say(`To run, leave out --dry-run, and give --at-most ${wouldRun} and --why.`);
    if (!options.dryRun) doubtIgnored(leftOut);
    return;
  }
  await confirmAtMost(io, atMost, { fit, count: wouldRun, verb: "run", refused: "Nothing was run." });
  const report = await ignored.apply(await deciderOf(io, options), io.say);
  if (json) io.print(JSON.stringify(report));
  io.say(
    `Decision ${report.decision}: ${[`${report.applied} applied`, countsLine(report)].filter(Boolean).join(", ")}.`,
  );
  sayLeft(io, adviceFor(report, advise));
  doubtIgnored(report);
}

const countsLine = (counts: ApplyCounts): string =>
  countsOf({
    "still ignored by the handler": counts.stillIgnored,
    "applied, stored or discarded before": counts.known,
    erased: counts.erased,
    superseded: counts.superseded,
    "waiting behind their key": counts.waiting,
    late: counts.late,
    "in quarantine": counts.quarantined,
    failed: counts.failed,
    "held back behind a failed one": counts.heldBack,
  });

const adviceFor = (report: ApplyReport, advise: Advise): readonly string[] =>
  [
    report.paused &&
      "The consumer or its route is paused, so the rest stays ignored. Resume it, and run this command again.",
    ...unconfirmedLines({ uncounted: report.uncounted, unmet: 0 }),
    report.failed > 0 &&
      "What has failed or was held back stays ignored. Remove the cause, and run this command again.",
    report.waiting > 0 &&
      "Your service gets the waiting messages. If it still has the old handler, it ignores them again, so check later with --dry-run.",
    report.late > 0 &&
      `A late message is older than the ids that are kept. Unless it was applied back then: ${advise("quarantine retry")} --late`,
    report.quarantined > 0 && `See: ${advise("quarantine list")}`,
  ].filter((line) => line !== false);
