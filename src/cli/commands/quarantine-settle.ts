import type { Command } from "commander";
import { checkSettlement } from "../../operate/settle-effect.ts";
import { showValue } from "../../util/show-value.ts";
import { deciderOf, decisionCommand, withStore, type DecisionOptions } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";

interface Options extends DecisionOptions {
  readonly arrived?: true;
  readonly notArrived?: true;
  readonly result?: string;
}

const notes = `
After a timeout, only the destination knows whether an effect has arrived. Ask
it about the key that "inbox explain" shows. Either answer is final, and the
effect is not sent again. Later effects with the same key continue.

With --arrived, the effect counts as sent. With --not-arrived, it is discarded.
The destination's resultRoute gets that outcome. To send the effect again
instead, use "inbox quarantine retry --not-arrived".

If the consumer has payloadKeys, --result needs --module or --config.

Examples:
  $ inbox quarantine settle 17 --arrived --result '{"id":"po_1"}' --why "..."
  $ inbox quarantine settle 18 --not-arrived --why "..."`;

/** `inbox quarantine settle`: records what the destination says about an effect that may have arrived. */
export const quarantineSettleCommand = (io: Io): Command =>
  decisionCommand("settle", "record whether an effect has arrived", notes)
    .argument("<id>", "the entry's id, as shown by inbox quarantine list")
    .option("--arrived", "the destination has received this effect")
    .option("--result <json>", "with --arrived: the destination's result")
    .option("--not-arrived", "the destination never received this effect")
    .action((id: string, options: Options) => {
      if (options.arrived === options.notArrived)
        throw new UsageError("Give either --arrived or --not-arrived.");
      if (options.notArrived && options.result !== undefined)
        throw new UsageError("--result needs --arrived.");
      const settlement = { arrived: options.arrived === true, resultJson: options.result };
      return withStore(io, options, async ({ store }) => {
        const { entry, settle } = await checkSettlement(store, id, settlement);
        const { messageId, destination } = entry;
        const decision = options.dryRun ? undefined : await settle(await deciderOf(io, options));
        const outcome = settlement.arrived ? "sent" : "discarded";
        if (options.json) io.print(JSON.stringify({ id, decision, destination, messageId, outcome }));
        const effect = `the effect ${showValue(messageId, 200)} to ${showValue(destination)}`;
        io.say(`Entry ${id}: ${effect} ${options.dryRun ? "would count" : "counts"} as ${outcome}.`);
      });
    });
