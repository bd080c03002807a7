import { receiveMessage } from "../create-message.ts";
import { readJson } from "../json-document.ts";
import { isRejected, type MessageInput, type Received } from "../message.ts";
import { property } from "../property.ts";
import { rejectMessage } from "../reject-message.ts";
import { showValue } from "../../util/show-value.ts";

/**
 * Writes a message as a CloudEvent. Base64 keeps every byte of the payload. The extension `inboxparts` has what CloudEvents
 * cannot say: the tenant, the headers, and that there is no type.
 */
export function exportedEvent(message: MessageInput): string {
  const { id, producer: source, tenant, type, time, key: partitionkey, headers, payload } = message;
  return JSON.stringify({
    specversion: "1.0",
    id,
    source,
    type: type || "message",
    time,
    partitionkey,
    inboxparts: JSON.stringify({ tenant, type, headers }),
    data_base64: payload === null ? undefined : Buffer.from(payload).toString("base64"),
  });
}

/** Gives an exported message its parts back. Only for files, and never against the tenant that the source was given. */
export function restoreExported(received: Received): Received {
  const written = received.headers["ce-inboxparts"];
  if (written === undefined || isRejected(received)) return received;
  const { producer, id, key, time, bytes, origin } = received;
  const reject = (text: string): Received =>
    rejectMessage({
      code: "invalid-identity",
      text,
      identity: { producer, id },
      key,
      headers: received.headers,
      bytes,
      origin,
    });
  const parts = readJson(written);
  if (typeof parts === "string") return reject(`The attribute inboxparts cannot be read: ${parts}.`);
  const [own, type, headers] = ["tenant", "type", "headers"].map((name) => property(parts.value, name));
  const tenant = own || received.tenant;
  if (received.tenant !== "" && tenant !== received.tenant)
    return reject(
      `The message is of the tenant ${showValue(tenant)}, and the file is read for ${showValue(received.tenant)}.`,
    );
  return receiveMessage({ tenant, producer, id, payload: bytes, key, type, time, headers, origin });
}
