import { withOrigin, type FormatNotes } from "../../message/create-message.ts";
import { malformed, type Format, type RawDelivery, type ReadItem } from "../../message/formats/format.ts";
import { optionalHeader } from "../../message/formats/header-value.ts";
import { noted } from "../../message/formats/notes.ts";
import { mapReceived } from "../../message/formats/undecoded.ts";
import { jsonOf } from "../../message/json-document.ts";
import { property, propertyText } from "../../message/property.ts";
import { pubsubDelivery } from "./pubsub-format.ts";

type Pushed = RawDelivery & Pick<FormatNotes, "deliveries">;

/** Returns a format that finds the message in a push request, and gives it to `format` as if it had been pulled. */
export function pushFormat(format: Format, unwrapped: boolean): Format {
  const open = unwrapped ? openUnwrapped : openWrapped;
  const from = ({ origin, key, deliveries }: Pushed, items: readonly ReadItem[]): readonly ReadItem[] =>
    noted(
      mapReceived(items, (received) => withOrigin(received, origin)),
      { sentInOrder: key !== undefined, deliveries },
    );
  return {
    ...format,
    name: "pubsub",
    // Attributes are not headers that a proxy repeats, and the receiver would refuse an id with a comma forever.
    identityHeaders: undefined,
    // The attributes of an unwrapped message look like the headers of any proxy, so its route must list the others.
    readsHeaders: unwrapped
      ? [/^(?:x-goog-pubsub-|googclient_)/, ...(format.identityHeaders ?? []), ...(format.readsHeaders ?? [])]
      : undefined,
    read(request, maxMessages) {
      const delivery = open(request);
      return delivery ? from(delivery, format.read(delivery, maxMessages)) : malformed(request, notWrapped);
    },
    async readAsync(request, maxMessages) {
      const delivery = open(request);
      if (delivery === undefined) return malformed(request, notWrapped);
      return from(
        delivery,
        await (format.readAsync?.(delivery, maxMessages) ?? format.read(delivery, maxMessages)),
      );
    },
  };
}

const notWrapped =
  "The request is not a wrapped message of Pub/Sub. If the subscription has --push-no-wrapper, set unwrapped: true.";

function openWrapped({ body, tenant }: RawDelivery): Pushed | undefined {
  const pushed = jsonOf(body);
  const message = property(pushed, "message");
  const messageId = propertyText(message, "messageId") ?? propertyText(message, "message_id");
  const data = property(message, "data") ?? "";
  // Node would skip other characters, and the handler would get other bytes than were sent.
  if (messageId === undefined || typeof data !== "string" || /[^\w+/=-]/.test(data)) return undefined;
  const delivery = pubsubDelivery(
    {
      messageId,
      body: Buffer.from(data, "base64"),
      attributes: property(message, "attributes"),
      orderingKey: propertyText(message, "orderingKey") ?? propertyText(message, "ordering_key"),
    },
    { channel: shortName(propertyText(pushed, "subscription")), tenant },
  );
  // It is missing or 0 if the subscription has no dead-letter topic.
  return { ...delivery, deliveries: Number(property(pushed, "deliveryAttempt")) || undefined };
}

/** With `--push-no-wrapper-write-metadata`, the attributes and all else are headers. Without it, there is only the body. */
function openUnwrapped({ body, headers, tenant }: RawDelivery): Pushed {
  const metadata = (name: string): string | undefined => optionalHeader(headers, `x-goog-pubsub-${name}`);
  const delivery = pubsubDelivery(
    { messageId: metadata("message-id"), body, attributes: headers, orderingKey: metadata("ordering-key") },
    { channel: shortName(metadata("subscription-name")), tenant },
  );
  // Google does not document this header, so a request without it proves nothing.
  return { ...delivery, deliveries: Number(metadata("delivery-attempt")) || "unknown" };
}

const shortName = (subscription: string | undefined): string | undefined => subscription?.split("/").at(-1);
