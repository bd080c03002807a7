import { Option, type Command } from "commander";
import type { QuarantineGroup } from "../../store/quarantine/list-quarantine.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import type { QuarantineRow } from "../../store/quarantine/quarantine-row.ts";
import { neededModule, storeCommand, withStore, type Opened, type StoreOptions } from "../command.ts";
import { doubtUnmatched } from "../flags/unmatched.ts";
import type { Io } from "../io.ts";
import { doubtsOption, sayDoubts, sayLeft } from "../output/left.ts";
import { wholeNumber } from "../flags/options.ts";
import { addFilter, allEntries } from "../flags/quarantine-filter.ts";
import {
  counted,
  printRows,
  queueName,
  tableWithTexts,
  withRoute,
  withTenant,
  type RowsOutput,
} from "../output/table.ts";
import { isSecretHeader } from "../../message/credential-headers.ts";
import { isOwn } from "../../message/hidden.ts";
import { requestHeader } from "../../message/stored-webhook.ts";
import { exportedEvent } from "../../message/formats/exported.ts";
import { pick } from "../../util/options/option-rules.ts";
import { quarantineFields } from "../../operate/admin-fields.ts";

interface Options extends QuarantineFilter, StoreOptions {
  readonly groups?: true;
  readonly bodies?: true;
  readonly limit: number;
  readonly after?: string;
}

const notes = `
An entry is created each time a message or an effect goes to quarantine.

--bodies prints each message as a CloudEvent that "inbox run" can read, so you
can process it in another database, for example. The output includes tenants and
hidden fields, but neither secret headers nor the URL of a webhook. It needs
--module. Export each --route to its own file. "inbox run" refuses effects.

Examples:
  $ inbox quarantine list --groups
  $ inbox quarantine list --group 0f3a5c7e9b1d2f4a
  $ inbox quarantine list --route refunds
  $ inbox quarantine list --destination email
  $ inbox quarantine list --bodies --module consumer.ts > entries.ndjson

Exit code 3: a filter names something unknown, or --bodies has left out entries
of other consumers, or entries without an id.`;

/** `inbox quarantine list`: one line for each entry, or for each group of errors that look alike. */
export const quarantineListCommand = (io: Io): Command =>
  addFilter(storeCommand("list", "list entries, newest first, or group them by error", notes))
    .addOption(
      new Option("--status <status>", "only entries with this status")
        .choices(["open", "retried", "repaired", "discarded", "settled", "all"])
        .default("open"),
    )
    .addOption(new Option("--groups", "group similar errors and count them").conflicts("bodies"))
    .option("--bodies", "print all messages with their payloads, oldest first")
    .option("--limit <n>", "the maximum number of lines to print", wholeNumber(1, 1_000), 100)
    .option("--after <id>", "continue after this entry")
    .addOption(doubtsOption("an unknown name in a filter, or that --bodies leaves out entries without an id"))
    .action((options: Options) =>
      withStore(io, options, async (opened) => {
        const { admin } = opened;
        const { groups, limit, after, json } = options;
        const filter = pick(options, quarantineFields);
        const output = { json, none: "Nothing in quarantine matches." };
        if (options.bodies) return printBodies(io, opened, filter);
        const doubt = () => doubtUnmatched(io, opened, { in: "quarantine", filter, lists: true });
        if (groups) {
          const rows = await admin.groupQuarantine(filter, limit);
          if (json || rows.length === 0) printRows(io, rows, { ...output, cells: groupCells });
          else io.print(tableWithTexts(rows, withRoute(rows, groupCells)));
          if (rows.length === limit) io.say(`There may be more: the limit is ${limit}.`);
          if (rows.length === 0) await doubt();
          return;
        }
        const rows = await admin.listQuarantine({ ...filter, limit, after });
        printRows(io, rows, { ...output, cells: entryColumns(rows) });
        if (rows.length === limit) io.say(`There may be more: --after ${rows.at(-1)?.id}`);
        if (rows.length === 0) await doubt();
      }),
    );

/**
 * Entries as CloudEvents, oldest first, so that the order of each key holds. Payloads are exact: base64 keeps every byte, and with
 * it the fingerprint.
 */
async function printBodies(io: Io, opened: Opened, filter: QuarantineFilter): Promise<void> {
  const { admin, store } = opened;
  const isSecret = (name: string): boolean =>
    name === requestHeader || isSecretHeader(name, store.hidden?.redactHeaders);
  neededModule(io);
  let [gone, unnamed, others] = [0, 0, 0];
  const fits = (row: QuarantineRow): boolean => isOwn(store.hidden, row) || (others++, false);
  const entryIds = await allEntries(admin, filter, fits);
  if (entryIds.length + others === 0) await doubtUnmatched(io, opened, { in: "quarantine", filter });
  for (const entryId of entryIds) {
    const entry = await admin.entry(entryId);
    if (entry?.messageId === undefined || entry.body === undefined) {
      if (entry?.body === undefined) gone++;
      else unnamed++;
      continue;
    }
    const { messageId: id, producer = "", body } = entry;
    const headers = Object.fromEntries(Object.entries(body.headers).filter(([name]) => !isSecret(name)));
    const event = exportedEvent({ ...entry, id, producer, headers, payload: body.payload });
    await io.write(`${event}\n`);
  }
  const entries = (count: number): string => counted(count, "entry", "entries");
  // A payload that is gone, as after a retry, is not work left undone.
  if (gone > 0) io.say(`${entries(gone)} without a payload left out.`);
  sayDoubts(io, [
    unnamed > 0 && `${entries(unnamed)} without an id left out. Print each with: quarantine show --payload`,
  ]);
  sayLeft(io, [
    others > 0 &&
      `${entries(others)} of other consumers left out. Export each consumer's with its own --module and --consumer.`,
  ]);
}

/** The columns of a table of these entries. */
export const entryColumns = (rows: readonly QuarantineRow[]): RowsOutput<QuarantineRow>["cells"] =>
  withRoute(rows, withTenant(rows, entryCells));

const entryCells = (row: QuarantineRow) => ({
  id: row.id,
  status: row.status,
  "last failed": row.lastFailedAt,
  queue: queueName(row),
  producer: row.producer,
  "message id": row.messageId,
  code: row.code,
  attempts: row.attempts,
  error: row.error,
});

export const groupCells = (group: QuarantineGroup) => ({
  group: group.group,
  entries: group.count,
  queue: queueName(group),
  code: group.code,
  "first failed": group.firstFailedAt,
  "last failed": group.lastFailedAt,
  example: group.sample,
  error: group.error,
});
