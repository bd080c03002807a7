import type { Command } from "commander";
import { compareSuccessor, retire, shortfallOf } from "../../operate/replay/retire.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { wholeNumber } from "../flags/options.ts";
import { cell, factLines } from "../output/table.ts";

interface Options extends DecisionOptions {
  readonly successor: string;
  readonly allowMissing: number;
}

const notes = `
The successor must have applied every message that the old consumer has applied
or still holds, except messages whose ids have been deleted. It must not have
applied any message that was discarded or repaired. Once the consumer is
retired, its workers stop within seconds, and no new workers start. Its rows are
kept.

Examples:
  $ inbox replay retire balances@2 --successor balances@3 --dry-run
  $ inbox replay retire balances@2 --successor balances@3 --why "has the fees"

Exit code 3, with --dry-run: the successor has not caught up.`;

/** `inbox replay retire`: retires a consumer whose successor has taken over. */
export const replayRetireCommand = (io: Io): Command =>
  decisionCommand("retire", "retire a consumer whose successor has caught up", notes)
    .argument("<consumer>", "the consumer, such as balances@2")
    .requiredOption("--successor <consumer>", "the consumer that takes over, such as balances@3")
    .option("--allow-missing <n>", "how many messages the successor may be missing", wholeNumber(0, 1e12), 0)
    .action((consumer: string, options: Options) =>
      withStore(io, options, async ({ store }) => {
        const { successor, allowMissing, dryRun, json } = options;
        const names = { consumer, successor };
        const found = dryRun
          ? await compareSuccessor(store, names)
          : await retire(store, { ...names, allowMissing, ...(await deciderOf(io, options)) });
        const facts = factLines([
          ["applied", found.applied],
          ["missing", found.missing],
          ["stored, not applied", found.stored],
          ["against a decision", found.overruled],
          ["still waiting", found.waiting],
          ["running processes", found.workers],
        ]);
        io.print(json ? JSON.stringify(found) : facts.join("\n"));
        if (!dryRun) io.say(`${cell(consumer)} is retired. ${cell(successor)} has taken over.`);
        if (shortfallOf(found) > allowMissing) io.end(exitCodes.foundSomething);
      }),
    );
