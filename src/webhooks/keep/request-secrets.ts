// An attacker who finds a sender's token can forge webhooks. So a message loses its request's credentials as soon as its format has read it.
import { noteCopy, wholeDeliveryOf } from "../../message/copies.ts";
import { changeMessage } from "../../message/create-message.ts";
import { credentialHeaders, looksSecret } from "../../message/credential-headers.ts";
import type { Format } from "../../message/formats/format.ts";
import { isRejected, type Message, type Received } from "../../message/message.ts";
import { requestHeader, type RequestSecrets } from "../../message/stored-webhook.ts";
import { percentDecoded } from "../../util/percent-decoded.ts";
import { webRequestOf, type AnyRequest } from "../read/served-request.ts";

/** Which headers and query parameters of a route's requests are credentials. Names are in lower case. */
export interface SecretNames {
  /** The headers that not even the format gets. */
  readonly withheld: ReadonlySet<string>;
  has(name: string): boolean;
}

/** Reads the options of a webhook. */
export function secretNamesOf(
  options: Partial<Record<"secretHeaders" | "notSecret", readonly string[] | undefined>>,
): SecretNames {
  const lower = (names: readonly string[] = []): Set<string> =>
    new Set(names.map((name) => name.toLowerCase()));
  const plain = lower(options.notSecret);
  const withheld = lower(credentialHeaders)
    .difference(plain)
    .union(lower(options.secretHeaders))
    .add(requestHeader);
  return { withheld, has: (name) => withheld.has(name) || (looksSecret(name) && !plain.has(name)) };
}

/** Takes the secret parameters out of a URL, and leaves the others as they were written. */
export function splitUrl(url: string, names: SecretNames): Pick<RequestSecrets, "url" | "parameters"> {
  const at = url.indexOf("?") + 1;
  if (at === 0) return { url, parameters: [] };
  const nameOf = (pair: string): string => {
    const written = pair.split("=")[0]!;
    return (percentDecoded(written) ?? written).toLowerCase();
  };
  const { plain = [], secret = [] } = Object.groupBy(url.slice(at).split("&"), (pair) =>
    names.has(nameOf(pair)) ? "secret" : "plain",
  );
  return { url: url.slice(0, at) + plain.join("&"), parameters: secret.map(nameOf) };
}

/** Returns the credentials of a request, if it has any. A proxy may have copied the URL into a header. */
export function findSecrets(
  request: AnyRequest,
  all: readonly (readonly [string, string])[],
  names: SecretNames,
): RequestSecrets | undefined {
  const found = all.filter(
    ([name, value]) =>
      names.has(name) || (value.includes("?") && splitUrl(value, names).parameters.length > 0),
  );
  const ofUrl = splitUrl(request.url, names);
  if (found.length === 0 && ofUrl.parameters.length === 0) return undefined;
  const headers = new Map(found.filter(([name]) => !names.withheld.has(name)));
  const secrets: RequestSecrets = { ...ofUrl, headers, wereRead: false };
  const dropped = found.map(([name]) => name);
  onReading(
    request,
    { dropped, secretHeaders: dropped, secretParameters: ofUrl.parameters },
    () => (secrets.wereRead = true),
  );
  return secrets;
}

/** What a handler reads that has a credential in it. */
export type Reading = "header" | "all headers" | "query parameter";

/** Calls `onRead` before anyone reads a `dropped` header, a list of all headers with a secret one, or a URL with a secret parameter. */
export function onReading(
  request: AnyRequest,
  {
    dropped,
    secretHeaders: [header],
    secretParameters: [parameter],
  }: Record<"dropped" | "secretHeaders" | "secretParameters", readonly string[]>,
  onRead: (name: string, of: Reading) => unknown,
): void {
  const { headers, url } = request;
  for (const method of ["get", "has", "entries", "keys", "values", "forEach", Symbol.iterator] as const) {
    const read = (headers[method] as (...given: unknown[]) => unknown).bind(headers);
    const value = (...given: unknown[]): unknown => {
      const name = typeof given[0] === "string" ? given[0].toLowerCase() : header;
      if (name !== undefined && dropped.includes(name))
        onRead(name, typeof given[0] === "string" ? "header" : "all headers");
      return read(...given);
    };
    Object.defineProperty(headers, method, { value, configurable: true });
  }
  if (parameter === undefined) return;
  Object.defineProperty(webRequestOf(request), "url", {
    get: () => (onRead(parameter, "query parameter"), url),
    configurable: true,
  });
}

/** Returns the names of the headers to drop from a message. The format needs the others again for a repair, and has stored their values anyway. */
export function headersToDrop(
  one: Received,
  secrets: RequestSecrets,
  format: Format | undefined,
): readonly string[] {
  const { tenant, producer, id } = isRejected(one) ? one.identity : one;
  const parts = [tenant, producer, id, one.key, one.type].filter((part) => typeof part === "string");
  return [...secrets.headers]
    .filter(
      ([name, value]) =>
        format?.identityHeaders?.includes(name) !== true && !parts.some((part) => part.includes(value)),
    )
    .map(([name]) => name);
}

/** Returns a message without these headers. */
export function withoutHeaders<One extends Received>(one: One, names: readonly string[]): One {
  if (names.length === 0) return one;
  // Many messages share this one, and it is ours to change.
  const whole = isRejected(one) ? undefined : wholeDeliveryOf(one);
  for (const name of names) Reflect.deleteProperty(whole?.headers ?? {}, name);
  const headers = Object.fromEntries(Object.entries(one.headers).filter(([name]) => !names.includes(name)));
  const changed = isRejected(one) ? { ...one, headers } : changeMessage(one, { headers });
  if (whole !== undefined) noteCopy(changed as Message, whole);
  return changed as One;
}
