import { ignore, invalidOption } from "../errors.ts";
import { withStoredProducer } from "../message/producer-aliases.ts";
import { receive } from "../inbox/calls/receive.ts";
import type { Given } from "../inbox/given.ts";
import type { Source } from "../inbox/source.ts";
import { changeMessage, refuseWrongFields, withOrigin } from "../message/create-message.ts";
import { keyFaultOf } from "../message/formats/computed-key.ts";
import type { Format, RawDelivery } from "../message/formats/format.ts";
import { isRejected, type Message, type Received } from "../message/message.ts";
import { noRequest, requestHeader } from "../message/stored-webhook.ts";
import { showValue } from "../util/show-value.ts";
import type { OpenRoute } from "./open-route.ts";

type Reading = Pick<OpenRoute, "format" | "definition">;

/** The parts that a route finds in a message. */
export type Parts = {
  readonly [Part in "tenant" | "producer" | "id" | "key" | "type" | "time"]?: Message[Part] | undefined;
};

const textOf = (part: unknown): string | undefined =>
  typeof part === "string" && part !== "" ? part : undefined;

/** Reads a payload and its headers as a route's delivery. Returns `undefined` unless the format finds exactly one message. */
export function readByRoute(
  route: Reading,
  content: Pick<RawDelivery, "body" | "headers" | "channel" | "origin">,
  format: Format | undefined = route.format,
): Received | undefined {
  const [item, another] = format?.read({ ...content, tenant: route.definition.tenant }) ?? [];
  return item?.kind === "message" && another === undefined ? item.received : undefined;
}

/** Returns the parts that a route states, or that its format finds in a message's payload and headers. */
export const partsFound = (route: Reading, message: Message, channel?: string): Parts =>
  partsOf(route, readByRoute(route, contentOf(message, channel)));

const contentOf = ({ bytes: body, headers, origin }: Message, channel?: string): RawDelivery => ({
  body,
  headers,
  channel,
  origin,
});

/** `partsFound` for a result of `readByRoute`. */
export function partsOf({ definition }: Reading, found: Received | undefined): Parts {
  if (found === undefined) return { tenant: textOf(definition.tenant) };
  // The id may belong in a header or an envelope, which a message from code does not have.
  const { tenant, producer, id } = isRejected(found) ? { ...found.identity, id: undefined } : found;
  return {
    tenant: textOf(definition.tenant) ?? textOf(tenant),
    producer: textOf(producer),
    id,
    key: found.key,
    type: found.type,
    time: isRejected(found) ? undefined : found.time,
  };
}

const statesTenant = (given: Given): boolean => "tenant" in given && given.tenant !== undefined;

/** Whether messages also come from outside, and nothing there gives them a tenant. */
export const hasCopiesWithoutTenant = ({ format, definition: { source, webhook } }: OpenRoute): boolean =>
  format?.findsTenant !== true && (source ?? webhook) !== undefined && webhook?.principal === undefined;

const needsTenant = ({ name }: OpenRoute, what: "message" | "source"): Error =>
  invalidOption(
    `The webhooks of the route ${name} get their tenant from its principal. Give this ${what} the same tenant, or "" if they have none.`,
  );

/** Throws `invalid-option` if a source would apply the route's webhooks a second time, without their tenant. */
export function checkSourceTenant(route: OpenRoute, { tenant }: Source): void {
  if (route.definition.webhook?.principal === undefined || route.format?.findsTenant === true) return;
  if (tenant === undefined) throw needsTenant(route, "source");
}

/** Makes a message from your code the same as its copy from the route's source. Throws `invalid-option` if it contradicts the route. */
export function forRoute(route: OpenRoute, given: Given): Received {
  const message = withStoredProducer(receive(given, ignore), route.format?.producerAliases);
  const isAsGiven = isRejected(message) || (route.definition.format ?? route.definition.tenant) === undefined;
  const read = isAsGiven ? undefined : readByRoute(route, contentOf(message));
  const found = partsOf(route, read);
  refuseWrongFields(given, found);
  if (isAsGiven) return message;
  // With the format's own key, it could overtake the messages that it must follow.
  const keyFault = message.key === undefined ? keyFaultOf(read) : undefined;
  if (keyFault !== undefined) throw invalidOption(`The route ${route.name} finds no key. ${keyFault}`);
  const { producer, id, key = found.key, type = found.type, time = found.time } = message;
  const tenant = message.tenant || found.tenant;
  if (tenant === undefined && route.format?.findsTenant === true)
    throw invalidOption(
      `The format of the route ${route.name} finds no tenant in this message. Give it a tenant.`,
    );
  if (tenant === undefined && route.definition.webhook?.principal !== undefined && !statesTenant(given))
    throw needsTenant(route, "message");
  if (tenant && found.tenant === undefined && hasCopiesWithoutTenant(route))
    throw invalidOption(
      `The route ${route.name} gives this message no tenant, but it has ${showValue(tenant)}. Its copies would not be recognized.`,
    );
  const identity = { tenant: tenant ?? "", producer, id };
  for (const part of ["tenant", "producer", "id"] as const)
    if (found[part] !== undefined && found[part] !== identity[part])
      throw invalidOption(
        `The route ${route.name} gives this message the ${part} ${showValue(found[part])}, but it has ${showValue(identity[part])}. Its copies would not be recognized.`,
      );
  // `route.fetch` answers at any path, so each path may be right.
  if (found.producer === undefined && !producer.startsWith("/") && hasPathsAsProducers(route, message))
    throw invalidOption(
      `The route ${route.name} takes a webhook's path as its producer, but this message has ${showValue(producer)}. Its copies would not be recognized.`,
    );
  return withOrigin(changeMessage(message, { ...identity, key, type, time }), message.origin);
}

const hasPathsAsProducers = (route: OpenRoute, message: Message): boolean =>
  route.path !== undefined && partsFound(route, message, route.path).producer === route.path;

/** `forRoute` for a message that will be stored. On a route with a webhook, its worker would otherwise take it for one, and let it be overtaken. */
export function toStoreFor(route: OpenRoute, given: Given): Received {
  const message = forRoute(route, given);
  if (isRejected(message) || route.definition.webhook === undefined) return message;
  const headers = { ...message.headers, [requestHeader]: noRequest };
  return withOrigin(changeMessage(message, { headers }), message.origin);
}
