import { createPublicKey, verify } from "node:crypto";
import { inHeader, or } from "../formats/identified-by.ts";
import { invalidOption } from "../../errors.ts";
import type { Format, RawDelivery, Why } from "../formats/format.ts";
import { readHeaders } from "../formats/id-in-header.ts";
import { usableType } from "../formats/stored-type.ts";
import { readJson } from "../json-document.ts";
import { checkProducerOption, type ProducerOption } from "../formats/producer.ts";
import { withParts } from "../formats/parts.ts";
import type { SenderDefinition } from "./sender.ts";
import { after, anyMatches, faultOfSharedSecret, hmac } from "./signatures.ts";

/**
 * Standard Webhooks 1.0 (standardwebhooks.com, also Svix): `v1,` and the base64 of an HMAC-SHA256 over `id.timestamp.body`, or `v1a,`
 * and that of an Ed25519 signature.
 */
export const standardWebhooks: SenderDefinition = {
  name: "standard-webhooks",
  format: ({ producer }) => standardWebhooksFormat({ producer }),
  verify({ headers, body }, { secret, isFresh }) {
    // Do not mix the families: the signature must cover the id that the message gets.
    const family = headers.has("webhook-id") ? "webhook" : "svix";
    const id = headers.get(`${family}-id`) ?? "";
    const timestamp = headers.get(`${family}-timestamp`);
    // An attacker could split the signed text at another dot, so that an old time becomes part of the id.
    if (id === "" || /\.\d{10}$/.test(id) || !isFresh(timestamp)) return false;
    const parts = (headers.get(`${family}-signature`) ?? "").split(" ");
    const [key, prefix] = [sharedKeyOf(secret), `${id}.${timestamp}.`];
    if (key !== undefined) return anyMatches(after("v1,", parts), "base64", hmac(key, prefix, body));
    return anyVerifies(after("v1a,", parts), secret, Buffer.concat([Buffer.from(prefix, "latin1"), body]));
  },
  sign({ id, seconds, body }, { secret }) {
    const key = sharedKeyOf(secret);
    if (key === undefined) throw invalidOption("secret must be whsec_ and base64. A public key cannot sign.");
    const signature = hmac(key, `${id}.${seconds}.`, body).toString("base64");
    return { headers: { "webhook-timestamp": String(seconds), "webhook-signature": `v1,${signature}` } };
  },
  faultOfSecret: (secret) =>
    sharedKeyOf(secret) || /^whpk_[\w+/-]{43}=?$/.test(secret)
      ? undefined
      : `must be whsec_ and base64, or a public key (whpk_)${/^["'`]/.test(secret) ? ", without quotes" : ""}`,
  signatureHeaders: ["webhook", "svix"].flatMap((family) => [
    `${family}-id`,
    `${family}-timestamp`,
    `${family}-signature`,
  ]),
  keepHeaders: ["webhook-id", "webhook-timestamp", "svix-id", "svix-timestamp"],
  repeats: true,
  // The standard recommends 15 seconds or more, but not every sender follows it.
  timeoutMs: 10_000,
};

/** Reads the key from `whsec_` and base64. Returns `undefined` for any other text. */
export function sharedKeyOf(secret: string): Buffer | undefined {
  const text = secret.replace(/^whsec_/, "");
  if (faultOfSharedSecret(text) !== undefined) return undefined;
  const key = Buffer.from(text, "base64");
  return /^[A-Za-z0-9+/_-]+={0,2}$/.test(text) && key.length > 0 ? key : undefined;
}

// Each of these reads the whole body again.
const maxPublicSignatures = 4;

function anyVerifies(signatures: readonly string[], publicKey: string, signed: Uint8Array): boolean {
  const x = Buffer.from(publicKey.slice("whpk_".length), "base64").toString("base64url");
  const key = createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", x } });
  return signatures
    .filter((text) => /^[A-Za-z0-9+/]{86}==$/.test(text))
    .slice(0, maxPublicSignatures)
    .some((text) => verify(null, signed, key, Buffer.from(text, "base64")));
}

/**
 * Standard Webhooks and Svix. `webhook-id` stays the same on every attempt; the timestamp and the signature change. The
 * type is the field `type` of the body.
 *
 * The default producer is `standard-webhooks`. There is no default key.
 *
 * @remarks
 * A request whose id ends with a dot and ten digits is refused, because an attacker could reuse an older request's
 * signature with it.
 */
export function standardWebhooksFormat(options: ProducerOption = {}): Format {
  checkProducerOption("standardWebhooks", options);
  const why: Why = {
    identity: "the webhook-id header, which every attempt repeats",
    payload: "the body, byte for byte, as it was signed",
    key: "none",
    time: "none: webhook-timestamp is the attempt's",
  };
  return withParts(options, {
    identifiedBy: {
      id: inHeader("webhook-id") + or + inHeader("svix-id"),
      producer: options.producer ?? "standard-webhooks",
    },
    name: "standard-webhooks",
    identityHeaders: ["webhook-id", "svix-id"],
    // The producer is never the request's path: it has several spellings, and the signature does not cover it.
    read: (delivery) =>
      readHeaders(delivery, ["webhook-id", "svix-id"], why, {
        producer: options.producer ?? "standard-webhooks",
        formerProducer: options.producer ?? delivery.channel,
        type: typeInBody(delivery),
      }),
  });
}

/** The standard only recommends the field `type`, so a body without it is not refused. */
function typeInBody({ body }: RawDelivery): string | undefined {
  const document = readJson(body);
  return typeof document === "string" ? undefined : usableType(document.text(["type"]));
}
