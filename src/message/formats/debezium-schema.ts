import { jsonParts } from "../json-parts.ts";
import type { RawDelivery } from "./format.ts";

/** Whether a delivery comes from a heartbeat topic, under Debezium's usual prefix. */
export const isHeartbeat = ({ channel, origin }: RawDelivery): boolean =>
  [channel, origin?.topic].some((name) => name?.startsWith("__debezium-heartbeat"));

/** Takes the payload out of a JSON converter's `{"schema": …, "payload": …}`. Returns `undefined` for other texts. */
export function unwrapSchema(text: string): string | undefined {
  if (!text.includes('"schema"')) return undefined;
  const members = jsonParts(text);
  if (typeof members === "string" || members.size !== 2 || !members.has("schema")) return undefined;
  const payload = members.get("payload");
  return payload === undefined ? undefined : text.slice(payload.start, payload.end);
}
