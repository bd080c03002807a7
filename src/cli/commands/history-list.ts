import { Option, type Command } from "commander";
import {
  historyGaps,
  listHistory,
  outcomeText,
  whyNoHistory,
  type AnyOutcome,
  type HistoryListOptions,
} from "../../operate/show-history.ts";
import type { HistoryRow } from "../../store/history/history-row.ts";
import { storeCommand, withStore, type StoreOptions } from "../command.ts";
import { doubtUnmatched } from "../flags/unmatched.ts";
import { time, wholeNumber } from "../flags/options.ts";
import { routeFilter } from "../flags/quarantine-filter.ts";
import type { Io } from "../io.ts";
import { doubtsOption, sayDoubts } from "../output/left.ts";
import { printRows, withTenant, type Value } from "../output/table.ts";
import { pick } from "../../util/options/option-rules.ts";
import { messageFields } from "../../operate/admin-fields.ts";

interface Options extends HistoryListOptions<AnyOutcome>, StoreOptions {
  readonly from?: Date;
  readonly exhaustive?: true;
}

const notes = `
A route keeps its messages if you set its history option, for example to "30d".
A destination with that option keeps its effects: list them with --destination.
To see a payload, run: inbox explain ID --module consumer.ts

--text is case-insensitive, and also finds escaped or Base64-encoded text. It
does not search redacted fields. A search stops after five seconds and reports
how far it got.

A time needs its zone, and each filter takes one value. Whitespace around a
value is trimmed, unless a stored message has exactly that value. With more than
20 schemas, the command only names the schemas that it did not search
completely.

Examples:
  $ inbox history list --key ch_123
  $ inbox history list --route stripe --outcome ignored
  $ inbox history list --from 2030-01-31T10:00Z --until 2030-01-31T12:00Z
  $ inbox history list --text ann@example.com --exhaustive
  $ inbox history list --destination email --key 4711

Exit code 3: the time ran out, a payload could not be searched, or a filter
names something unknown.`;

/** `inbox history list`: one line for each message that a route has applied or ignored, or for each effect that has ended. */
export const historyListCommand = (io: Io): Command =>
  storeCommand("list", "list past messages or effects, newest first", notes)
    .option("--consumer <name>", "only messages of this consumer")
    .addOption(routeFilter())
    .option("--destination <name>", "list the effects of this destination instead")
    .addOption(
      new Option("--outcome <outcome>", "only with this outcome").choices([
        "applied",
        "ignored",
        "sent",
        "cancelled",
        "discarded",
        "expired",
      ]),
    )
    .option("--producer <name>", "only from this producer (default for a destination of --module: its own)")
    .option("--tenant <name>", "only for this tenant")
    .option("--message-id <id>", "only this message")
    .option("--type <type>", "only of this type")
    .option("--key <key>", "only with this key")
    .option("--since <time>", "only messages handled at or after this time, such as 2030-01-31T12:00Z", time)
    .addOption(new Option("--from <time>", "an alias for --since").argParser(time).conflicts("since"))
    .option("--until <time>", "only messages handled before this time", time)
    .option("--text <text>", "only messages that contain this text")
    .option("--exhaustive", "keep searching beyond the five-second limit")
    .option("--limit <n>", "the maximum number of lines to print", wholeNumber(1, 1_000), 100)
    .option("--after <cursor>", "continue from where an earlier list ended")
    .addOption(doubtsOption("an unknown name in a filter, or an incomplete search"))
    .action((options: Options) =>
      withStore(io, options, async (opened) => {
        const { store, redaction } = opened;
        const { from, since = from, until, text, after, limit, json } = options;
        const { consumer, route, destination, outcome } = options;
        const filter = {
          ...pick(options, messageFields),
          consumer,
          route,
          destination,
          outcome,
          since,
          until,
        };
        const search = { ...filter, text, after, limit, withinMs: options.exhaustive ? Infinity : undefined };
        const page = await listHistory(store, redaction, search);
        const { rows, next, stoppedAt } = page;
        const gaps = historyGaps(page);
        const isSure = rows.length === 0 && gaps.length === 0;
        const none = isSure ? (await whyNoHistory(store, filter)).join(" ") : "Nothing was found.";
        printRows(io, rows, {
          json,
          none,
          cells: withTenant(rows, (destination ?? rows[0]?.destination) === undefined ? cells : effectCells),
        });
        sayDoubts(io, gaps);
        if (stoppedAt !== undefined)
          io.say(`To search to the end, add --exhaustive. To go on: --after ${next}`);
        else if (next !== undefined) io.say(`There may be more: --after ${next}`);
        if (isSure) await doubtUnmatched(io, opened, { in: "history", filter, lists: true });
      }),
    );

const effectCells = (row: HistoryRow<AnyOutcome>): Record<string, Value> => ({
  ended: row.handledAt,
  outcome: outcomeText(row),
  producer: row.producer,
  type: row.type,
  key: row.key,
  "effect id": row.messageId,
});

const cells = (row: HistoryRow<AnyOutcome>): Record<string, Value> => ({
  handled: row.handledAt,
  outcome: row.outcome,
  consumer: row.consumer,
  route: row.route,
  producer: row.producer,
  type: row.type,
  key: row.key,
  "message id": row.messageId,
});
