import { createHmac } from "node:crypto";
import { invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import type { Effect } from "../../relay/effect.ts";
import { binaryEvent, encodedAttribute, percentEncoded } from "../../relay/cloud-event.ts";
import { idempotencyHeader, webhookId } from "../../message/wire-id.ts";
import { sharedKeyOf } from "../../message/senders/standard-webhooks.ts";

/** Headers that belong to a connection, or that Node.js sets itself. */
const notForwarded = new Set([
  ...["connection", "keep-alive", "proxy-authenticate", "proxy-authorization", "proxy-connection", "te"],
  ...["trailer", "transfer-encoding", "upgrade", "host", "content-length", "expect"],
]);

const token = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;

/** Returns the headers of a request, in lower case: those of the effect, its CloudEvent unless `plain`, `Idempotency-Key`, and `added`. */
export function requestHeaders(
  effect: Effect,
  added: Readonly<Record<string, string>>,
  plain = false,
): Record<string, string> {
  // Some firewalls refuse a request without a User-Agent.
  const headers: Record<string, string> = plain ? {} : { "user-agent": "transactional-inbox" };
  const put = (name: string, value: string): void => {
    const lower = name.toLowerCase();
    if (token.test(lower) && !notForwarded.has(lower)) headers[lower] = headerText(value);
  };
  const { attributes, headers: own, contentType } = binaryEvent(effect);
  for (const [name, value] of plain ? Object.entries(effect.headers) : own) put(name, value);
  if (!plain) for (const [name, value] of attributes) put(`ce-${name}`, encodedAttribute(name, value));
  if (contentType !== undefined) put("content-type", contentType);
  headers["content-length"] = String(effect.payload?.byteLength ?? 0);
  headers["idempotency-key"] = idempotencyHeader(effect);
  for (const [name, value] of Object.entries(added))
    put(name, typeof value === "string" ? value.trim() : value);
  return headers;
}

/** Percent-encodes a value that a header cannot carry. */
const headerText = (value: string): string =>
  /^[\x20-\x7e\t]*$/.test(value) ? value : percentEncoded(value);

/** Reads the key from a secret of Standard Webhooks: `whsec_` and base64. Throws `invalid-option`. */
export function signingKey(secret: string): Buffer {
  const key = typeof secret === "string" ? sharedKeyOf(secret.trim()) : undefined;
  if (key !== undefined && key.length >= 16) return key;
  throw invalidOption(
    "secret must be a secret of Standard Webhooks: whsec_ and at least 16 bytes in base64.",
  );
}

/** Returns a `signingKey` that warns once of a secret that the libraries of Standard Webhooks may not read. */
export function keyReader(): (secret: string, tenant?: string) => Buffer {
  let hasWarned = false;
  return (secret, tenant) => {
    const key = signingKey(secret);
    const text = secret.trim().replace(/^whsec_/, "");
    if (hasWarned || (text.length % 4 === 0 && !/[-_]/.test(text))) return key;
    hasWarned = true;
    process.emitWarning(
      `A signing secret${tenant ? ` of tenant ${showValue(tenant)}` : ""} is not in standard base64 with padding, so its receiver may be unable to verify webhooks. Make secrets with "whsec_" + randomBytes(32).toString("base64").`,
      { code: "INBOX_SECRET_FORM" },
    );
    return key;
  };
}

/** Returns the headers of Standard Webhooks 1.0, with a signature for each key. */
export function signatureHeaders(
  effect: Effect,
  keys: readonly Buffer[],
  nowMs: number,
): Readonly<Record<string, string>> {
  const id = webhookId(effect);
  const timestamp = String(Math.floor(nowMs / 1_000));
  const signatures = keys.map((key) => {
    const hmac = createHmac("sha256", key).update(`${id}.${timestamp}.`);
    if (effect.payload !== null) hmac.update(effect.payload);
    return `v1,${hmac.digest("base64")}`;
  });
  return { "webhook-id": id, "webhook-timestamp": timestamp, "webhook-signature": signatures.join(" ") };
}
