import type { RawDelivery } from "../formats/format.ts";
import { headerTexts } from "../formats/header-value.ts";
import type { IdScope } from "../id-scope.ts";
import { jsonOf } from "../json-document.ts";
import { property, propertyText } from "../property.ts";
import { readTime } from "../read-time.ts";
import { unsignedHeader } from "../stored-webhook.ts";
import { eventsFormat, type VendorEvent } from "./events-format.ts";
import type { SenderDefinition } from "./sender.ts";
import { anyMatches, hmac, isSameSecret } from "./signatures.ts";

type Value = string | number | boolean | null | undefined;

/** An item of a request. Its signature covers `signedNames` and the amount. */
interface Item extends Record<(typeof signedNames)[number], Value> {
  readonly amount?: { readonly value: Value; readonly currency: Value } | null;
  readonly additionalData?: object | null;
  readonly eventDate?: unknown;
}

const signedNames = [
  "pspReference",
  "originalReference",
  "merchantAccountCode",
  "merchantReference",
  "eventCode",
  "success",
] as const;

const signedValues = (item: Item): readonly Value[] =>
  signedNames.map((name) => item[name]).toSpliced(4, 0, item.amount?.value, item.amount?.currency);

/** Returns no item unless each is an object, and no signed field is an object or a list. */
function itemsOf(request: unknown): readonly Item[] {
  const list = property(request, "notificationItems");
  const items = Array.isArray(list)
    ? list.map((one) => property(one, "NotificationRequestItem") as Item)
    : [];
  const isPlain = (item: Item): boolean =>
    typeof item === "object" &&
    item !== null &&
    signedValues(item).every((value) => typeof value !== "object" || value === null);
  return items.every(isPlain) ? items : [];
}

/** With the method "HTTP POST", Adyen sends one item as a form. */
function itemOfForm(body: Uint8Array): Item {
  const fields = Object.fromEntries(new URLSearchParams(Buffer.from(body).toString()));
  const { value, currency, "additionalData.hmacSignature": hmacSignature } = fields;
  return { ...(fields as unknown as Item), amount: { value, currency }, additionalData: { hmacSignature } };
}

const hasColon = (...values: readonly Value[]): boolean => values.join("").includes(":");

/**
 * The signature joins the fields with colons, so it also fits the same text split at other colons. Only one split of each text may pass.
 * The last four fields have no colon, so they are certain, and a payment cannot become a report.
 */
function isUnambiguous(item: Item): boolean {
  const values = signedValues(item);
  const [psp, original, account] = values;
  if (hasColon(original, account, ...values.slice(4))) return false;
  if (item.eventCode !== "REPORT_AVAILABLE") return !hasColon(psp);
  // A report's pspReference is its file name, which may have times in it. It ends at the empty originalReference.
  const nameEnd = values.slice(0, 4).join(":").indexOf("::");
  return nameEnd < 0 ? !hasColon(psp) : nameEnd === String(psp ?? "").length;
}

const signatureOf = (item: Item, secret: string): string =>
  hmac(Buffer.from(secret, "hex"), "", signedValues(item).join(":")).toString("base64");

/** A report's file name is unique only in its merchant account. A stored card's token comes again with each payment that stores the card. */
function scopeOf({ eventCode, merchantAccountCode, originalReference }: Item): IdScope | undefined {
  if (eventCode === "REPORT_AVAILABLE") return String(merchantAccountCode ?? "");
  if (eventCode === "RECURRING_CONTRACT") return [merchantAccountCode, originalReference].join(":");
  return undefined;
}

/** Returns all else that Adyen has sent. It leaves out the signature, with which a reader could send other unsigned fields. */
function unsignedOf(item: Item, live: unknown): string {
  const without = (object: object, names: readonly string[]): object =>
    Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));
  return JSON.stringify({
    live,
    ...without(item, [...signedNames, "amount"]),
    additionalData: without(item.additionalData ?? {}, ["hmacSignature"]),
  });
}

function eventsOf({ body, headers }: RawDelivery): VendorEvent[] {
  const request = jsonOf(body);
  const items = itemsOf(request);
  if (items.length === 0)
    throw new Error(
      "The body is not JSON in UTF-8 with notificationItems. The sender adyen reads only standard webhooks whose method is JSON.",
    );
  const [given, live] = [headerTexts(headers), propertyText(request, "live")];
  return items.map((item) => {
    const { eventCode, pspReference, originalReference, merchantAccountCode, merchantReference } = item;
    const { amount, success, eventDate } = item;
    return {
      id: eventCode && pspReference && `${eventCode}:${pspReference}:${success}`,
      scope: scopeOf(item),
      key: originalReference || pspReference,
      type: eventCode,
      // It only tells a copy that comes after its id was deleted.
      time: typeof eventDate === "string" ? readTime(eventDate) : undefined,
      // Anyone could change the other fields, and some of them differ between copies.
      headers: { ...given, [unsignedHeader]: unsignedOf(item, live) },
      payload: JSON.stringify({
        pspReference,
        originalReference,
        merchantAccountCode,
        merchantReference,
        amount: { value: amount?.value, currency: amount?.currency },
        success,
      }),
    };
  });
}

/** Adyen's standard webhooks: a list of items, each with an HMAC-SHA256 over some of its fields in `additionalData.hmacSignature`. */
export const adyen: SenderDefinition = {
  name: "adyen",
  format: ({ producer = "adyen" }) => eventsFormat("adyen", producer, eventsOf),
  // What Adyen signs in other ways is let in too. It goes to quarantine, because a 401 would hold up Adyen's other retries.
  verify({ headers, body }, { secret }) {
    // A byte that is not UTF-8 may be in an unsigned field.
    const request = jsonOf(Buffer.from(body).toString());
    const isSigned = (item: Item): boolean =>
      isUnambiguous(item) &&
      isSameSecret(property(item.additionalData, "hmacSignature"), signatureOf(item, secret));
    // A form escapes its braces. Otherwise, JSON that we cannot read could pass with a signed form in one of its texts.
    if (request === undefined) return !body.includes("{".charCodeAt(0)) && isSigned(itemOfForm(body));
    const items = itemsOf(request);
    if (items.length > 0) return items.every(isSigned);
    // The webhooks of platforms, management and tokens sign their whole body.
    return anyMatches(
      [headers.get("hmacsignature") ?? ""],
      "base64",
      hmac(Buffer.from(secret, "hex"), "", body),
    );
  },
  sign({ body }, { secret }) {
    const notificationItems = itemsOf(jsonOf(body)).map((item) => {
      const additionalData = {
        ...item.additionalData,
        hmacSignature: signatureOf(item, secret),
      };
      return { NotificationRequestItem: { ...item, additionalData } };
    });
    return { body: JSON.stringify({ live: "false", notificationItems }) };
  },
  faultOfSecret: (secret) =>
    /^(?:[0-9a-f]{2})+$/i.test(secret) ? undefined : "must be the HMAC key, in hex",
  repeats: true,
  timeoutMs: 10_000,
};
