import { readJson, type JsonDocument } from "../json-document.ts";
import { inField } from "../formats/identified-by.ts";
import { jsonParts } from "../json-parts.ts";
import { isFault, malformed, refused, type Format, type Why } from "../formats/format.ts";
import { eventId } from "../formats/json-field.ts";
import { checkProducerOption, type ProducerOption } from "../formats/producer.ts";
import { eventIn, type Mode, type ModeOption } from "../formats/modes.ts";
import type { Message } from "../message.ts";
import { property, propertyText } from "../property.ts";
import { aFlag } from "../../util/options/option-rules.ts";
import { noted } from "../formats/notes.ts";
import { readTimed } from "../formats/timed.ts";
import { withParts } from "../formats/parts.ts";
import { questionTypes, type SenderDefinition } from "./sender.ts";
import { after, anyMatches, hmac } from "./signatures.ts";

/**
 * Stripe (stripe.com/docs/webhooks/signatures): `Stripe-Signature: t=TIME,v1=HEX[,v1=HEX]`, HMAC-SHA256 over `t.body`.
 * Each attempt has a new time and signature.
 */
export const stripe: SenderDefinition & { readonly [questionTypes]: readonly string[] } = {
  name: "stripe",
  format: ({ producer }) => stripeFormat({ producer }),
  verify({ headers, body }, { secret, isFresh }) {
    const parts = (headers.get("stripe-signature") ?? "").split(",").map((part) => part.trim());
    const [time, another] = after("t=", parts);
    if (another !== undefined || !isFresh(time)) return false;
    return anyMatches(after("v1=", parts), "hex", hmac(secret, `${time}.`, body));
  },
  sign: ({ body, seconds }, { secret }) => ({
    headers: { "stripe-signature": `t=${seconds},v1=${hmac(secret, `${seconds}.`, body).toString("hex")}` },
  }),
  signatureHeaders: ["stripe-signature"],
  repeats: true,
  timeoutMs: 10_000,
  // Without our answer, Stripe approves or declines the card's payment by itself.
  [questionTypes]: ["issuing_authorization.request"],
};

const why: Why = {
  identity:
    "the event's id field (evt_...), which every retry repeats; the signature's time and value change with each",
  payload: "the body, byte for byte, as it was signed",
  key: "data.object.id, or related_object.id of a thin event: the object the event is about",
  time: "the created field",
};

/**
 * Stripe events. Check the signature first: a forged event would use up the id of a real one. Events may arrive in another
 * order than they happened.
 *
 * The default producer is `stripe`, and the key is `data.object.id`.
 */
export function stripeFormat(options: ProducerOption & ModeOption = {}): Format {
  checkProducerOption("stripe", options, { livemode: aFlag });
  return withParts(options, {
    name: "stripe",
    identifiedBy: { id: inField("/id"), producer: options.producer ?? "stripe" },
    findsKey: true,
    modes: { vendor: "stripe", livemode: options.livemode, modeOf },
    // It counts the deliveries of the event that are still open.
    fingerprint: { by: "json", except: ["/pending_webhooks"] },
    read(delivery) {
      const producer = options.producer ?? "stripe";
      const event = readJson(delivery.body);
      if (typeof event === "string") {
        return malformed(delivery, `The Stripe event cannot be read: ${event}.`, { producer });
      }
      const id = eventId(event);
      if (isFault(id)) return refused(delivery, id, { producer });
      const items = readTimed(delivery, why, {
        producer,
        id,
        payload: delivery.body,
        key: event.text(["data", "object", "id"]) ?? event.text(["related_object", "id"]),
        type: event.text(["type"]),
        time: event.text(["created"]) ?? event.raw(["created"]),
      });
      const { body } = delivery;
      return noted(items, { otherPayloads: () => withOtherCounts(readJson(body) as JsonDocument) });
    },
  });
}

/** Stripe sends the test events of connected accounts to the live endpoint too (docs.stripe.com/connect/webhooks). */
function modeOf(message: Message): Mode | undefined {
  const event = eventIn(message);
  const livemode = property(event, "livemode");
  if (livemode !== false) return livemode === true ? "live" : undefined;
  const isThin = property(event, "object") === "v2.core.event";
  return propertyText(event, isThin ? "context" : "account") ? "stray-test" : "test";
}

const mostPendingWebhooks = 20;

/** Fingerprints of release 0.1.0, and those by bytes, include the count that the first copy had. */
function* withOtherCounts(event: JsonDocument): Generator<string, void> {
  const text = event.raw([])!;
  const members = jsonParts(text);
  const part = typeof members === "string" ? undefined : members.get("pending_webhooks");
  if (part === undefined) return;
  for (let count = 0; count <= mostPendingWebhooks; count++)
    yield `${text.slice(0, part.start)}${count}${text.slice(part.end)}`;
}
