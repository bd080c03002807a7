import { Option, type Command } from "commander";
import { holdingPauses, pauseEnd } from "../../operate/holding-pauses.ts";
import { ifAllowed } from "../../operate/show-history.ts";
import { searchWaiting, waitingGaps, withPreviews, searchFields } from "../../operate/search-waiting.ts";
import { postgres } from "../../store/postgres.ts";
import { countDelayed, type WaitingFilter, type WaitingRow } from "../../store/queue/list-waiting.ts";
import { queueOf } from "../../store/queue/queue-name.ts";
import { storeCommand, systemUser, withStore, type Opened } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import { doubtUnmatched } from "../flags/unmatched.ts";
import type { Io } from "../io.ts";
import { doubtsOption, sayDoubts } from "../output/left.ts";
import { wholeNumber } from "../flags/options.ts";
import { addQueueOptions, routeFilter } from "../flags/quarantine-filter.ts";
import { addWaitingFilter } from "../flags/waiting-filter.ts";
import { cell, counted } from "../output/table.ts";
import { printWaiting } from "../output/waiting-rows.ts";
import { adviser } from "../output/with-module.ts";
import { giveUpWaiting, type GiveUpFlags } from "./waiting-give-up.ts";
import { pick } from "../../util/options/option-rules.ts";
import { waitingFields } from "../../operate/admin-fields.ts";

interface Options extends GiveUpFlags {
  readonly retryNow?: true;
  readonly giveUp?: true;
  readonly limit: number;
  readonly after?: string;
}

const notes = `
A "ready" item is waiting for a worker or relay. A "scheduled" item is waiting
for its next attempt, its delay or its tenant's rate limit. An item that is
"behind" is waiting for an earlier message with the same key.

--text is case-insensitive, and also searches encrypted and encoded payloads. It
skips redacted fields, and reports how many payloads it could not search. You
cannot combine --text, --since or --until with --retry-now.

--retry-now retries failed messages and effects immediately, and is recorded as
a decision. The retry counts as an attempt. Items behind another message keep
waiting. An effect's delayMs is cut short only if you pass that effect's id. A
handler that returned retryIn runs now, and may ask for another delay.

With --destination, --retry-now also ends the backoff after the destination's
failures. With --tenant, the backoffs of other tenants' recipients stay. A pause
ends only with "inbox resume".

--give-up moves the failed messages that match to quarantine, and is recorded as
a decision. It never takes an effect, or a message that has not failed or has
asked for a delay. A blocked key stays blocked until you retry, repair or
discard the entry. If you interrupt the command, run it again.

--give-up waits for up to ten seconds for a message that is running. With many
schemas, it needs --schema.

Examples:
  $ inbox waiting --consumer accounting
  $ inbox waiting --route refunds
  $ inbox waiting --destination email --text "owe NaN"
  $ inbox waiting order-17 --retry-now
  $ inbox waiting --destination email --code destination-failed --retry-now
  $ inbox waiting --type customer.updated --give-up --dry-run
  $ inbox waiting --type customer.updated --give-up --at-most 2 --why rollback

Exit code 1: the message to retry is not scheduled.
Exit code 3: --give-up has left a message, --text could not search one, or a
filter names something unknown.`;

