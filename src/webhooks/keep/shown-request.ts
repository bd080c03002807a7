// Shows a handler the stored parts of its request, at the first delivery as on a retry. Reading another part throws, because `null`
// would say that the sender did not send it.
import { inspect } from "node:util";
import { InboxError, PermanentError } from "../../errors.ts";
import { requestStateOf, showsWholeRequest } from "../../inbox/stored-webhooks/request-state.ts";
import { shownAs } from "../../message/create-message.ts";
import { setText } from "../../message/formats/header-value.ts";
import type { Message } from "../../message/message.ts";
import { cutUrl, loginHeaders, thePath, theUrl, type KeptParts } from "../../message/request-parts.ts";
import {
  requestHeader,
  requestIn,
  namedPartsIn,
  type Arrival,
  type RequestParts,
} from "../../message/stored-webhook.ts";
import { byText } from "../../util/by-text.ts";
import { lazyProperty } from "../../util/lazy-property.ts";
import { privateSlot } from "../../util/private-slot.ts";
import { showValue } from "../../util/show-value.ts";
import { withUsedBody } from "../read/node-request.ts";
import { isAlwaysNamed } from "./named-parts.ts";

/** A message, and what its route lists today. */
interface Reader {
  readonly message: Message;
  readonly listed: KeptParts;
  request?: Request;
}

/** Gives a handler's context the property `request`. Most handlers never look at it. */
export const withShownRequest: <Target extends object>(context: Target, reader: Reader) => Target =
  lazyProperty("request", (reader: Reader) => (reader.request ??= shownRequest(reader)));

function shownRequest(reader: Reader): Request {
  const { message } = reader;
  const arrival = requestStateOf(message)?.arrival;
  const stored = arrival === undefined ? requestIn(message) : namedPartsIn(message, arrival);
  const request = withUsedBody("http://localhost/", { method: "POST" });
  const { headers } = request;
  for (const [name, value] of Object.entries({ ...message.headers, ...stored?.headers })) {
    try {
      if (name !== requestHeader) headers.set(name, value);
    } catch {
      // A format has made this header, and HTTP cannot carry it. It is in `message.headers`.
    }
  }
  const missing = (stored?.dropped ?? loginHeaders).filter((name) => stored?.headers[name] === undefined);
  for (const method of ["get", "has"] as const) {
    const read = headers[method].bind(headers);
    const value = (name: string): unknown => {
      const lower = String(name).toLowerCase();
      return missing.includes(lower) ? refuseHeader(reader, lower) : read(name);
    };
    Object.defineProperty(headers, method, { value, configurable: true });
  }
  const orRefuse = (read: (stored: RequestParts) => string) => (): string => {
    if (stored !== undefined) return read(stored);
    throw new PermanentError("The URL and method of this request are not stored. Use the message instead.");
  };
  return Object.defineProperties(request, {
    url: { get: orRefuse((kept) => (hasUrl(kept, reader.listed) ? kept.url : refuseUrl(reader))) },
    method: { get: orRefuse(({ method }) => method) },
    // Node's own function reads the URL.
    [inspect.custom]: { value: () => ({ method: stored?.method, headers }) },
  });
}

/** Whether a stored URL has all that the handler may read in it. The route may list more than it did when the webhook came. */
function hasUrl({ secretParameters, leftOut }: RequestParts, { keepUrl }: KeptParts): boolean {
  const missing = [...secretParameters, ...leftOut].map((name) => name.toLowerCase());
  if (keepUrl === undefined) return missing.length === 0;
  const needed = [theUrl, ...(keepUrl.path ? [thePath] : []), ...keepUrl.query];
  return !needed.some((name) => missing.includes(name.toLowerCase()));
}

const readers = privateSlot<Reader>();

/**
 * Returns the prototype that has the getters for a list of hidden headers. `new Headers(…)` would read an own property even if it is not
 * enumerable. Libraries take an object for plain if its prototype has none itself, so this one copies `Object.prototype`.
 */
const hiding = byText((names): object => {
  const getters = names.split(" ").map((name): [string, PropertyDescriptor] => [
    name,
    {
      get(this: object): string | undefined {
        return readHidden(readers.get(this), name);
      },
      set(this: object, value: unknown): void {
        Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
      },
    },
  ]);
  return Object.create(null, {
    ...Object.fromEntries(getters),
    ...Object.getOwnPropertyDescriptors(Object.prototype),
    [inspect.custom]: { value: plainCopy },
  }) as object;
});

