import { createPublicKey, hash, sign, verify, type KeyObject } from "node:crypto";
import { invalidOption, unlessThrown } from "../../errors.ts";
import { canonicalJson } from "../canonical-json.ts";
import { readJson } from "../json-document.ts";
import { maxMessagesPerDelivery } from "../limits.ts";
import { property, propertyText } from "../property.ts";
import { decodeUtf8 } from "../utf8.ts";
import { bytesAsText, eventsFormat, notUtf8, type VendorEvent } from "./events-format.ts";
import type { SenderDefinition } from "./sender.ts";

const signatureHeader = "x-twilio-email-event-webhook-signature";
const timeHeader = "x-twilio-email-event-webhook-timestamp";

/** SendGrid shows the key as base64, without the lines around a PEM. */
function publicKeyOf(text: string): KeyObject | undefined {
  const key = Buffer.from(text.replace(/-----[A-Z ]+-----/g, ""), "base64");
  const found = unlessThrown(() => createPublicKey({ key, format: "der", type: "spki" }));
  return found?.asymmetricKeyType === "ec" ? found : undefined;
}

function listIn(text: string | null): readonly string[] {
  const document = readJson(text);
  const events = typeof document === "string" ? undefined : document.items([], maxMessagesPerDelivery + 1);
  if (events !== undefined) return events;
  throw new Error("The body is not a JSON list of events. The sender sendgrid does not read Inbound Parse.");
}

/** A later request may mix repeated events with new ones, so each event has its own payload. */
function eventsOf(body: Uint8Array | string | null): VendorEvent[] {
  if (body === null || typeof body === "string") return listIn(body).map(eventOf);
  const text = decodeUtf8(body);
  if (text !== undefined) return listIn(text).map(eventOf);
  return listIn(bytesAsText(body)).map((part) => {
    const bytes = Buffer.from(part, "latin1");
    const payload = decodeUtf8(bytes);
    return payload === undefined ? notUtf8(bytes) : eventOf(payload);
  });
}

function eventOf(payload: string): VendorEvent {
  const event: unknown = JSON.parse(payload);
  const id = property(event, "sg_event_id") ?? "";
  // A late bounce has an empty sg_message_id, which must not put all of them in one line.
  const parts = {
    key: property(event, "sg_message_id") || undefined,
    type: property(event, "event"),
    payload,
  };
  if (id !== "") return { ...parts, id };
  if (!propertyText(event, "event")) {
    const text =
      "This item of the list has neither sg_event_id nor event, so it is not an event of SendGrid.";
    return { payload, unread: { code: "no-identity", text } };
  }
  // SendGrid does not promise an id, and has left it out of unsubscribes.
  return { ...parts, id: hash("sha256", canonicalJson(payload) ?? payload).slice(0, 32) };
}

/** SendGrid's Event Webhook: a list of events, with an ECDSA signature over the time and the body. */
export const sendgrid: SenderDefinition = {
  name: "sendgrid",
  format: ({ producer = "sendgrid" }) => eventsFormat("sendgrid", producer, ({ body }) => eventsOf(body)),
  // SendGrid's own library does not check the age of the time either.
  verify({ headers, body }, { secret }) {
    const time = headers.get(timeHeader) ?? "";
    if (!/^\d+$/.test(time)) return false;
    const signature = Buffer.from(headers.get(signatureHeader) ?? "", "base64");
    return verify("sha256", Buffer.concat([Buffer.from(time), body]), publicKeyOf(secret)!, signature);
  },
  sign({ body, seconds }, { secret }) {
    if (!secret.includes("PRIVATE KEY"))
      throw invalidOption(
        "A public key cannot sign. Make a key pair for the test, and give its private key as secret, in PEM.",
      );
    const signature = sign("sha256", Buffer.concat([Buffer.from(String(seconds)), body]), secret);
    return { headers: { [signatureHeader]: signature.toString("base64"), [timeHeader]: String(seconds) } };
  },
  faultOfSecret: (secret) =>
    publicKeyOf(secret) ? undefined : "must be the verification key of the Event Webhook",
  signatureHeaders: [signatureHeader, timeHeader],
  keepHeaders: [timeHeader],
  repeats: true,
  timeoutMs: 10_000,
};
