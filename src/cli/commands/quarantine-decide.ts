import type { Command } from "commander";
import { InboxError } from "../../errors.ts";
import { printable } from "../../util/show-value.ts";
import type { Admin } from "../../operate/admin-types.ts";
import type { DecisionKind, QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import { confirmCount, deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import { doubtUnmatched } from "../flags/unmatched.ts";
import type { Io } from "../io.ts";
import { doubtsOption, sayLeft } from "../output/left.ts";
import { wholeNumber } from "../flags/options.ts";
import { addFilter } from "../flags/quarantine-filter.ts";
import { counted, printRows, tableWithTexts, withRoute } from "../output/table.ts";
import { entryColumns, groupCells } from "./quarantine-list.ts";
import { listQuarantine } from "../../store/quarantine/list-quarantine.ts";
import type { QuarantineRow } from "../../store/quarantine/quarantine-row.ts";
import { checkedDecider } from "../../operate/decider.ts";
import { finishDecision } from "../../operate/finish-decision.ts";
import { decideMany } from "../../store/quarantine/decide.ts";
import { countByRoute, countEncoded, encodedText, selectedIds } from "../../store/quarantine/selection.ts";
import { renewAdvice } from "../../operate/describe-fate.ts";
import { fateOf } from "../../store/quarantine/fate.ts";
import { unansweredIds, unansweredText } from "../../store/quarantine/unanswered.ts";
import { isRowId } from "../../store/safe-text.ts";
import type { Store } from "../../store/store.ts";
import { pick } from "../../util/options/option-rules.ts";
import { quarantineFields } from "../../operate/admin-fields.ts";
import { stopSignal } from "../service/stop-signals.ts";

interface Options extends QuarantineFilter, DecisionOptions {
  readonly all?: true;
  readonly late?: true;
  readonly notArrived?: true;
  readonly expected?: number;
}

const about = {
  retry: `
A retried entry keeps its place, ahead of waiting messages with the same key. A
malformed delivery is parsed again with its source's format. Its entry stays
open until a run or a worker with that format has read it.

An effect that may have arrived longer ago than its retry.idempotencyWindowMs
needs --not-arrived, because its destination could act twice. Ask the
destination first. Without that option, a filter leaves such effects out.`,
  discard: `
Discarded messages are never processed, and their redeliveries are still
recognized. Later messages with the same key continue.

If an effect may have arrived and its destination has a resultRoute, ask the
destination first. Then pass --not-arrived, or use "inbox quarantine settle".
Without that option, a filter leaves such effects out.`,
};

const notes = (verb: keyof typeof about): string => `${about[verb]}

Pass entry ids, or select open entries with a filter. With a filter, count the
matches with --dry-run, then confirm the number with --expected. If the number
differs, nothing changes.

If two people decide about one entry, the first decision wins. If an entry
without an id has the same payload as a repaired one, a retry of its group skips
it. If it is not a duplicate, retry it by its number.

Examples:
  $ inbox quarantine ${verb} 17 --why "..."
  $ inbox quarantine ${verb} --route refunds --dry-run
  $ inbox quarantine ${verb} --group 0f3a5c7e9b1d2f4a --dry-run
  $ inbox quarantine ${verb} --group 0f3a5c7e9b1d2f4a --expected 40 --why "..."

Exit code 3: some matching entries could not be retried or discarded, or the
filter names something unknown.`;

/** `inbox quarantine retry`: messages are handled again, effects are sent again. */
export const quarantineRetryCommand = (io: Io): Command =>
  decideCommand(io, "retry", "process entries again, unchanged").option(
    "--late",
    "retry late messages; first check that they were never applied",
  );

/** `inbox quarantine discard`: nothing more happens to the entries. */
export const quarantineDiscardCommand = (io: Io): Command =>
  decideCommand(io, "discard", "close entries without processing them");

const decideCommand = (io: Io, verb: keyof typeof about, description: string): Command =>
  addFilter(decisionCommand(verb, description, notes(verb)))
    .argument("[ids...]", "entry ids, as shown by inbox quarantine list")
    .option("--all", "all open entries")
    .option("--not-arrived", "confirm that the destination never received these effects")
    .option("--expected <n>", "the number of entries that you expect to match", wholeNumber(0, 2_147_483_647))
    .addOption(doubtsOption("an unknown name in a filter"))
    .action((ids: readonly string[], options: Options) => {
      const filter = pick(options, quarantineFields);
      const filtered = Object.values(filter).some((part) => part !== undefined);
      const ways = [ids.length > 0, filtered, options.all === true].filter(Boolean).length;
      if (ways === 0)
        throw new UsageError("Say which entries: by id, with a filter such as --group, or --all.");
      if (ways > 1) throw new UsageError("Give either ids, or a filter, or --all.");
      return withStore(io, options, async (opened) => {
        const { admin, store } = opened;
        const work: Work = { io, admin, store, kind: options.late ? "apply" : verb, verb, options };
        if (ids.length > 0) return options.dryRun ? previewEach(work, ids) : decideEach(work, ids);
        const encoded = await countEncoded(store, filter);
        const open = await admin.countQuarantine(filter);
        if (encoded + open === 0) await doubtUnmatched(io, opened, { in: "quarantine", filter });
        // A decision would record the unknown name, and make it known to the next run.
        if (io.exitCode() !== exitCodes.fine && !options.dryRun) return io.say("Nothing was decided.");
        const unanswered = await unansweredIds(store, filter, { ...options, kind: work.kind });
        sayLeft(io, [
          encoded > 0 && encodedText(encoded),
          unanswered.length > 0 && unansweredText(work.kind, unanswered.length),
        ]);
        if (options.dryRun) return previewMany(work, filter, { encoded, unanswered: unanswered.length });
        // --late asks for the late messages only.
        const left = work.kind === "retry" ? await countNotRetryable(admin, filter) : 0;
        await decideMatching(work, filter, new Set(unanswered));
        sayLeft(io, [left > 0 && notRetryableText(left)]);
      });
    });

interface Work {
  readonly io: Io;
  readonly admin: Admin;
  readonly store: Store;
  readonly kind: DecisionKind;
  readonly verb: string;
  readonly options: Options;
}

const matches = (count: number): string => counted(count, "open entry matches", "open entries match");

async function previewEach({ io, admin, store, kind, options }: Work, ids: readonly string[]): Promise<void> {
  const { json } = options;
  for (const id of ids) {
    const entry = await admin.show(id);
    if (entry === undefined) {
      io.say(`There is no entry ${printable(id)} in quarantine.`);
      io.end(exitCodes.failed);
      continue;
    }
    const { body: _, repaired: __, ...row } = entry;
    printRows<QuarantineRow>(io, [row], { json, none: "", cells: entryColumns([row]) });
  }
  const unanswered = await unansweredIds(store, { ids }, { ...options, kind });
  sayLeft(io, [unanswered.length > 0 && unansweredText(kind, unanswered.length)]);
}

async function previewMany(
  { io, admin, kind, options }: Work,
  filter: QuarantineFilter,
  { encoded, unanswered }: Readonly<Record<"encoded" | "unanswered", number>>,
): Promise<void> {
  const fitting = await admin.countQuarantine(filter, kind, { notArrived: true });
  const entries = Math.max(fitting - unanswered, 0);
  const groups = await admin.groupQuarantine(filter, 1_000);
  if (options.json) io.print(JSON.stringify({ entries, groups }));
  else if (groups.length > 0) io.print(tableWithTexts(groups, withRoute(groups, groupCells)));
  io.say(`${matches(entries)}.${entries === 0 ? "" : ` To decide about them, add --expected ${entries}.`}`);
  const left = groups.reduce((sum, { count }) => sum + count, 0) - entries - encoded - unanswered;
  if (left > 0) io.say(notRetryableText(left));
}

/** A discard can take every open entry that no other decision has taken. */
const countNotRetryable = async (admin: Admin, filter: QuarantineFilter): Promise<number> =>
  (await admin.countQuarantine(filter, "discard", { notArrived: true })) -
  (await admin.countQuarantine(filter, "retry", { notArrived: true }));

const notRetryableText = (count: number): string =>
  `${counted(count, "other entry", "other entries")} cannot be retried like this. Late messages need --late. Messages without an id, and ` +
  "second payloads of applied messages, need a repair. Malformed ones that were retried wait for a run of their source, " +
  "and those with the payload of a repaired one must be retried by their number. If a replay could not read them, run the replay again.";

/** Decides about each entry by itself. One that is refused does not stop the others. */
async function decideEach({ io, admin, store, kind, options }: Work, ids: readonly string[]): Promise<void> {
  const decider = { ...(await deciderOf(io, options)), notArrived: options.notArrived };
  for (const id of ids) {
    try {
      // First, because a message that is applied no longer has a route.
      const [{ route } = {}] = await listQuarantine(store, { ids: [id], status: "all" });
      const fate = kind !== "discard" && isRowId(id) ? await fateOf(store, id) : undefined;
      const expires = fate?.isPastLifetime === true;
      const decision = await admin.decide(kind, id, decider);
      if (options.json) io.print(JSON.stringify({ id, decision, kind, route }));
      const which = `Entry ${printable(id)}${route === undefined ? "" : ` of the route ${printable(route)}`}`;
      if (expires) io.end(exitCodes.foundSomething);
      if (fate?.mustBeSettled === true)
        io.say(
          `${which}: it is cancelled or expired, but may have arrived, so it returns to quarantine. Ask the destination, and use inbox quarantine settle.`,
        );
      else if (expires)
        io.say(`${which}: its lifetime has ended, so it expires unsent. ${renewAdvice(fate)}`);
      else io.say(`${which}: ${kind === "discard" ? "discarded" : "will be processed again"}.`);
    } catch (error) {
      if (!(error instanceof InboxError) || error.retryable) throw error;
      const { code, message } = error;
      if (options.json) io.print(JSON.stringify({ id, error: { code, message } }));
      io.say(`inbox: ${printable(message)}`);
      io.end(exitCodes.failed);
    }
  }
}

/** Decides about everything that matches, once the number is confirmed. Ctrl-C leaves the rest to workers and relays. */
async function decideMatching(
  { io, store, kind, verb, options }: Work,
  filter: QuarantineFilter,
  unanswered: ReadonlySet<string>,
): Promise<void> {
  const matching = options.expected === undefined ? await selectedIds(store, filter, { kind }) : undefined;
  const shown = matching?.filter((id) => !unanswered.has(id));
  const expected = options.expected ?? shown!.length;
  if (shown !== undefined) {
    const routes = [...(await countByRoute(store, { ...filter, ids: shown }, { kind }))].map(
      ([route, count]) => `${count} of the route ${printable(route)}`,
    );
    const fit = matches(expected) + (routes.length === 0 ? "" : ` (${routes.join(", ")})`);
    const question = { fit, count: expected, verb, option: "--expected", refused: "Nothing was decided." };
    await confirmCount(io, question);
  }
  const decider = {
    ...checkedDecider(await deciderOf(io, options)),
    notArrived: options.notArrived,
    expected,
    shown,
  };
  using signal = stopSignal(io);
  const onProgress = ({ done }: { readonly done: number }): void => io.status(`${done} of ${expected}`);
  const begun = await decideMany(store, kind, filter, decider);
  const decision = await finishDecision(store, begun, { signal, onProgress });
  if (options.json) io.print(JSON.stringify(decision));
  const { id, done, skipped, finishedAt } = decision;
  io.say(`Decision ${id}: ${verb}, ${counted(done, "entry", "entries")}.`);
  if (skipped > 0) {
    const were = counted(skipped, "entry was", "entries were");
    io.say(`${were} skipped: decided about in the meantime, or not retryable.`);
  }
  if (finishedAt === undefined)
    io.say(`Running workers and relays carry out the remaining ${expected - done}.`);
  if (skipped > 0 || finishedAt === undefined) io.end(exitCodes.foundSomething);
}
