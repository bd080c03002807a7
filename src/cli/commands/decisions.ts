import type { Command } from "commander";
import { doneCount, leftCount, subjectText, type Decision } from "../../store/quarantine/decision.ts";
import { storeCommand, withStore, type StoreOptions } from "../command.ts";
import type { Io } from "../io.ts";
import { wholeNumber } from "../flags/options.ts";
import { printRows } from "../output/table.ts";

/** `inbox decisions`: who decided what, when and why. */
export const decisionsCommand = (io: Io): Command =>
  storeCommand("decisions", "list who decided what, when and why")
    .option("--limit <n>", "the maximum number of lines to print", wholeNumber(1, 1_000), 100)
    .action((options: StoreOptions & { readonly limit: number }) =>
      withStore(io, options, async ({ admin }) => {
        const decisions = await admin.decisions(options.limit);
        printRows(io, decisions, { json: options.json, none: "There are no decisions yet.", cells });
      }),
    );

const cells = (decision: Decision) => ({
  id: decision.id,
  kind: decision.kind,
  at: decision.at,
  by: decision.by,
  done: doneCount(decision),
  left: leftCount(decision),
  about: subjectText(decision),
  why: decision.why,
});
