import type { Command } from "commander";
import { checkConsumer } from "../../operate/pause-consumer.ts";
import { isPaused } from "../../store/queue/pauses.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { cell } from "../output/table.ts";

const notes = `
It reaches all processes within two seconds. Handlers that have begun finish.
New messages wait at the broker, and callers are told to deliver them again. A
pause lasts until "inbox resume", also across restarts.

Examples:
  $ inbox pause accounting --why "the tax rates are wrong"
  $ inbox resume accounting --why "the rates are corrected"`;

const texts = {
  pause: { help: "keep a consumer from handling messages", done: "paused", same: "is paused already" },
  resume: { help: "let a paused consumer go on", done: "resumed", same: "is not paused" },
};

const commandTo = (kind: keyof typeof texts, io: Io): Command =>
  decisionCommand(kind, texts[kind].help, notes)
    .argument("[consumer]", "its name, as inbox status shows it; not needed with --module")
    .action((given: string | undefined, options: DecisionOptions) => {
      const consumer = io.declared?.definition.name ?? given;
      if (consumer === undefined) throw new UsageError("Name the consumer, or give --module.");
      io.declared?.agree("The name", given, consumer);
      return withStore(io, options, async ({ admin, store }) => {
        await checkConsumer(store, consumer);
        const changed = options.dryRun
          ? (await isPaused(store, consumer)) !== (kind === "pause")
          : await admin[kind](consumer, await deciderOf(io, options));
        if (options.json) io.print(JSON.stringify({ consumer, paused: kind === "pause", changed }));
        const { done, same } = texts[kind];
        io.say(`${cell(consumer)} ${changed ? `${options.dryRun ? "would be" : "is"} ${done}` : same}.`);
      });
    });

/** `inbox pause`: no process of a consumer starts a handler any more. */
export const pauseCommand = (io: Io): Command => commandTo("pause", io);

/** `inbox resume`: ends a pause. */
export const resumeCommand = (io: Io): Command => commandTo("resume", io);
