// The inbox stores and locks ids and keys exactly as they arrive. Only the route's own functions get them decoded. So replicas with and
// without `decodeJsonValues` recognize each other's duplicates, and wait for each other's keys.
import type { Handler } from "../inbox/handler.ts";
import { shownAs } from "../message/create-message.ts";
import { decodeJsonValue, isJsonNull } from "../message/formats/json-value.ts";
import { hasStandInKey, withoutStandIn } from "../message/keyless.ts";
import type { Message } from "../message/message.ts";
import type { Log } from "../observe/log.ts";

/** Returns a message as the functions of its route get it. */
export type MessageView = (message: Message) => Message;

/** Returns the view for a route's `decodeJsonValues`. Without that option, it decodes nothing, and warns of encoded values. */
export function messageView(route: string, decodeJsonValues: boolean | undefined, log: Log): MessageView {
  if (decodeJsonValues !== undefined) return decodeJsonValues ? decoded : withoutStandIn;
  let hasWarned = false;
  return (message) => {
    const part = hasWarned ? undefined : encodedPart(message);
    if (part === undefined) return withoutStandIn(message);
    hasWarned = true;
    log.warnOnce(
      `The ${part} of a message on the route ${route} is encoded as JSON, in quotes or inside a schema. ` +
        "Give the route decodeJsonValues: true, so that its handler gets the plain values. If the handler decodes them itself, or has used them in rows or effect ids, set it to false.",
    );
    return withoutStandIn(message);
  };
}

/** Returns a handler that gets its messages through a view. */
export const throughView = (handler: Handler, view: MessageView): Handler =>
  typeof handler === "function"
    ? (message, context) => handler(view(message), context)
    : { handleBatch: (messages, context) => handler.handleBatch(messages.map(view), context) };

const isEncoded = (text: string | undefined): boolean => text !== undefined && decodeJsonValue(text) !== text;

/** Names the first part of a message that is encoded as JSON. */
function encodedPart({ type, id, key, producer }: Message): string | undefined {
  if (isEncoded(type)) return "type";
  if (isEncoded(id)) return "id";
  if (isEncoded(key)) return "key";
  return isEncoded(producer) ? "producer" : undefined;
}

function decoded(message: Message): Message {
  const { producer, id, key, type, headers } = message;
  return shownAs(message, {
    producer: decodeJsonValue(producer),
    id: decodeJsonValue(id),
    key: hasStandInKey(message) ? undefined : key && decodeJsonValue(key),
    type: type && decodeJsonValue(type),
    headers: Object.fromEntries(
      Object.entries(headers)
        .filter(([, text]) => !isJsonNull(text))
        .map(([name, text]) => [name, decodeJsonValue(text)]),
    ),
  });
}
