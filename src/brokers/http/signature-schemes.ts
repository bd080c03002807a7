import { createHmac, createPublicKey, timingSafeEqual, verify, type KeyObject } from "node:crypto";

/** The headers and the raw body of a request. */
export interface SignedRequest {
  /** The request's headers. */
  readonly headers: Headers;
  /** The body, exactly as it arrived. */
  readonly body: Uint8Array;
}

export interface SchemeSettings {
  readonly keys: readonly Buffer[];
  readonly publicKeys?: readonly KeyObject[];
  readonly toleranceMs: number;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

export type SchemeName = "standard-webhooks" | "stripe" | "github" | "shopify";

export interface Scheme {
  /** The headers that the scheme uses. */
  readonly headers: readonly string[];
  /** Reads the key from a secret as the vendor shows it. `undefined`: this is not such a secret. */
  readonly key: (secret: string) => Buffer | undefined;
  /** Reads a public key, if the scheme has them. `undefined`: this is not one. */
  readonly publicKey?: (text: string) => KeyObject | undefined;
  /** Never throws, whatever the headers contain. */
  readonly verify: (request: SignedRequest, settings: SchemeSettings) => boolean;
}

// A header may list several signatures. Each costs a comparison for every secret.
const maxSignatures = 20;

/** Anyone may know a public key, so half of a key pair is never the secret of an HMAC. */
const isOfKeyPair = (secret: string): boolean => /^\s*(?:wh[ps]k_|-----BEGIN PUBLIC)/.test(secret);

const plainKey = (secret: string): Buffer | undefined =>
  isOfKeyPair(secret) ? undefined : Buffer.from(secret, "utf8");

/**
 * Standard Webhooks 1.0 (standardwebhooks.com, also Svix): `v1,` and the base64 of an HMAC-SHA256 over `id.timestamp.body`, or `v1a,`
 * and that of an Ed25519 signature.
 */
const standardWebhooks: Scheme = {
  headers: ["webhook", "svix"].flatMap((family) => [
    `${family}-id`,
    `${family}-timestamp`,
    `${family}-signature`,
  ]),
  key(secret) {
    const text = secret.startsWith("whsec_") ? secret.slice("whsec_".length) : secret;
    if (isOfKeyPair(text)) return undefined;
    const key = Buffer.from(text, "base64");
    return /^[A-Za-z0-9+/_-]+={0,2}$/.test(text) && key.length > 0 ? key : undefined;
  },
  publicKey(text) {
    if (!/^whpk_[\w+/-]{43}=?$/.test(text)) return undefined;
    const x = Buffer.from(text.slice("whpk_".length), "base64").toString("base64url");
    return createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", x } });
  },
  verify({ headers, body }, settings) {
    // Do not mix the families: the signature must cover the id that the message gets.
    const family = headers.has("webhook-id") ? "webhook" : "svix";
    const id = headers.get(`${family}-id`) ?? "";
    const timestamp = headers.get(`${family}-timestamp`) ?? "";
    // An attacker could split the signed text at another dot, so that an old time becomes part of the id.
    if (id === "" || /\.\d{10}$/.test(id) || !isFresh(timestamp, settings)) return false;
    const parts = (headers.get(`${family}-signature`) ?? "").split(" ");
    const after = (prefix: string): string[] =>
      parts.filter((part) => part.startsWith(prefix)).map((part) => part.slice(prefix.length));
    const signed = [Buffer.from(`${id}.${timestamp}.`, "latin1"), body];
    return (
      anyMatches(after("v1,").map(fromBase64), settings.keys, signed) ||
      anyVerifies(after("v1a,"), settings.publicKeys ?? [], signed)
    );
  },
};

/**
 * Stripe (stripe.com/docs/webhooks/signatures): `Stripe-Signature: t=TIME,v1=HEX[,v1=HEX]`, HMAC-SHA256 over `t.body`.
 * Each attempt has a new time and signature.
 */
const stripe: Scheme = {
  headers: ["stripe-signature"],
  key: plainKey,
  verify({ headers, body }, settings) {
    const parts = (headers.get("stripe-signature") ?? "").split(",").map((part) => part.trim());
    const valuesOf = (name: string): string[] =>
      parts.filter((part) => part.startsWith(`${name}=`)).map((part) => part.slice(name.length + 1));
    const times = valuesOf("t");
    const [time = ""] = times;
    if (times.length !== 1 || !isFresh(time, settings)) return false;
    return anyMatches(valuesOf("v1").map(fromHex), settings.keys, [Buffer.from(`${time}.`, "latin1"), body]);
  },
};

/** Signs only the body, neither a time nor an id. So only TLS protects against replays. */
const signedBody = (header: string, read: (value: string) => Buffer): Scheme => ({
  headers: [header],
  key: plainKey,
  verify: ({ headers, body }, { keys }) => anyMatches([read(headers.get(header) ?? "")], keys, [body]),
});

/** GitHub (docs.github.com, "Validating webhook deliveries"): `X-Hub-Signature-256: sha256=HEX`, HMAC-SHA256 over the body. */
const github = signedBody("x-hub-signature-256", (value) =>
  fromHex(value.startsWith("sha256=") ? value.slice("sha256=".length) : ""),
);

/** Shopify (shopify.dev, "Verify webhooks"): `X-Shopify-Hmac-SHA256`, HMAC-SHA256 over the body in base64. */
const shopify = signedBody("x-shopify-hmac-sha256", (value) => fromBase64(value));

export const schemes: Readonly<Record<SchemeName, Scheme>> = {
  "standard-webhooks": standardWebhooks,
  stripe,
  github,
  shopify,
};

/** Whether a time in seconds is close enough to now. */
function isFresh(seconds: string, { now, toleranceMs }: SchemeSettings): boolean {
  return /^\d{1,12}$/.test(seconds) && Math.abs(now() - Number(seconds) * 1_000) <= toleranceMs;
}

const fromHex = (text: string): Buffer =>
  /^[0-9a-f]{64}$/i.test(text) ? Buffer.from(text, "hex") : Buffer.alloc(0);

const fromBase64 = (text: string): Buffer =>
  /^[A-Za-z0-9+/]{43}=$/.test(text) ? Buffer.from(text, "base64") : Buffer.alloc(0);

function anyMatches(
  signatures: readonly Buffer[],
  keys: readonly Buffer[],
  signed: readonly Uint8Array[],
): boolean {
  let matches = false;
  for (const key of keys) {
    const hmac = createHmac("sha256", key);
    for (const part of signed) hmac.update(part);
    const expected = hmac.digest();
    // timingSafeEqual throws if the lengths differ.
    for (const signature of signatures.slice(0, maxSignatures)) {
      if (signature.length === expected.length && timingSafeEqual(signature, expected)) matches = true;
    }
  }
  return matches;
}

// Each of these reads the whole body again.
const maxPublicSignatures = 4;

const anyVerifies = (
  signatures: readonly string[],
  keys: readonly KeyObject[],
  signed: readonly Uint8Array[],
): boolean =>
  signatures
    .filter((text) => /^[A-Za-z0-9+/]{86}==$/.test(text))
    .slice(0, maxPublicSignatures)
    .some((text) =>
      keys.some((key) => verify(null, Buffer.concat(signed), key, Buffer.from(text, "base64"))),
    );
