import type { Command } from "commander";
import { bodyJson } from "../../cli/output/body-output.ts";
import { exitCodes, UsageError } from "../../cli/exit-codes.ts";
import type { Io } from "../../cli/io.ts";
import { InboxError } from "../../errors.ts";
import { createPending, type ConsumersMessage, type PendingRow } from "../operate/pending.ts";
import { connected, oldCommand, printList, printOne, type Call } from "./old-command.ts";

const nameFlags = ["consumer", "producer", "tenant"];
const filterFlags = [...nameFlags, "state", "key", "type", "code"];

/** The commands below `inbox pending`. */
export const pendingCommands = (io: Io): readonly Command[] => [
  connected(io, oldCommand("list", "waiting", [...filterFlags, "message-id", "limit", "after"]), list),
  connected(io, oldCommand("show", "explain", nameFlags).argument("<id>"), show),
  connected(
    io,
    oldCommand("retry", "waiting", filterFlags).argument("[id]").option("--all").option("--dry-run"),
    retry,
  ),
];

async function list(call: Call): Promise<void> {
  const rows = await createPending(call.access).list(call.filter);
  printList(call, rows, ["position", "state", "dueAt", "consumer", "producer", "messageId", "key", "error"]);
}

const missing = (): InboxError =>
  new InboxError("entry-missing", "No waiting message has this id. See: npx --no-install inbox explain");
const nameOf = ({ consumer, tenant, producer, messageId: id }: PendingRow): ConsumersMessage => ({
  consumer,
  tenant,
  producer,
  id,
});

async function find({ access, filter, args }: Call): Promise<PendingRow> {
  const [row, other] = await createPending(access).list({ ...filter, messageId: args[0], limit: 2 });
  if (row === undefined) throw missing();
  if (other !== undefined)
    throw new UsageError("Several messages have this id. Add --consumer, --producer or --tenant.");
  return row;
}

async function show(call: Call): Promise<void> {
  const shown = await createPending(call.access).show(nameOf(await find(call)));
  if (shown === undefined) throw missing();
  const { payload, ...rest } = shown;
  printOne(call, { ...rest, ...bodyJson(payload) });
}

async function retry(call: Call): Promise<void> {
  const { io, args, filter, flags } = call;
  const pending = createPending(call.access);
  if (args.length === 0) {
    if (Object.keys(filter).length === 0 && !flags.all)
      throw new UsageError("Give an id, a filter such as --consumer, or --all.");
    const scheduled = { ...filter, state: "scheduled" } as const;
    if (flags.dryRun) return printOne(call, { scheduled: await pending.count(scheduled) });
    return printOne(call, { due: await pending.retryAllNow(scheduled) });
  }
  const row = await find(call);
  const { state, dueAt } = row;
  const due = flags.dryRun ? state === "scheduled" : await pending.retryNow(nameOf(row));
  printOne(call, { ...nameOf(row), ...(flags.dryRun ? { state, dueAt } : { due }) });
  if (!due) io.end(exitCodes.failed);
}
