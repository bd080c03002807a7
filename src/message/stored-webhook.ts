// Any worker of the consumer may take a stored webhook, so the message itself carries what is left of its request.
import { changeMessage, notesOf } from "./create-message.ts";
import { headerTexts } from "./formats/header-value.ts";
import { jsonOf } from "./json-document.ts";
import { isRejected, type Message, type Received } from "./message.ts";
import { property, propertyText } from "./property.ts";
import { cutUrl, theUrl, type CheckedParts, type NamedParts } from "./request-parts.ts";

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
  /** The named ones among them. A format that makes a message's headers from the body leaves those out. */
  readonly headers: Message["headers"];
  /** `theUrl` if the URL is not stored. Releases up to 0.13.0 list the parameters that they took for secrets, and refuse `url` if there is any. */
  readonly secretParameters: readonly string[];
  /** The parts that `url` lacks because `keepUrl` did not list them. */
  readonly leftOut: readonly string[];
  /** The receiver that stored it. Under any other source, someone has only forwarded the header. `undefined`: not known. */
  readonly source: string | undefined;
  /** See `FormatNotes.sentInOrder`. */
  readonly sentInOrder: boolean;
  /** Later messages wait for its retry. Only releases up to 0.12.0 store this flag, for `keepFailed` without a route. */
  readonly keepsOrder: boolean;
  /** Whether its sender was told to repeat it. */
  readonly isCopy: boolean;
  /** Whether no sender relies on it: a replay has read it, or it came with AS4 or an Idempotency-Key. */
  readonly isReplayed: boolean;
}

/** The request that has brought a message, with all its parts. It is only in memory. */
export interface Arrival {
  readonly method: string;
  readonly url: string;
  /** Its headers. */
  readonly sent: readonly (readonly [string, string])[];
  /** The stored name of its receiver. */
  readonly source: string;
  readonly named: NamedParts;
  readonly checked: CheckedParts;
  readonly asked: AskedParts;
}

/** The parts that a handler has tried to read, although nothing names them. They are stored, so that a retry can work once the route lists them. */
export interface AskedParts {
  readonly headers: string[];
  hasUrl: boolean;
  /** Whether it has tried to read a part that may be a credential. That is not stored, so only a delivery has it. */
  needsSender: boolean;
}

/** What a handler sees of a request, besides the headers of its message. */
export type RequestParts = Pick<
  StoredRequest,
  "method" | "url" | "dropped" | "headers" | "secretParameters" | "leftOut"
>;

/** Returns the named parts of a request that its message lacks. */
export function namedPartsIn({ headers }: Pick<Message, "headers">, arrival: Arrival): RequestParts {
  const { method, sent, named } = arrival;
  const dropped = sent.filter(([name, value]) => headers[name] !== value);
  return {
    method,
    dropped: dropped.map(([name]) => name),
    headers: Object.fromEntries(dropped.filter(([name]) => named.has(name))),
    ...(named.keepUrl === undefined
      ? { url: "http://localhost/", secretParameters: [theUrl], leftOut: [] }
      : { ...cutUrl(arrival.url, named.keepUrl), secretParameters: [] }),
  };
}

/** The headers to store with the message of a request. It gets one more, whichever way it comes to be stored. */
export function headersToStore(
  one: Received,
  arrival: Arrival,
  flags: { readonly isCopy?: boolean | undefined; readonly isReplayed?: boolean },
): Message["headers"] {
  const { source, sent, asked } = arrival;
  const headers = {
    ...Object.fromEntries(sent.filter(([name]) => asked.headers.includes(name))),
    ...one.headers,
  };
  const whole = asked.hasUrl && { url: arrival.url, secretParameters: [], leftOut: [] };
  const { method, url, ...parts } = { ...namedPartsIn({ headers }, arrival), ...whole };
  const sentInOrder = isRejected(one) ? undefined : notesOf(one)?.sentInOrder;
  const more = JSON.stringify({ source, ...parts, sentInOrder, ...flags });
  return { ...headers, [requestHeader]: `${method} ${url} ${more}` };
}

/** Forgets what a handler has tried to read. If it has caught the error and succeeded, no retry needs those parts. */
export function forgetAsked({ asked }: Arrival): void {
  asked.headers.length = 0;
  asked.hasUrl = false;
}

/**
 * Marks a webhook that a replay has read. Its handler still gets the request. But no sender relies on it, so it has the attempts and the
 * order of any other message.
 */
export function asReplayed(message: Message): Received {
  const request = requestIn(message);
  if (request === undefined) return message;
  const { method, url, source, dropped, headers, secretParameters, leftOut } = request;
  const more = { source, dropped, headers, secretParameters, leftOut, isReplayed: true };
  const header = `${method} ${url} ${JSON.stringify(more)}`;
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
    headers: headerTexts(property(more, "headers")),
    secretParameters: namesIn("secretParameters") ?? [],
    leftOut: namesIn("leftOut") ?? [],
    source: propertyText(more, "source"),
    sentInOrder: property(more, "sentInOrder") === true,
    keepsOrder: property(more, "keepsOrder") === true,
    isCopy: property(more, "isCopy") === true,
    isReplayed: property(more, "isReplayed") === true,
  };
}
