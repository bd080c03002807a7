import type { Command } from "commander";
import { cancelAndRecord } from "../../operate/cancel-effect.ts";
import type { CancelAnswer } from "../../store/effects/cancel.ts";
import { findNames } from "../../store/explain/find-traces.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { cell } from "../output/table.ts";

interface Options extends DecisionOptions {
  readonly destination: string;
  readonly producer?: string;
  readonly tenant?: string;
}

const notes = `
No relay takes the effect after this, and requesting its id again does not bring
it back. Later effects with its key go on. The answer is one of these:

  cancelled           it has not arrived, and never will (exit code 0)
  may-have-been-sent  a relay has it in hand, or an earlier attempt got no clear
                      answer (exit code 3)
  already-sent        the destination has confirmed it (exit code 1)
  unknown             there is no such effect (exit code 1)

Examples:
  $ inbox waiting --destination email --state scheduled
  $ inbox cancel reminder/17 --destination email --why "paid by phone"`;

const ends = {
  cancelled: { code: exitCodes.fine, text: "is cancelled", dry: "would be cancelled" },
  "may-have-been-sent": {
    code: exitCodes.foundSomething,
    text: "may have been sent, so ask the destination. It is not tried again",
    dry: "may have been sent. A cancellation would stop further attempts",
  },
  "already-sent": { code: exitCodes.failed, text: "was sent already", dry: "was sent already" },
  unknown: { code: exitCodes.failed, text: "is unknown", dry: "is unknown" },
} satisfies Record<CancelAnswer, unknown>;

/** `inbox cancel`: takes back an effect that has not been sent. */
export const cancelCommand = (io: Io): Command =>
  decisionCommand("cancel", "cancel an effect that has not been sent", notes)
    .argument("<id>", "the effect's id")
    .requiredOption("--destination <name>", "where it goes")
    .option("--producer <name>", "who requested it (default: search all effects for the id)")
    .option("--tenant <name>", "its tenant")
    .action((id: string, options: Options) =>
      withStore(io, options, async ({ store }) => {
        const { destination, producer, tenant, dryRun, json } = options;
        const names =
          producer === undefined
            ? await findNames(store, id, { destination, tenant })
            : [{ producer, tenant: tenant ?? "" }];
        if (names.length > 1) {
          const list = names.map((one) => `producer ${cell(one.producer)}, tenant "${cell(one.tenant)}"`);
          throw new UsageError(
            `Several effects have this id: ${list.join("; ")}. Add --producer and --tenant.`,
          );
        }
        const name = names[0] && { destination, id, producer: names[0].producer, tenant: names[0].tenant };
        const answer =
          name === undefined
            ? "unknown"
            : await cancelAndRecord(store, name, dryRun ? "dry run" : await deciderOf(io, options));
        if (json) io.print(JSON.stringify({ destination, id, ...name, answer }));
        const { code, text, dry } = ends[answer];
        io.say(`The effect ${cell(id)} to ${cell(destination)} ${dryRun ? dry : text}.`);
        io.end(code);
      }),
    );
