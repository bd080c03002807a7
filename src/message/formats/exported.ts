import { addNotes, notesOf, receiveMessage } from "../create-message.ts";
import { fingerprintMode } from "../fingerprint.ts";
import { noteExported } from "../imported.ts";
import { readJson } from "../json-document.ts";
import { isRejected, type Message, type MessageInput } from "../message.ts";
import { property, propertyText } from "../property.ts";
import { showValue } from "../../util/show-value.ts";
import { readCloudEvent } from "./cloudevents.ts";
import { behindDecoder } from "./decoded.ts";
import { fault, refused, type Format, type RawDelivery, type ReadItem, type Why } from "./format.ts";

/** A message or an effect, and where it was going. */
export interface Exported extends MessageInput {
  readonly route?: string | undefined;
  readonly destination?: string | undefined;
}

/**
 * Writes a message as a CloudEvent. Base64 keeps every byte of the payload. The extension `inboxparts` has what CloudEvents
 * cannot say: the tenant, the headers, the route or destination, and that there is no type.
 */
export function exportedEvent(message: Exported): string {
  const { id, producer: source, tenant, type, time, key: partitionkey, headers, payload } = message;
  const { route, destination } = message;
  return JSON.stringify({
    specversion: "1.0",
    id,
    source,
    type: type || "message",
    time,
    partitionkey,
    inboxparts: JSON.stringify({ tenant, type, headers, route, destination }),
    data_base64: payload === null ? undefined : Buffer.from(payload).toString("base64"),
  });
}

const asExported = "as it was exported from quarantine";
const why: Why = { identity: asExported, payload: asExported, key: asExported, time: asExported };

/**
 * Reads what `exportedEvent` wrote, in place of the route's `format`, which has read the message before. Use it only for files, because
 * an export names its own tenant, unless the source was given one.
 */
export function readExported(delivery: RawDelivery, format: Format): readonly ReadItem[] {
  const event = readCloudEvent(delivery.body ?? "");
  const damaged = (text: string): readonly ReadItem[] =>
    refused(delivery, fault("invalid-identity", `The exported message is damaged. ${text}`));
  if (isRejected(event)) return damaged(event.rejected.text);
  const parts = readJson(event.headers["ce-inboxparts"] ?? "");
  if (typeof parts === "string") return damaged(`Its attribute inboxparts cannot be read: ${parts}.`);
  const { producer, id, key, time, bytes: payload } = event;
  const [own, type, headers] = ["tenant", "type", "headers"].map((name) => property(parts.value, name));
  // Quarantine gets the payload without its envelope, in which `redact` would find nothing to hide.
  const refuse = (text: string): readonly ReadItem[] =>
    refused({ ...delivery, body: payload, headers }, fault("invalid-identity", text), {
      producer,
      id,
      key,
      type,
    });
  const destination = propertyText(parts.value, "destination");
  if (destination !== undefined)
    return refuse(`This is an effect for the destination ${showValue(destination)}, and not a message.`);
  const tenant = own || delivery.tenant;
  if (delivery.tenant && tenant !== delivery.tenant)
    return refuse(
      `The message is of the tenant ${showValue(tenant)}, and the file is read for ${showValue(delivery.tenant)}.`,
    );
  if (hasOneProducer(format) && producer !== format.producer)
    return refuse(
      `The message is from the producer ${showValue(producer)}, and the route's format reads ${showValue(format.producer)}.`,
    );
  const received = receiveMessage({ tenant, producer, id, payload, key, type, time, headers });
  if (isRejected(received)) return refuse(received.rejected.text);
  addFormatNotes(received, format);
  noteExported(received, propertyText(parts.value, "route"));
  return [{ kind: "message", received, why }];
}

/** Other formats may find a producer in the message, whatever their options say. */
const hasOneProducer = ({ name, producer }: Format): boolean =>
  typeof producer === "string" && (name === "json" || name === "header");

/** The notes say how the sender's own copies are recognized. A format finds them again if the payload is its whole delivery. */
function addFormatNotes(message: Message, format: Format): void {
  const { tenant, id, headers, bytes: body } = message;
  if (format.fingerprint !== undefined) addNotes(message, { mode: fingerprintMode(format.fingerprint) });
  if (body === null || behindDecoder(format) !== format) return;
  const [item, another] = format.read({ body, headers, tenant });
  if (item?.kind !== "message" || another !== undefined || isRejected(item.received)) return;
  const { bytes, producer } = item.received;
  if (item.received.id === id && producer === message.producer && bytes && Buffer.compare(bytes, body) === 0)
    addNotes(message, { ...notesOf(item.received), warning: undefined });
}
