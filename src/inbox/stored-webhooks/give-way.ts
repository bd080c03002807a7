// A webhook gives way to earlier ones of its key: one that has just arrived before its handler, and a stored one after its trial.
import { hasRouteKey } from "../../message/keyless.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { homeName } from "../../store/many-schemas/schema-stores.ts";
import type { LineQuestion } from "../../store/queue/webhook-lines.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Claimed } from "../claim/claiming.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { InboxSettings } from "../options.ts";
import { keyOfLine } from "../stand-in-key.ts";
import { mustWait, repeatMustWait } from "./order-rule.ts";
import { storesNothing } from "./webhook-rules.ts";

/** Ends a transaction, because these of its messages must not commit now. */
export class GivesWay extends Error {
  readonly items: Batch;
  constructor(items: Batch) {
    super("Earlier webhooks with this key go first.");
    this.items = items;
  }
}

/** Whether a stored webhook runs only to show that the handler works. See `Round`. */
export const isOnTrial = ({ pending }: Item): boolean => pending?.run?.step.isTrial === true;

/** The new webhooks of a batch that have an order to keep. */
const askingIn = (settings: InboxSettings, batch: Batch): Batch =>
  batch.filter(({ line, message }) => line !== undefined && keyOfLine(settings, message) !== undefined);

/** What the claim of a batch asks about stored webhooks, if anything. */
export function lineQuestion({ store, name, settings }: LaneContext, batch: Batch): LineQuestion | undefined {
  const asking = askingIn(settings, batch);
  const [first] = asking;
  if (first === undefined) return undefined;
  const isTenant = store.schemaFor !== undefined && store.schema !== homeName;
  return {
    own: { schema: store.schema, queue: name.consumer },
    detour: isTenant ? { schema: homeName, queue: detourName(name.consumer, store.schema) } : undefined,
    sources: settings.route.names,
    tenants: asking.map(({ tenant }) => tenant),
    keys: asking.map(({ message }) => keyOfLine(settings, message)!),
  };
}

/** Throws `GivesWay` if a new webhook of the batch has a stored one before it. A repeat has the place of its copy. */
export function checkLines(
  { settings }: LaneContext,
  tx: LaneTransaction,
  { batch, claimed: { open, behind } }: { readonly batch: Batch; readonly claimed: Claimed },
): void {
  // These would be stored behind a parked key.
  const hooks = behind.size === 0 ? undefined : [...behind].filter((item) => storesNothing(item));
  if (hooks !== undefined && hooks.length > 0) throw new GivesWay(hooks);
  const lines = tx.webhooksAhead();
  if (lines === undefined) return;
  const items = askingIn(settings, batch).filter((item, i) => {
    if (!open.includes(item) || behind.has(item)) return false;
    const { copy, request, message } = item;
    const ahead = lines[i]!.filter(({ position }) => copy === undefined || position < BigInt(copy.position));
    if (message.key === undefined || hasRouteKey(message))
      return ahead.some(({ state }) => state === "untried");
    const isRepeat = copy !== undefined && request?.isStoredFirst !== true;
    return isRepeat ? repeatMustWait(ahead) : mustWait(ahead, message.type ?? "");
  });
  if (items.length > 0) throw new GivesWay(items);
}
