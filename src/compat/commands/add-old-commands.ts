import { Command, Option } from "commander";
import type { Io } from "../../cli/io.ts";
import { storedParts } from "../replay-stored.ts";
import { replacedBy } from "./old-command.ts";
import { outboxCommands } from "./outbox.ts";
import { pendingCommands } from "./pending.ts";
import { quarantineCommands } from "./quarantine.ts";
import { replayPlanCommand } from "./replay-plan.ts";
import { retentionCommands } from "./retention.ts";

const below = (parent: Command, name: string): Command => parent.commands.find((one) => one.name() === name)!;

/** Adds the commands and flags of the first release. The help hides them. */
export function addOldCommands(program: Command, io: Io): void {
  program.addCommand(new Command("outbox").description(replacedBy("quarantine")), { hidden: true });
  program.addCommand(new Command("pending").description(replacedBy("waiting")), { hidden: true });
  for (const command of outboxCommands(io)) below(program, "outbox").addCommand(command);
  for (const command of pendingCommands(io)) below(program, "pending").addCommand(command);
  const hidden = {
    quarantine: quarantineCommands(io),
    retention: retentionCommands(io),
    replay: [replayPlanCommand(io)],
  };
  for (const [parent, commands] of Object.entries(hidden))
    for (const command of commands) below(program, parent).addCommand(command, { hidden: true });

  for (const name of ["plan", "run"])
    below(below(program, "replay"), name).addOption(
      new Option("--include <parts...>").choices(storedParts).hideHelp(),
    );
  const identify = below(program, "identify");
  const { argChoices = [] } = identify.options.find(({ long }) => long === "--identity")!;
  identify.addOption(new Option("--format <name>").choices(argChoices).hideHelp());
  identify.on("option:format", (name: string) => identify.setOptionValue("identity", name));
}
