import { createHmac } from "node:crypto";
import { schemes, type SchemeName } from "../brokers/http/signature-schemes.ts";
import { invalidOption } from "../errors.ts";
import { checkNames, oneOf } from "../options/known-options.ts";
import { jsonText } from "../outbox/json-text.ts";

/** A webhook as its sender would make it. */
export interface TestWebhook {
  /** Whose signature it has, as in the receiver's `verify`. */
  readonly scheme: SchemeName;
  /** The secret, as in the receiver's `verify`. */
  readonly secret: string;
  /** The id of the delivery, for its header. Not for Stripe, whose id is in the body. */
  readonly id?: string | undefined;
  /** The body as a value. Give either this or `payload`. */
  readonly json?: unknown;
  /** The body as it is sent. */
  readonly payload?: string | Uint8Array | undefined;
  /** More headers, such as `x-github-event`. They replace those that the kit makes. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The path of the request, or a whole URL. Default `/`. */
  readonly url?: string | undefined;
}

/** A webhook for a route. `scheme` and `secret` are those of its `verify`, unless you give others. Without a scheme, it is not signed. */
export type RouteWebhook = Partial<TestWebhook>;

interface Signing {
  readonly id: string;
  readonly seconds: number;
  /** Returns the HMAC of `prefix` and the body. */
  readonly sign: (prefix: string, encoding: "hex" | "base64") => string;
}

const headersOf: Readonly<Record<SchemeName, (signing: Signing) => Record<string, string>>> = {
  "standard-webhooks": ({ id, seconds, sign }) => ({
    "webhook-id": id,
    "webhook-timestamp": String(seconds),
    "webhook-signature": `v1,${sign(`${id}.${seconds}.`, "base64")}`,
  }),
  stripe: ({ seconds, sign }) => ({ "stripe-signature": `t=${seconds},v1=${sign(`${seconds}.`, "hex")}` }),
  github: ({ id, sign }) => ({ "x-github-delivery": id, "x-hub-signature-256": `sha256=${sign("", "hex")}` }),
  shopify: ({ id, sign }) => ({
    "x-shopify-webhook-id": id,
    "x-shopify-shop-domain": "test.myshopify.com",
    "x-shopify-hmac-sha256": sign("", "base64"),
  }),
};

/** Returns a function that makes the request of each attempt, signed at that time. Throws `invalid-option`. */
export function signedRequests(webhook: RouteWebhook, mustSign = true): () => Request {
  checkNames("", webhook, {
    scheme: true,
    secret: true,
    id: true,
    json: true,
    payload: true,
    headers: true,
    url: true,
  });
  const { json, payload, url = "/" } = webhook;
  const isSigned = mustSign || (webhook.scheme ?? webhook.secret ?? webhook.id) !== undefined;
  const signature = isSigned ? signatureOf(webhook) : () => ({});
  if ((json === undefined) === (payload === undefined))
    throw invalidOption("Give either payload or json, not both.");
  const body = Buffer.from(payload ?? jsonText(json));

  return () => {
    const headers = new Headers({ "content-type": "application/json", ...signature(body) });
    for (const [name, value] of Object.entries(webhook.headers ?? {})) headers.set(name, value);
    return new Request(new URL(url, "http://localhost"), { method: "POST", headers, body });
  };
}

function signatureOf({ scheme: given, secret, id }: RouteWebhook): (body: Buffer) => Record<string, string> {
  oneOf<string>("scheme", given ?? "", ["standard-webhooks", "stripe", "github", "shopify"]);
  const scheme = given!;
  const key = typeof secret === "string" && secret !== "" ? schemes[scheme].key(secret) : undefined;
  if (key === undefined)
    throw invalidOption(`secret must be a secret of ${scheme}. A public key cannot sign.`);
  if (scheme === "stripe" && id !== undefined)
    throw invalidOption("The id of a Stripe event belongs in its body.");
  if (scheme !== "stripe" && id === undefined) throw invalidOption(`A webhook of ${scheme} needs an id.`);
  return (body) =>
    headersOf[scheme]({
      id: id ?? "",
      seconds: Math.floor(Date.now() / 1_000),
      sign: (prefix, encoding) =>
        createHmac("sha256", key).update(prefix, "latin1").update(body).digest(encoding),
    });
}
