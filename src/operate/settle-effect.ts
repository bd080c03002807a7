// The one flow by which the command, the console and the admin API settle an effect that may have arrived.
import { InboxError, invalidOption, unlessThrown } from "../errors.ts";
import { printedCommand } from "../message/printed-command.ts";
import { maxResultBytes } from "../store/effects/result-messages.ts";
import type { StoreCore } from "../store/connection.ts";
import { alreadyDecided, entryMissing } from "../store/quarantine/decide.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { listQuarantine } from "../store/quarantine/list-quarantine.ts";
import { mayHaveArrived } from "../store/quarantine/may-have-arrived.ts";
import type { QuarantineRow } from "../store/quarantine/quarantine-row.ts";
import { settleEntry, type Settlement } from "../store/quarantine/settle-entry.ts";
import { aFlag, anything, checkOptions, required } from "../util/options/option-rules.ts";
import { parseJson } from "../util/parse-json.ts";
import { checkedDecider } from "./decider.ts";

/** What a destination has said about an effect that may have arrived. */
export interface SettleInput {
  /** Whether the effect has arrived. */
  readonly arrived: boolean;
  /** For an effect that has arrived: what you would have passed to `sent`. It must be a JSON value of up to 256 KiB. */
  readonly result?: unknown;
}

/** Reads the input of `Admin.settle`. Throws `invalid-option`. */
export function settlementOf(input: SettleInput): Settlement {
  checkOptions("settle: ", input, { arrived: required(aFlag), result: anything });
  const { arrived, result } = input;
  // A value that JSON cannot hold becomes "", which `checkSettlement` refuses. As `undefined`, it would count as no result.
  return {
    arrived,
    resultJson: result === undefined ? undefined : (unlessThrown(() => JSON.stringify(result)) ?? ""),
  };
}

/** Whether an entry is an effect about which only its destination can tell. A conflict was never sent. */
export const isInDoubt = async (
  store: StoreCore,
  { id, destination, code }: QuarantineRow,
): Promise<boolean> =>
  destination !== undefined && code !== "effect-conflict" && (await mayHaveArrived(store, id));

/** An entry that can be settled. */
export interface CheckedSettlement {
  readonly entry: QuarantineRow;
  /** Ends the entry's effect as sent or as discarded, and resolves with the decision's id. Rejects if someone has decided meanwhile. */
  readonly settle: (decider: Decider) => Promise<string>;
}

/** Rejects unless the entry can be settled like this. No error quotes the result. */
export async function checkSettlement(
  store: StoreCore,
  id: string,
  given: Settlement,
): Promise<CheckedSettlement> {
  const { arrived } = given;
  const resultJson = given.resultJson?.trim();
  if (resultJson !== undefined) {
    if (!arrived) throw invalidOption("Only an effect that has arrived can have a result.");
    if (Buffer.byteLength(resultJson) > maxResultBytes)
      throw invalidOption(`The result is larger than ${maxResultBytes / 1_024} KiB.`);
    if (parseJson(resultJson) === undefined)
      throw invalidOption('The result must be JSON, such as {"id":"po_1"}. A text needs double quotes.');
  }
  const [entry] = await listQuarantine(store, { ids: [id], status: "all" });
  if (entry === undefined) throw entryMissing(id);
  if (entry.status !== "open") throw alreadyDecided(entry);
  if (await isInDoubt(store, entry))
    return {
      entry,
      settle: async (decider) => settleEntry(store, id, { arrived, resultJson }, checkedDecider(decider)),
    };
  const what = entry.destination === undefined ? "is a message, not an effect" : "cannot have arrived";
  throw new InboxError(
    "decision-needs",
    `Entry ${id} ${what}, so there is nothing to settle. Retry, repair or discard it. See: ${printedCommand(store.schema, `quarantine show ${id}`)}`,
  );
}

/** Checks and settles in one step, for a caller that knows the decider already. */
export const settleEffect = async (
  store: StoreCore,
  id: string,
  settlement: Settlement,
  decider: Decider,
): Promise<string> => (await checkSettlement(store, id, settlement)).settle(decider);
