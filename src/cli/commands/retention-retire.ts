import type { Command } from "commander";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import type { Io } from "../io.ts";
import { cell } from "../output/table.ts";

const notes = `
Use it for a topic, queue or stream that the consumer no longer reads, or
without a source for a consumer that no process will use again. If it comes
back, deleting waits for it again. Without a source, this also deletes the
versions that protect: versions() has stored, so first stop all processes of the
consumer.

Examples:
  $ inbox retention retire kafka:payments-v1 --consumer accounting \\
      --why "replaced by payments-v2, drained on Monday"
  $ inbox retention retire --consumer view-v1 --why "replaced by view-v2"`;

/** `inbox retention retire`: says that a source will not deliver anything again. */
export const retentionRetireCommand = (io: Io): Command =>
  decisionCommand("retire", "stop waiting for a source that will not deliver anything again", notes)
    .argument("[source]", "its name, as inbox status shows it")
    .requiredOption("--consumer <name>", "the consumer that read it")
    .action((source: string = "", options: DecisionOptions & { readonly consumer: string }) =>
      withStore(io, options, async ({ admin }) => {
        const { consumer, dryRun, json } = options;
        if (dryRun) {
          const { sources } = await admin.retention();
          const known = sources.some((row) => row.consumer === consumer && row.source === source);
          if (json) io.print(JSON.stringify({ known }));
          return io.say(
            `${cell(source || "any process")} is ${known ? "a" : "not a"} source of ${cell(consumer)}.`,
          );
        }
        await admin.retireSource(consumer, source, await deciderOf(io, options));
        if (json) io.print(JSON.stringify({ consumer, source }));
        io.say(`Deleting old ids of ${cell(consumer)} no longer waits for ${cell(source || "a process")}.`);
      }),
    );
