import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { Option, type Command } from "commander";
import { storeCommand } from "../../cli/command.ts";
import { quarantineTryCommand } from "../../cli/commands/quarantine-try.ts";
import type { Io } from "../../cli/io.ts";
import type { ExportedBodies } from "../operate/export-entries.ts";
import { createQuarantine } from "../operate/quarantine.ts";
import { decideCommand, decisionCommands } from "./decisions.ts";
import { connected, messageFlags, oldCommand, printOne, replacedBy, type Call } from "./old-command.ts";

/** The old commands below `inbox quarantine`. */
export const quarantineCommands = (io: Io): readonly Command[] => [
  quarantineTryCommand(io).name("dry-run").description(replacedBy("quarantine try")),
  decideCommand(io, "messages", "apply"),
  ...decisionCommands(io, "messages"),
  connected(
    io,
    oldCommand("export", "quarantine list --bodies", [...messageFlags, "status"]).addOption(
      new Option("--bodies <how>").choices(["stored", "open", "redacted"]),
    ),
    exportFile,
  ),
  connected(
    io,
    storeCommand("import", "deprecated: import the open entries of an export")
      .argument("<file>")
      .option("--dry-run"),
    importFile,
  ),
];

async function exportFile(call: Call<{ readonly bodies?: ExportedBodies }>): Promise<void> {
  const { io, access, filter, flags } = call;
  for await (const line of createQuarantine(access).export(filter, flags.bodies)) await io.write(line);
}

async function importFile(call: Call): Promise<void> {
  const file = call.args[0]!;
  const check = call.flags.dryRun;
  const quarantine = createQuarantine(call.access);
  // Opened only when it is read, so that an error has a listener.
  const chunks =
    file === "-"
      ? process.stdin
      : { [Symbol.asyncIterator]: () => createReadStream(file)[Symbol.asyncIterator]() };
  // A pipe can be read only once.
  if (!check && file !== "-" && (await stat(file)).isFile()) await quarantine.import(chunks, { check: true });
  printOne(call, await quarantine.import(chunks, { check }));
}
