import { invalidOption } from "../errors.ts";
import { schemes, type SchemeName } from "../message/senders/older-names.ts";
import type { SenderDefinition } from "../message/senders/sender.ts";
import { faultOfSharedSecret } from "../message/senders/signatures.ts";
import { anything, anyOf, checkOptions, type OptionRules } from "../util/options/option-rules.ts";
import { jsonText } from "../outbox/json-text.ts";

/** A webhook as its sender would make it. */
export interface TestWebhook {
  /** Whose signature it has, as in the route's `verify`. */
  readonly scheme: SchemeName;
  /** The secret, as in the route's `verify`. */
  readonly secret: string;
  /** The id of the delivery, for its header. Not for a sender whose ids are in the body, such as Stripe. */
  readonly id?: string | undefined;
  /** The body as a value, or the fields of a form if the sender posts forms. Give either this or `payload`. */
  readonly json?: unknown;
  /** The body as it is sent. */
  readonly payload?: string | Uint8Array | undefined;
  /** More headers, such as `x-github-event`. They replace those that the kit makes. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The path of the request, or a whole URL. Default `/`. */
  readonly url?: string | undefined;
}

/** A webhook for a route. It is signed as the route's sender or `verify` expects, unless you give another `scheme` or `secret`. Without either, it is not signed. */
export type RouteWebhook = Partial<TestWebhook>;

const rules: OptionRules<RouteWebhook> = {
  scheme: anyOf(...Object.keys(schemes)),
  secret: anything,
  id: anything,
  json: anything,
  payload: anything,
  headers: anything,
  url: anything,
};

/** The sender of a route, and the options that it needs. */
export interface Signer {
  readonly sender: SenderDefinition;
  readonly needed?: object | undefined;
}

/** Returns a function that makes the request of each attempt, signed at that time. Throws `invalid-option`. */
export function signedRequests(webhook: RouteWebhook, mustSign = true, ofRoute?: Signer): () => Request {
  checkOptions("", webhook, rules);
  const { scheme, secret, id, json, payload } = webhook;
  const isByScheme =
    scheme !== undefined || (ofRoute === undefined && (mustSign || (secret ?? id) !== undefined));
  if (isByScheme) rules.scheme(scheme, "scheme");
  const { sender, needed }: Partial<Signer> = isByScheme ? { sender: schemes[scheme!] } : (ofRoute ?? {});
  const settings = { ...needed, secret: secret ?? "" };
  if (sender !== undefined && (isByScheme || secret !== undefined)) checkSecret(sender, secret);
  const named = sender && idHeader(sender, settings, id);
  if ((json === undefined) === (payload === undefined))
    throw invalidOption("Give either payload or json, not both.");
  const type = sender?.contentType ?? "application/json";
  const body = Buffer.from(payload ?? (type === "application/json" ? jsonText(json) : formText(json)));
  const url = new URL(webhook.url ?? "/", "http://localhost").href;

  return () => {
    const seconds = Math.floor(Date.now() / 1_000);
    const signed = secret === undefined ? {} : sender?.sign?.({ body, url, id: id ?? "", seconds }, settings);
    const headers = new Headers({ "content-type": type, ...named, ...signed?.headers });
    for (const [name, value] of Object.entries(webhook.headers ?? {})) headers.set(name, value);
    return new Request(url, { method: "POST", headers, body: signed?.body ?? body });
  };
}

const formText = (fields: unknown): string =>
  new URLSearchParams(fields as Record<string, string>).toString();

function checkSecret({ name }: SenderDefinition, secret: unknown): void {
  if (typeof secret !== "string" || secret === "" || faultOfSharedSecret(secret) !== undefined)
    throw invalidOption(`secret must be a secret of ${name}. A public key cannot sign.`);
}

function idHeader(
  sender: SenderDefinition,
  settings: { readonly secret: string },
  id: string | undefined,
): Record<string, string> {
  const name = sender.format(settings).identityHeaders?.[0];
  if (name === undefined && id !== undefined)
    throw invalidOption(`The id of a webhook of ${sender.name} belongs in its body, or in headers.`);
  if (name !== undefined && id === undefined) throw invalidOption(`A webhook of ${sender.name} needs an id.`);
  return name === undefined ? {} : { [name]: id! };
}
