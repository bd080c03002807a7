// A message without a key gets a stand-in key: that of its broker's partition, or else that of its route. So such messages run one at a
// time in every process, and keep their order while they are stored. Handlers never see a stand-in.
import { crc32 } from "node:zlib";
import { shownAs } from "./create-message.ts";
import type { Message } from "./message.ts";

const prefix = "(partition ";

/** Release 0.13.0 knows only the shorter prefix. It takes this key for a partition's, so it hides it and keeps its order too. */
export const routeKeyPrefix = `${prefix}of `;

export const keyOfPartition = (partition: string): string => `${prefix}${partition})`;

/** `storesAs` outlasts a rename of the route. A key decides its slot, so the number lets replicas divide the tenants among them. */
export const keyOfRoute = (storesAs: string, tenant: string): string =>
  `${routeKeyPrefix}${storesAs} ${crc32(tenant) % 1_024})`;

/** The events of one request take turns under this key. It counts as a route's key, so a worker replaces it by that. */
export const keyOfList = (listId: string): string => `${routeKeyPrefix}${listId})`;

/** Release 0.13.0 takes this key for a partition's too. So it keeps the order of ticks, and one in quarantine holds up no other. */
export const ticksKeyPrefix = `${prefix}ticks of `;

/** The ticks of a schedule take turns under this key. */
export const keyOfTicks = (schedule: string): string => `${ticksKeyPrefix}${schedule})`;

/** Whether a message is a tick of a schedule. */
export const hasTickKey = ({ key }: { readonly key?: string | undefined }): boolean =>
  key?.startsWith(ticksKeyPrefix) === true;

/** Whether a message came without a key, and has that of its partition or its route. */
export const hasStandInKey = ({ key }: Pick<Message, "key">): boolean => key?.startsWith(prefix) === true;

/** Returns a message as a user's function gets it. A stand-in only keeps the order. */
export const withoutStandIn = (message: Message): Message =>
  hasStandInKey(message) ? shownAs(message, { key: undefined }) : message;

/** Whether a message has the key of its route. Such messages may be unrelated, so none waits for one that has failed. */
export const hasRouteKey = ({ key }: Pick<Message, "key">): boolean =>
  key?.startsWith(routeKeyPrefix) === true;
