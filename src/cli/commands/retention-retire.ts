import type { Command } from "commander";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { cell } from "../output/table.ts";

const notes = `
Use this for a topic, queue or stream that the consumer no longer reads. If the
source comes back, the cleanup waits for it again.

Omit the source to retire a consumer that will never run again. This also
deletes the versions stored by versions(), so stop all of the consumer's
processes first.

Examples:
  $ inbox retention retire kafka:payments-v1 --consumer accounting \\
      --why "replaced by payments-v2, drained on Monday"
  $ inbox retention retire --consumer view-v1 --why "replaced by view-v2"`;

/** `inbox retention retire`: says that a source will not deliver anything again. */
export const retentionRetireCommand = (io: Io): Command =>
  decisionCommand("retire", "stop the cleanup from waiting for a source that is gone", notes)
    .argument("[source]", "the source's name, as shown by inbox status")
    .requiredOption("--consumer <name>", "the consumer that read the source")
    .action((source: string = "", options: DecisionOptions & { readonly consumer: string }) =>
      withStore(io, options, async ({ admin }) => {
        const { consumer, dryRun, json } = options;
        if (dryRun) {
          const { sources } = await admin.retention();
          const known = sources.some((row) => row.consumer === consumer && row.source === source);
          if (json) io.print(JSON.stringify({ known }));
          if (!known) io.end(exitCodes.failed);
          return io.say(
            `${cell(source || "any process")} is ${known ? "a" : "not a"} source of ${cell(consumer)}.`,
          );
        }
        await admin.retireSource(consumer, source, await deciderOf(io, options));
        if (json) io.print(JSON.stringify({ consumer, source }));
        io.say(`Deleting old ids of ${cell(consumer)} no longer waits for ${cell(source || "a process")}.`);
      }),
    );
