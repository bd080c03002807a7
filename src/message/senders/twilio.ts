import { createHmac, hash } from "node:crypto";
import { parse, stringify } from "node:querystring";
import { fingerprintMode } from "../fingerprint.ts";
import type { PayloadNotes } from "../same-payload.ts";
import { eventsFormat, type VendorEvent } from "./events-format.ts";
import type { SenderDefinition } from "./sender.ts";
import { isSameSecret } from "./signatures.ts";

const formOf = (body: Uint8Array | string | null): URLSearchParams =>
  new URLSearchParams(Buffer.from(body ?? "").toString());

type Fields = Readonly<Record<string, string | undefined>>;

const unread = (what: string): VendorEvent => ({
  unread: {
    code: "no-identity",
    text: `${what} The sender twilio reads only forms about a message. It does not read calls, Event Streams or other products.`,
  },
});

const isJson = (body: Uint8Array | string | null): boolean =>
  /^\s*[{[]/.test(Buffer.from(body ?? "").toString());

function eventOf(body: Uint8Array | string | null): VendorEvent {
  // A text within JSON could look like the fields of a form.
  if (isJson(body)) return unread("The body is JSON.");
  const fields: Fields = Object.fromEntries(formOf(body));
  const { MessageSid: key, MessageStatus: status } = fields;
  if (!key) return unread("The form has no MessageSid.");
  const type = status ?? typeWithoutStatus(fields);
  // One message gets a callback for each status.
  const event = { id: `${key}:${status ?? "received"}`, key, type, payload: JSON.stringify(fields) };
  if (status !== undefined && status !== "received") return event;
  // Conversations has many events for one message, and all of them have this id.
  const scope = [type, fields["DeliveryReceiptSid"], fields["Status"], fields["DateUpdated"]]
    .filter(Boolean)
    .join(":");
  return { ...event, scope, notes: withoutAttempt(fields) };
}

function typeWithoutStatus({ EventType, SmsStatus }: Fields): string {
  if (EventType === "onMessageAdded") return "received";
  return EventType || (SmsStatus === "receiving" ? undefined : SmsStatus) || "received";
}

const attemptMode = fingerprintMode({ by: "json", except: ["/ErrorCode", "/ErrorUrl", "/RetryCount"] });
const retryMode = fingerprintMode({ by: "json", except: ["/RetryCount"] });
const mostRetries = 10;

/** The copy for the fallback URL says why the first attempt failed, and Conversations counts its attempts. */
function withoutAttempt(fields: Fields): PayloadNotes {
  // In a receipt, ErrorCode belongs to the event.
  const isReceipt =
    "Status" in fields || !["received", "receiving"].includes(fields["SmsStatus"] ?? "received");
  const first = isReceipt ? fields : { ...fields, ErrorCode: undefined, ErrorUrl: undefined };
  return {
    mode: isReceipt ? retryMode : attemptMode,
    // Fingerprints of release 0.6.0, and those by bytes, include these fields.
    *otherPayloads() {
      yield JSON.stringify(first);
      if ("RetryCount" in fields)
        for (let count = 0; count <= mostRetries; count++)
          yield JSON.stringify({ ...first, RetryCount: `${count}` });
    },
  };
}

/** The signed text after the URL: each name and value, sorted, and a pair that is repeated only once. */
function fieldsText(body: Uint8Array): string {
  const values = new Map<string, Set<string>>();
  for (const [name, value] of formOf(body)) values.set(name, (values.get(name) ?? new Set()).add(value));
  return [...values.keys()]
    .sort()
    .flatMap((name) => [...values.get(name)!].sort().map((value) => name + value))
    .join("");
}

/** Twilio may sign the URL with or without its port, and with its query escaped again. */
function spellingsOf(url: string): readonly string[] {
  const [, origin = "", port, path = "", query] =
    /^(\w+:\/\/[^/?]*?)(:\d+)?(\/[^?]*)(?:\?(.*))?$/s.exec(url) ?? [];
  if (origin === "") return [url];
  const queries = query === undefined ? [""] : [`?${query}`, `?${stringify(parse(query))}`];
  const ports = ["", port ?? (origin.startsWith("https") ? ":443" : ":80")];
  return ports.flatMap((one) => queries.map((rest) => origin + one + path + rest));
}

const hashes = new Map([
  ["HMAC_SHA1", "sha1"],
  ["HMAC_SHA256", "sha256"],
]);

/** Twilio's messaging webhooks: a form, with `X-Twilio-Signature`, the base64 of an HMAC over the URL and the form's fields. */
export const twilio: SenderDefinition = {
  name: "twilio",
  format: ({ producer = "twilio" }) => eventsFormat("twilio", producer, ({ body }) => eventOf(body)),
  verify({ headers, body, url }, { secret }) {
    const named = /algorithm=\s*([^,\s]+)/.exec(headers.get("x-twilio-webhooks-signature-settings") ?? "");
    const algorithm = hashes.get(named?.[1]?.toUpperCase() ?? "HMAC_SHA1");
    if (algorithm === undefined) return false;
    // For JSON, Twilio signs only the URL, to which it adds a hash of the body. A form must not pass that way: a signed text
    // message could hold such a hash, and its fields could be moved into the URL.
    const bodyHash = /[?&]bodySHA256=([0-9a-f]{64})(?:&|$)/.exec(url)?.[1];
    const fields =
      bodyHash !== undefined && isJson(body) && bodyHash === hash("sha256", body) ? "" : fieldsText(body);
    return spellingsOf(url).some((one) =>
      isSameSecret(
        headers.get("x-twilio-signature"),
        createHmac(algorithm, secret)
          .update(one + fields)
          .digest("base64"),
      ),
    );
  },
  sign: ({ body, url }, { secret }) => ({
    headers: {
      "x-twilio-signature": createHmac("sha1", secret)
        .update(url + fieldsText(body))
        .digest("base64"),
    },
  }),
  signatureHeaders: ["x-twilio-signature"],
  keepHeaders: ["i-twilio-idempotency-token"],
  signsUrl: true,
  contentType: "application/x-www-form-urlencoded",
  // With any other status, Twilio expects TwiML.
  deliveredStatus: 204,
  repeats: false,
  timeoutMs: 15_000,
};
