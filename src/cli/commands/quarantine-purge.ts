import type { Command } from "commander";
import type { QueueFilter } from "../../store/queue/queue-name.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { duration } from "../flags/options.ts";
import { addQueueOptions } from "../flags/quarantine-filter.ts";
import { counted } from "../output/table.ts";
import { stopSignal } from "../service/stop-signals.ts";

interface Options extends DecisionOptions, QueueFilter {
  readonly decidedBefore: number;
}

const notes = `
Deletes the entries and their payloads, but never an open entry. Decisions and
message ids are kept, so a discarded message is still recognized if it is
redelivered, and replays still skip it.

Examples:
  $ inbox quarantine purge --decided-before 90d --dry-run
  $ inbox quarantine purge --decided-before 90d --why "kept for 90 days"

Exit code 3: some entries were locked, or you have stopped the command.`;

/** `inbox quarantine purge`: deletes entries that were decided about long ago. */
export const quarantinePurgeCommand = (io: Io): Command =>
  addQueueOptions(
    decisionCommand("purge", "delete old entries that were retried, repaired or discarded", notes),
  )
    .requiredOption(
      "--decided-before <age>",
      "only entries whose decision is older than this, such as 90d",
      duration,
    )
    .action((options: Options) =>
      withStore(io, options, async ({ admin }) => {
        const { decidedBefore: decidedBeforeMs, consumer, destination, json } = options;
        const chosen = { decidedBeforeMs, consumer, destination };
        const entries = await admin.countPurgeable(chosen);
        if (options.dryRun) {
          if (json) io.print(JSON.stringify({ entries }));
          return io.say(`${counted(entries, "entry", "entries")} would be deleted.`);
        }
        const decider = await deciderOf(io, options);
        using signal = stopSignal(io);
        const deleted = await admin.purge(chosen, decider, signal);
        if (json) io.print(JSON.stringify({ deleted }));
        io.say(`${counted(deleted, "entry", "entries")} deleted.`);
        if (deleted >= entries || (await admin.countPurgeable(chosen)) === 0) return;
        io.say("Some entries are left. Run the command again.");
        io.end(exitCodes.foundSomething);
      }),
    );
