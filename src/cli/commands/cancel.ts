import type { Command } from "commander";
import { cancelOrStop, type CancelEnd } from "../../operate/cancel-effect.ts";
import { findNames } from "../../store/explain/find-traces.ts";
import { deciderOf, decisionCommand, withStore } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import { wholeNumber } from "../flags/options.ts";
import { addWaitingFilter } from "../flags/waiting-filter.ts";
import type { Io } from "../io.ts";
import { doubtsOption } from "../output/left.ts";
import { cell } from "../output/table.ts";
import { cancelByFilter, type CancelOptions } from "./cancel-by-filter.ts";

const notes = `
No relay picks up a cancelled effect, and requesting its id again does not bring
it back. Later effects with the same key continue. The possible results are:

  cancelled           it has not arrived, and never will (exit code 0)
  may-have-been-sent  a relay is sending it, or an earlier attempt got no clear
                      response (exit code 3)
  already-sent        the destination has confirmed it. If a resend of it
                      waits, that is stopped (exit code 1)
  unknown             there is no such effect (exit code 1)

Without an id, the command cancels every effect that "inbox waiting" lists for
the same filter, and counts the results. Effects in quarantine stay there. The
exit code is 3 unless every payload was searched and every match was cancelled.
It is also 3 if other effects wait, and the filter names something unknown.
If you interrupt the command, run it again to cancel the rest.

The result "changed" means that your program replaced the effect after the
search, so it is not cancelled. "inbox decisions" shows the filter and how far
the command got, but not the search text.

Examples:
  $ inbox waiting --destination email --state scheduled
  $ inbox cancel reminder/17 --destination email --why "paid by phone"
  $ inbox cancel --destination email --text "owe NaN" --dry-run
  $ inbox cancel --destination email --text "owe NaN" --at-most 2000 --why bug`;

const ends = {
  cancelled: { code: exitCodes.fine, text: "is cancelled", dry: "would be cancelled" },
  "may-have-been-sent": {
    code: exitCodes.foundSomething,
    text: "may have been sent, so ask the destination. It is not tried again",
    dry: "may have been sent. A cancellation would stop further attempts",
  },
  "already-sent": { code: exitCodes.failed, text: "was sent already", dry: "was sent already" },
  "resend-stopped": {
    code: exitCodes.failed,
    text: "was sent already. Its resend is stopped, unless a relay is sending it right now",
    dry: "was sent already. A cancellation would stop its resend",
  },
  unknown: { code: exitCodes.failed, text: "is unknown", dry: "is unknown" },
} satisfies Record<CancelEnd, unknown>;

const onlyWithoutId = ["state", "key", "type", "code", "text", "since", "until", "atMost"] as const;

/** `inbox cancel`: takes back effects that have not been sent. */
export const cancelCommand = (io: Io): Command =>
  addWaitingFilter(
    decisionCommand("cancel", "cancel effects that have not been sent", notes).requiredOption(
      "--destination <name>",
      "the destination of the effects",
    ),
  )
    .argument("[id]", "the id of one effect (default: all waiting effects that match)")
    .option("--at-most <n>", "without an id: cancel nothing if more effects match", wholeNumber(0, 1e12))
    .addOption(doubtsOption("an unknown name in a filter, or payloads that cannot be searched"))
    .action((id: string | undefined, options: CancelOptions) =>
      withStore(io, options, async (opened) => {
        if (id === undefined) return cancelByFilter(io, opened, options);
        if (onlyWithoutId.some((name) => options[name] !== undefined))
          throw new UsageError(
            "Give an id, or a filter with --at-most. Only --producer and --tenant can narrow an id. Nothing was cancelled.",
          );
        const { store } = opened;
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
        const end =
          name === undefined
            ? "unknown"
            : await cancelOrStop(store, name, dryRun ? "dry run" : await deciderOf(io, options));
        const answer = end === "resend-stopped" ? "already-sent" : end;
        if (json) io.print(JSON.stringify({ destination, id, ...name, answer }));
        const { code, text, dry } = ends[end];
        io.say(`The effect ${cell(id)} to ${cell(destination)} ${dryRun ? dry : text}.`);
        io.end(code);
      }),
    );
