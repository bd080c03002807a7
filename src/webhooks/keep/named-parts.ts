// Any part of a request may be a credential, and its name does not tell. So only the parts that someone has named are stored.
import { wholeDeliveryOf, withCopyMark } from "../../message/copies.ts";
import { changeMessage } from "../../message/create-message.ts";
import type { Format, RawDelivery } from "../../message/formats/format.ts";
import { headerTexts, setText } from "../../message/formats/header-value.ts";
import { isRejected, type Message, type Received, type RejectedMessage } from "../../message/message.ts";
import type { SenderDefinition } from "../../message/senders/sender.ts";
import { loginHeaders, type KeptParts, type NamedParts } from "../../message/request-parts.ts";
import { headersToStore, type Arrival } from "../../message/stored-webhook.ts";
import { traceHeaders } from "../../message/trace-headers.ts";
import { byText } from "../../util/by-text.ts";

/** Whether every route stores this header. Those of a dead letter keep it from causing another letter. */
export const isAlwaysNamed = (name: string): boolean =>
  name === "content-type" || name.startsWith("dead-letter-") || traceHeaders.some((kind) => kind.test(name));

/** All that names parts of a route's requests. */
export interface Naming extends KeptParts {
  readonly format: Format | undefined;
  readonly senders: readonly SenderDefinition[];
  /** The headers that the route sends on in its dead letters. */
  readonly ofLetters: readonly string[];
}

/** Collects the names. */
export function namedPartsOf({ keepHeaders = [], keepUrl, format, senders, ofLetters }: Naming): NamedParts {
  const listed = keepHeaders.map((name) => name.toLowerCase());
  const others = [
    ...(format === undefined ? ["idempotency-key"] : (format.identityHeaders ?? [])),
    ...(format?.readsHeaders ?? []),
    ...senders.flatMap((sender) => sender.keepHeaders ?? []),
    ...ofLetters,
  ];
  const isAmongOthers = (name: string): boolean =>
    others.some((one) => (typeof one === "string" ? one.toLowerCase() === name : one.test(name)));
  const facts = byText((name) => ({
    isNamed:
      !loginHeaders.includes(name) && (listed.includes(name) || isAlwaysNamed(name) || isAmongOthers(name)),
  }));
  const hasPath = keepUrl?.path === true || typeof format?.producer === "function";
  return { keepHeaders: listed, keepUrl, hasPath, has: (name) => facts(name).isNamed };
}

/** Returns a message without the request's other headers. Those that its format has taken from the body stay. */
export function withNamedHeaders<One extends Received>(one: One, arrival: Arrival): One {
  const { sent, named } = arrival;
  const { tenant, producer, id } = isRejected(one) ? one.identity : one;
  const parts = [tenant, producer, id, one.key, one.type];
  // A custom format names no headers. One that has become a part of the message is stored anyway.
  const isLeftOut = (name: string, value: string): boolean =>
    !named.has(name) && !parts.includes(value) && sent.some((pair) => pair[0] === name && pair[1] === value);
  const headers: Record<string, string> = {};
  for (const [name, value] of sent) if (named.keepHeaders.includes(name)) setText(headers, name, value);
  for (const [name, value] of Object.entries(one.headers))
    if (!isLeftOut(name.toLowerCase(), value)) setText(headers, name, value);
  return withHeaders(one, headers);
}

/** Records its request in a message that is not a webhook, or cannot be read. A handler must not miss a header unnoticed after a retry. */
export const withStoredRequest = <One extends Received>(one: One, arrival: Arrival): One =>
  withHeaders(one, headersToStore(one, arrival, { isReplayed: !isRejected(one) }));

function withHeaders<One extends Received>(one: One, headers: Message["headers"]): One {
  if (isRejected(one)) return { ...one, headers };
  return withCopyMark(changeMessage(one, { headers }) as Message, one) as One;
}

/** Cuts down the delivery that quarantine keeps, to read it again, for a message that cannot be read or for many conflicts. */
export function cutDelivery(delivery: RawDelivery, all: readonly Received[], arrival: Arrival): void {
  if (!all.some((one) => isRejected(one) || wholeDeliveryOf(one) !== undefined)) return;
  const wholes = new Set(all.flatMap((one) => (isRejected(one) ? [] : (wholeDeliveryOf(one) ?? []))));
  const rejected = all.find(isRejected);
  const cut = (one: RejectedMessage): Message["headers"] =>
    withStoredRequest(withNamedHeaders(one, arrival), arrival).headers;
  // Many messages share such an entry, and it is ours to change.
  for (const whole of wholes) Object.assign(whole, { headers: cut(whole) });
  if (rejected === undefined) return;
  const headers = cut({ ...rejected, headers: headerTexts(delivery.headers) });
  const channel = arrival.named.hasPath ? delivery.channel : undefined;
  Object.assign(delivery, { headers: Object.entries(headers), channel });
}
