// Decides which messages without a key run one at a time.
import { withKey } from "../message/create-message.ts";
import { hasRouteKey, keyOfList, keyOfPartition, keyOfRoute } from "../message/keyless.ts";
import type { Message } from "../message/message.ts";
import type { InboxSettings } from "./options.ts";
import type { Delivery } from "./source.ts";
import { requestStateOf } from "./stored-webhooks/request-state.ts";

/** How a message reaches its route: from a source, through the waiting queue, or in a request or call that waits for the handler. */
export type WayIn = Delivery | "stored" | "call";

/** A route with fewer messages without a key loses little time, so it is not worth a warning. */
const manyMessages = 1_000;
const countOf = new WeakMap<InboxSettings, number>();

/**
 * Returns a message with the key under which it runs and waits. Requests and calls that overlap stay parallel, because their senders have
 * given up the order. The events of one request keep theirs. If the format names a key, though, the handler may rely on it.
 */
export function withStandInKey(settings: InboxSettings, message: Message, way: WayIn): Message {
  const { route, log } = settings;
  if (message.key !== undefined && !hasRouteKey(message)) return message;
  const delivery = typeof way === "string" ? undefined : way;
  // Offsets and versions keep their own order.
  if (needsNoStandIn(settings) || delivery?.position !== undefined)
    return message.key === undefined ? message : withKey(message, undefined);
  if (delivery?.partition !== undefined) {
    log.warnOnce(slowText(route.name, "partition"));
    return withKey(message, keyOfPartition(delivery.partition));
  }
  if (message.key === undefined && way === "call" && !route.namesKey) {
    const list = requestStateOf(message)?.listId;
    return list === undefined ? message : withKey(message, keyOfList(list));
  }
  const key = keyOfRoute(route.storesAs, message.tenant);
  if (key === message.key) return message;
  const count = (countOf.get(settings) ?? 0) + 1;
  countOf.set(settings, count);
  if (count === manyMessages) log.warnOnce(slowText(route.name, "tenant"));
  return withKey(message, key);
}

/** The key of the stored webhooks that a new one must not overtake. `undefined` if it has no order to keep. */
export function keyOfLine(settings: InboxSettings, message: Message): string | undefined {
  if (message.key !== undefined && !hasRouteKey(message)) return message.key;
  return needsNoStandIn(settings) ? undefined : keyOfRoute(settings.route.storesAs, message.tenant);
}

const needsNoStandIn = ({ route, protect }: InboxSettings): boolean =>
  route.keyless !== undefined || protect.kind === "versions";

const slowText = (route: string, unit: string): string =>
  `Messages of the route ${route} have no key, so they run one at a time for each ${unit}. ` +
  'To run more at once, give the format a keyPath that they have. If they may run in any order, add this to the route: keyless: "parallel".';
