import { withCopyMark } from "../message/copies.ts";
import { notesOf, withKey } from "../message/create-message.ts";
import type { Message } from "../message/message.ts";
import { createItem, type Item, type ItemOrigin } from "./item.ts";
import type { LaneContext } from "./lane-context.ts";
import { readEntity } from "./claim/read-version.ts";
import { withStandInKey } from "./stand-in-key.ts";

/** Makes an item of a message that has just arrived, and is for the route's handler. If it is stored, its row says whether it was a webhook. */
export function itemToHandle(context: LaneContext, message: Message, origin: Arrival): Item {
  const { route, storesWebhooks } = context.settings;
  const source = origin.source ?? route.storesAs;
  return newItem(context, message, { ...origin, source, isAmongWebhooks: storesWebhooks });
}

type Arrival = Omit<ItemOrigin, "source" | "pending"> & { readonly source?: string | undefined };

/** Makes an item of a message whose way in may be unknown. */
export function newItem({ identify, settings }: LaneContext, message: Message, origin: ItemOrigin): Item {
  const { protect, log } = settings;
  const warning = notesOf(message)?.warning;
  if (warning !== undefined) log.warnOnce(warning);
  const claim = identify(message, origin.delivery?.brokerTime);
  const way = origin.delivery ?? (origin.isToStore ? "stored" : "call");
  message = withCopyMark(withStandInKey(settings, message, way), message);
  if (protect.kind === "ids" || protect.kind === "offsets") return createItem(message, claim, origin);
  // `late` protects from ids that were deleted. Here, nothing depends on them.
  return createItem(keyed(protect, message), { ...claim, sentAt: undefined }, origin);
}

/** Messages of one entity go to the same lane. Otherwise lanes would wait for each other's locks. */
function keyed(protect: LaneContext["settings"]["protect"], message: Message): Message {
  if (protect.kind !== "versions" || message.key !== undefined) return message;
  const entity = readEntity(protect, message);
  return typeof entity === "string" ? withKey(message, entity) : message;
}
