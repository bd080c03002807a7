import { storedOrigin } from "../message/origin.ts";
import type { StoredMessage } from "../store/queue/stored-message.ts";
import { hasMetHandler } from "./handlers/ignoring.ts";
import type { Item } from "./item.ts";
import { headersOf } from "./stored-webhooks/webhook-rules.ts";

/** An item with its body, as the store keeps it. */
export const storedMessage = ({ message, ...item }: Item): StoredMessage => ({
  digest: item.digest,
  tenant: item.tenant,
  producer: item.producer,
  id: item.id,
  fingerprint: item.fingerprint,
  sentAt: item.sentAt,
  source: item.source,
  key: message.key,
  type: message.type,
  time: message.time,
  headers: headersOf({ ...item, message }),
  payload: message.bytes,
  isForHandler: item.hasHandler || hasMetHandler(message),
  ...storedOrigin(message.origin),
});
