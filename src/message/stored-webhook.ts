// Any worker of the consumer may take a stored webhook, so the message itself carries what is left of its request.
import { changeMessage, notesOf } from "./create-message.ts";
import { jsonOf } from "./json-document.ts";
import type { Message, Received } from "./message.ts";
import { property, propertyText } from "./property.ts";

/** The header in which a stored webhook keeps its request: the method, the URL, and JSON. No sender may set it. */
export const requestHeader = "inbox-request";

/** The value of `requestHeader` if a route with a webhook received the message without a request. */
export const noRequest = "none";

/** The header in which a sender gives the handler the fields that the vendor's signature does not cover, as JSON. */
export const unsignedHeader = "unsigned-fields";

/** What a stored webhook knows of its request. Release 0.4.0 stored only the method and the URL. */
export interface StoredRequest {
  readonly method: string;
  readonly url: string;
  /** The request's headers that the message lacks. `undefined`: not known. */
  readonly dropped: readonly string[] | undefined;
  /** The query parameters that `url` lacks, because they are secret. */
  readonly secretParameters: readonly string[];
  /** The receiver that stored it. Under any other source, someone has only forwarded the header. `undefined`: not known. */
  readonly source: string | undefined;
  /** See `FormatNotes.sentInOrder`. */
  readonly sentInOrder: boolean;
  /** Later messages wait for its retry. Only releases up to 0.12.0 store this flag, for `keepFailed` without a route. */
  readonly keepsOrder: boolean;
  /** Whether its sender was told to repeat it. */
  readonly isCopy: boolean;
  /** Whether a replay has read it. */
  readonly isReplayed: boolean;
}

/** The request that has brought a webhook. */
export interface WebhookRequest {
  readonly request: Pick<Request, "method" | "url">;
  readonly headers: readonly (readonly [string, string])[];
  /** The stored name of its receiver. */
  readonly source: string;
  readonly secrets: RequestSecrets | undefined;
}

/** The credentials of a request. They are never stored. */
export interface RequestSecrets {
  /** The secret headers that its format has got. */
  readonly headers: ReadonlyMap<string, string>;
  /** The names of its secret query parameters. */
  readonly parameters: readonly string[];
  /** Its URL without them. */
  readonly url: string;
  /** Whether a handler has read a credential. Only a repeat can apply the webhook then. */
  wereRead: boolean;
}

/** The headers to store with a webhook. It gets one more, whichever way it comes to be stored. */
export function headersToStore(
  message: Message,
  { request, headers: sent, source, secrets }: WebhookRequest,
  isCopy: boolean | undefined,
): Message["headers"] {
  const { headers } = message;
  const sentInOrder = notesOf(message)?.sentInOrder;
  const dropped = sent.flatMap(([name, value]) =>
    headers[name] === value || name === requestHeader ? [] : [name],
  );
  const more = JSON.stringify({
    source,
    dropped,
    secretParameters: secrets?.parameters,
    sentInOrder,
    isCopy,
  });
  return { ...headers, [requestHeader]: `${request.method} ${secrets?.url ?? request.url} ${more}` };
}

/**
 * Marks a webhook that a replay has read. Its handler still gets the request. But no sender relies on it, so it has the attempts and the
 * order of any other message.
 */
export function asReplayed(message: Message): Received {
  const request = requestIn(message);
  if (request === undefined) return message;
  const { method, url, source, dropped, secretParameters } = request;
  const header = `${method} ${url} ${JSON.stringify({ source, dropped, secretParameters, isReplayed: true })}`;
  return changeMessage(message, { headers: { ...message.headers, [requestHeader]: header } });
}

/** The request of a webhook that a receiver has stored, unless it comes from a replay. */
export function storedRequestOf(message: Message): StoredRequest | undefined {
  const request = requestIn(message);
  return request?.isReplayed === true ? undefined : request;
}

/** Reads `requestHeader`. */
export function requestIn({ headers }: Message): StoredRequest | undefined {
  const [method = "", url, ...rest] = headers[requestHeader]?.split(" ") ?? [];
  if (url === undefined) return undefined;
  const more = jsonOf(rest.join(" "));
  const namesIn = (name: string): string[] | undefined => {
    const names = property(more, name);
    return Array.isArray(names) ? names.map(String) : undefined;
  };
  return {
    method,
    url,
    dropped: namesIn("dropped"),
    secretParameters: namesIn("secretParameters") ?? [],
    source: propertyText(more, "source"),
    sentInOrder: property(more, "sentInOrder") === true,
    keepsOrder: property(more, "keepsOrder") === true,
    isCopy: property(more, "isCopy") === true,
    isReplayed: property(more, "isReplayed") === true,
  };
}
