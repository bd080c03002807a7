import { channel } from "node:diagnostics_channel";

/** Publishes on one of the deprecated channels of `node:diagnostics_channel`. Returns whether it has subscribers. */
export function toChannel(name: `transactional-inbox:${string}`, facts: object): boolean {
  const named = channel(name);
  if (!named.hasSubscribers) return false;
  named.publish(facts);
  return true;
}