/** `inbox waiting`: what is stored and not processed yet. */
export const waitingCommand = (io: Io): Command =>
  addWaitingFilter(
    addQueueOptions(
      storeCommand("waiting", "list waiting messages and effects, retry them now, or give up", notes),
    ).addOption(routeFilter()),
  )
    .argument("[id]", "only the message or effect with this id")
    .addOption(
      new Option("--retry-now", "retry now instead of at the next scheduled attempt").conflicts([
        "text",
        "since",
        "until",
      ]),
    )
    .addOption(
      new Option("--give-up", "move the failed messages that match to quarantine").conflicts([
        "retryNow",
        "limit",
        "after",
      ]),
    )
    .option("--dry-run", "with --give-up: count the messages, and change nothing")
    .option("--at-most <n>", "with --give-up: change nothing if more messages match", wholeNumber(0, 1e12))
    .option("--why <reason>", "with --retry-now or --give-up: the reason to record")
    .option(
      "--by <name>",
      "with --retry-now or --give-up: the name to record (default: your system user name)",
    )
    .option("--limit <n>", "the maximum number of lines to print", wholeNumber(1, 1_000), 100)
    .option("--after <position>", "continue after this position")
    .addOption(doubtsOption("an unknown name in a filter, or payloads that cannot be searched"))
    .action((messageId: string | undefined, options: Options) =>
      withStore(io, options, async (opened) => {
        if (options.giveUp) return giveUpWaiting(io, opened, { ...options, messageId });
        if ((options.dryRun ?? options.atMost) !== undefined)
          throw new UsageError("--dry-run and --at-most need --give-up. Nothing was changed.");
        const { admin, store } = opened;
        const filter = { ...pick(options, waitingFields), messageId };
        if (!options.retryNow) return list(io, opened, { ...options, messageId });
        if (messageId !== undefined) await refuseSharedId(io, opened, filter);
        else if ((filter.type || filter.tenant || filter.key) && (await admin.countWaiting(filter)) === 0)
          await doubtUnmatched(io, opened, { in: "waiting", filter });
        const { by = systemUser(io) || "unknown", why = "No reason was given." } = options;
        const retried = await admin.retryNow(filter, { by, why });
        if (options.json) io.print(JSON.stringify({ retried }));
        const ready = retried === 0 ? [] : await admin.listWaiting({ ...filter, state: "ready" });
        const isPaused = (await pauseLines(store, ready)).length > 0;
        const head = retried === 1 && messageId !== undefined ? await headOf(opened, filter) : undefined;
        io.say(
          head === undefined
            ? `${counted(retried, "message or effect", "messages and effects")} will be processed now${isPaused ? ", except those that wait for the end of a pause" : ""}.`
            : `${cell(messageId)} still waits for ${cell(head)}, which has the same key. It no longer waits for a time of its own.`,
        );
        const delayed = await countDelayed(store, filter);
        if (delayed > 0)
          io.say(
            `${counted(delayed, "keeps", "keep")} the delay that a program asked for. To end a delay, name one id, and its tenant or producer if several have that id.`,
          );
        if (retried > 0 || messageId === undefined) return;
        io.say(`To see what became of it: ${adviser(io, options.schema)("explain", { "--": messageId })}`);
        io.end(exitCodes.failed);
      }),
    );

async function list(io: Io, opened: Opened, options: Options): Promise<void> {
  const { admin, store, redaction } = opened;
  const { limit, after, json, text, since, until } = options;
  const reader = { store, redaction };
  const wanted = { ...pick(options, searchFields), limit, after };
  const page =
    (text ?? since ?? until) === undefined
      ? undefined
      : await searchWaiting(reader, { ...wanted, withinMs: Infinity });
  const rows = page?.rows ?? (await withPreviews(reader, await admin.listWaiting(wanted)));
  const gaps = page === undefined ? [] : waitingGaps(page);
  if (rows.length === 0 && gaps.length > 0) io.say("Nothing was found.");
  else printWaiting(io, rows, json);
  for (const line of await pauseLines(store, rows)) io.say(line);
  sayDoubts(io, gaps);
  if (rows.length === 0) await doubtUnmatched(io, opened, { in: "waiting", filter: wanted, lists: true });
  const next = rows.length === limit ? rows.at(-1)?.position : page?.next;
  if (next !== undefined) io.say(`There may be more: --after ${next}`);
}

/** A sentence for each pause that some of the rows wait for. */
async function pauseLines(store: Opened["store"], rows: readonly WaitingRow[]): Promise<readonly string[]> {
  const ends: string[] = [];
  for (const own of Map.groupBy(rows, (row) => queueOf(row)!).values()) {
    const pausesOf = await ifAllowed(holdingPauses(store, own[0]!));
    for (const row of own) ends.push(...new Set(pausesOf?.(row).map(pauseEnd)));
  }
  return [...Map.groupBy(ends, (end) => end)].map(
    ([end, { length }]) => `${counted(length, "of these waits", "of these wait")} for ${end}.`,
  );
}

/** The id of the earlier message or effect that holds up the only one that matches. */
async function headOf({ admin }: Opened, filter: WaitingFilter): Promise<string | undefined> {
  const [row, another] = await admin.listWaiting({ ...filter, state: undefined, limit: 2 });
  if (row === undefined || another !== undefined) return undefined;
  const { messageId: id, consumer, destination, producer, tenant } = row;
  const [explained] = await admin.explain({ id, consumer, destination, producer, tenant });
  return explained?.waiting?.headId;
}

/** Tenants often use the same ids, and an id may end only one delay. */
async function refuseSharedId(
  { manySchemas }: Io,
  { store, pool }: Opened,
  filter: WaitingFilter,
): Promise<void> {
  if (manySchemas === undefined || (await countDelayed(store, filter)) === 0) return;
  for (const schema of manySchemas)
    if (schema !== store.schema && (await countDelayed(postgres(pool, { schema }), filter)) > 0)
      throw new UsageError(
        `This id has a delay in ${store.schema} and in ${schema}. Name the schema that you mean.`,
      );
}
