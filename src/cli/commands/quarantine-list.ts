import { Option, type Command } from "commander";
import type { QuarantineGroup } from "../../store/quarantine/list-quarantine.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import type { QuarantineRow } from "../../store/quarantine/quarantine-row.ts";
import { neededModule, storeCommand, withStore, type Opened, type StoreOptions } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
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
--module, and exits with 3 if it leaves out entries of other consumers.

Examples:
  $ inbox quarantine list --groups
  $ inbox quarantine list --group 0f3a5c7e9b1d2f4a
  $ inbox quarantine list --route refunds
  $ inbox quarantine list --destination email
  $ inbox quarantine list --bodies --module consumer.ts > entries.ndjson`;

/** `inbox quarantine list`: one line for each entry, or for each group of errors that look alike. */
export const quarantineListCommand = (io: Io): Command =>
  addFilter(storeCommand("list", "list entries, newest first, or group them by error", notes))
    .addOption(
      new Option("--status <status>", "only entries with this status")
        .choices(["open", "retried", "repaired", "discarded", "all"])
        .default("open"),
    )
    .addOption(new Option("--groups", "group similar errors and count them").conflicts("bodies"))
    .option("--bodies", "print all messages with their payloads, oldest first")
    .option("--limit <n>", "the maximum number of lines to print", wholeNumber(1, 1_000), 100)
    .option("--after <id>", "continue after this entry")
    .action((options: Options) =>
      withStore(io, options, async ({ admin, store }) => {
        const { groups, limit, after, json } = options;
        const filter = pick(options, quarantineFields);
        const output = { json, none: "Nothing in quarantine matches." };
        if (options.bodies) return printBodies(io, { admin, store }, filter);
        if (groups) {
          const rows = await admin.groupQuarantine(filter, limit);
          if (json || rows.length === 0) printRows(io, rows, { ...output, cells: groupCells });
          else io.print(tableWithTexts(rows, withRoute(rows, groupCells)));
          if (rows.length === limit) io.say(`There may be more: the limit is ${limit}.`);
          return;
        }
        const rows = await admin.listQuarantine({ ...filter, limit, after });
        printRows(io, rows, { ...output, cells: entryColumns(rows) });
        if (rows.length === limit) io.say(`There may be more: --after ${rows.at(-1)?.id}`);
      }),
    );

/**
 * Entries as CloudEvents, oldest first, so that the order of each key holds. Payloads are exact: base64 keeps every byte, and with
 * it the fingerprint.
 */
async function printBodies(
  io: Io,
  { admin, store }: Pick<Opened, "admin" | "store">,
  filter: QuarantineFilter,
): Promise<void> {
  const isSecret = (name: string): boolean =>
    name === requestHeader || isSecretHeader(name, store.hidden?.redactHeaders);
  neededModule(io);
  let [left, others] = [0, 0];
  const fits = (row: QuarantineRow): boolean => isOwn(store.hidden, row) || (others++, false);
  for (const entryId of await allEntries(admin, filter, fits)) {
    const entry = await admin.entry(entryId);
    if (entry?.messageId === undefined || entry.body === undefined) {
      left++;
      // A payload that is gone, as after a retry, is not work left undone.
      if (entry?.body !== undefined) io.end(exitCodes.foundSomething);
      continue;
    }
    const { messageId: id, producer = "", body } = entry;
    const headers = Object.fromEntries(Object.entries(body.headers).filter(([name]) => !isSecret(name)));
    const event = exportedEvent({ ...entry, id, producer, headers, payload: body.payload });
    await io.write(`${event}\n`);
  }
  if (left > 0) io.say(`${counted(left, "entry", "entries")} without an id or a payload left out.`);
  if (others === 0) return;
  io.end(exitCodes.foundSomething);
  io.say(
    `${counted(others, "entry", "entries")} of other consumers left out. Export those with their own modules.`,
  );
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