function plainCopy(this: object): object {
  return { ...this };
}

/** A library may have cloned the headers with their prototype. Such a copy has no reader, and no hidden headers. */
function readHidden(reader: Reader | undefined, name: string): string | undefined {
  if (reader === undefined) return undefined;
  const state = requestStateOf(reader.message);
  if (state?.arrival === undefined || !showsWholeRequest(state)) return refuseHeader(reader, name);
  return state.arrival.sent.find(([one]) => one === name)?.[1];
}

/** Returns a message as its handler gets it. A list of its headers has only the named ones, so a handler can log or copy it without a credential. */
export function withShownHeaders<Data>(message: Message<Data>, listed: KeptParts): Message<Data> {
  const state = requestStateOf(message);
  const arrival = state?.arrival;
  const stored = arrival === undefined ? requestIn(message) : undefined;
  if (arrival === undefined && stored === undefined) return message;
  const own = message.headers;
  const lacks = (name: string): boolean => !(name in own) && !isNamed(name);
  const isNamed = (name: string): boolean =>
    arrival?.named.has(name) ?? (isAlwaysNamed(name) || stored!.headers[name] !== undefined);
  // No stored message has `authorization`, so a logger may look for it.
  const isWhole = arrival !== undefined && showsWholeRequest(state!);
  const hidden = (stored?.dropped ?? arrival?.sent.map(([name]) => name) ?? []).filter(
    (name) => lacks(name) && (isWhole || !loginHeaders.includes(name)),
  );
  const prototype = hidden.length > 0 ? hiding(hidden.join(" ")) : Object.prototype;
  const headers = Object.create(prototype) as Record<string, string>;
  for (const name of Object.keys(own)) if (name !== requestHeader) setText(headers, name, own[name]!);
  readers.set(headers, { message, listed });
  return shownAs(message, { headers });
}

/** Whether a header may be a credential. A proxy may have copied the URL into one. */
const isChecked = ({ checked, sent }: Arrival, name: string): boolean =>
  loginHeaders.includes(name) ||
  checked.hasAllHeaders ||
  checked.headers.includes(name) ||
  (checked.hasUrl && sent.some(([one, value]) => one === name && /^(?:https?:)?\//.test(value)));

const retryIt = "The webhook is kept with it, so you can retry it afterwards.";
const deliverIt = "It is not stored with this webhook, so have its sender deliver that again afterwards.";
const mayBeSecret = "verify or principal has read it, so it may be a credential.";

function refuseHeader({ message, listed }: Reader, name: string): never {
  const arrival = requestStateOf(message)?.arrival;
  const isKept = arrival !== undefined && !isChecked(arrival, name);
  if (isKept) arrival.asked.headers.push(name);
  else if (arrival !== undefined) arrival.asked.needsSender = true;
  const what = `the header ${showValue(name)}`;
  if (loginHeaders.includes(name))
    throw new InboxError(
      "not-stored",
      `The handler has read ${what}, which is not stored with any webhook. Read it in verify or principal instead.`,
    );
  const others = (listed.keepHeaders ?? []).filter((one) => one.toLowerCase() !== name);
  const line = `keepHeaders: [${[...others, name].map((one) => JSON.stringify(one)).join(", ")}]`;
  throw notStored(what, line, isKept ? "kept" : arrival && "checked");
}

function refuseUrl({ message, listed }: Reader): never {
  const arrival = requestStateOf(message)?.arrival;
  const isKept = arrival !== undefined && !arrival.checked.hasUrl;
  if (isKept) arrival.asked.hasUrl = true;
  else if (arrival !== undefined) arrival.asked.needsSender = true;
  // The line must not suggest a parameter that may be a credential.
  const found = isKept ? cutUrl(arrival.url, { path: true, query: [] }).leftOut : ["NAME"];
  const { path = isKept, query = [...new Set(found)] } = listed.keepUrl ?? {};
  const line = `keepUrl: { path: ${path}, query: [${query.map((one) => JSON.stringify(one)).join(", ")}] }`;
  throw notStored("request.url", line, isKept ? "kept" : arrival && "checked");
}

function notStored(what: string, line: string, fate: "kept" | "checked" | undefined): InboxError {
  const after = fate === "kept" ? retryIt : fate === "checked" ? `${mayBeSecret} ${deliverIt}` : deliverIt;
  return new InboxError(
    "not-stored",
    `The handler has read ${what}, which is not stored. Give the route's webhook this line, with the parts that the handler needs and no secret:\n  ${line},\n${after}`,
  );
}
