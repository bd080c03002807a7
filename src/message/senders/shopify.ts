import { isFault, refused, type Format, type Why } from "../formats/format.ts";
import { inHeader } from "../formats/identified-by.ts";
import { headerValue, optionalHeader } from "../formats/header-value.ts";
import { firstId, readHeaders } from "../formats/id-in-header.ts";
import { checkProducerOption, type ProducerOption } from "../formats/producer.ts";
import { eventIn, type Mode, type ModeOption } from "../formats/modes.ts";
import type { Message } from "../message.ts";
import { property } from "../property.ts";
import { aFlag } from "../../util/options/option-rules.ts";
import { withParts } from "../formats/parts.ts";
import type { SenderDefinition } from "./sender.ts";
import { anyMatches, hmac } from "./signatures.ts";

/**
 * Shopify (shopify.dev, "Verify webhooks"): `X-Shopify-Hmac-SHA256`, HMAC-SHA256 over the body in base64. Neither a time nor the id is
 * signed, so only TLS protects against replays.
 */
export const shopify: SenderDefinition = {
  name: "shopify",
  format: ({ producer }) => shopifyFormat({ producer }),
  verify: ({ headers, body }, { secret }) =>
    anyMatches([headers.get("x-shopify-hmac-sha256") ?? ""], "base64", hmac(secret, "", body)),
  sign: ({ body }, { secret }) => ({
    headers: {
      "x-shopify-shop-domain": "test.myshopify.com",
      "x-shopify-hmac-sha256": hmac(secret, "", body).toString("base64"),
    },
  }),
  signatureHeaders: ["x-shopify-hmac-sha256"],
  keepHeaders: [
    "x-shopify-webhook-id",
    "x-shopify-event-id",
    "x-shopify-shop-domain",
    "x-shopify-topic",
    "x-shopify-sub-topic",
    "x-shopify-name",
    "x-shopify-triggered-at",
    "x-shopify-api-version",
    "x-shopify-test",
    "x-shopify-order-id",
    "x-shopify-product-id",
  ],
  repeats: true,
  timeoutMs: 5_000,
};

/** An edit of an order and an inventory level have no `id` at the top. */
const shopifyObjects = ["/id", "/order_edit/order_id", "/inventory_item_id", "/admin_graphql_api_id"];

const isTest = (object: unknown): boolean => property(object, "test") === true;

/**
 * A live shop can take test orders, and its admin can send a sample. A refund says so only in its transactions. `test: false` does not
 * prove that an event is live, because a development store has such orders too.
 */
function modeOf(message: Message): Mode | undefined {
  const event = eventIn(message);
  const transactions = property(event, "transactions");
  const isTestRefund = Array.isArray(transactions) && transactions.length > 0 && transactions.every(isTest);
  const isSample = optionalHeader(message.headers, "x-shopify-test") === "true";
  return isTest(event) || isTestRefund || isSample ? "stray-test" : undefined;
}

/**
 * Shopify webhooks. `X-Shopify-Webhook-Id` stays the same on retries. `X-Shopify-Event-Id` would be wrong: several
 * subscriptions share it, so the second one's delivery would be dropped.
 *
 * The default producer is the shop's domain. The key is the object's `id`: the order's for an order edit, and the item's
 * for an inventory level.
 */
export function shopifyFormat(options: ProducerOption & ModeOption = {}): Format {
  checkProducerOption("shopify", options, { livemode: aFlag });
  const why: Why = {
    identity:
      "the X-Shopify-Webhook-Id header in the shop's name; X-Shopify-Event-Id is shared by several subscriptions",
    payload: "the body, byte for byte, as it was signed",
    key: "the id of the object that the webhook is about, such as an order",
    time: "the X-Shopify-Triggered-At header",
  };
  return withParts(options, {
    name: "shopify",
    identifiedBy: {
      id: inHeader("x-shopify-webhook-id"),
      producer: options.producer ?? inHeader("x-shopify-shop-domain"),
    },
    findsKey: true,
    modes: { vendor: "shopify", livemode: options.livemode, modeOf },
    idsPerEndpoint: true,
    identityHeaders: ["x-shopify-webhook-id", "x-shopify-shop-domain"],
    read(delivery) {
      const shop = headerValue(delivery.headers, "x-shopify-shop-domain");
      const time = optionalHeader(delivery.headers, "x-shopify-triggered-at");
      if (isFault(shop)) return refused(delivery, shop);
      return readHeaders(delivery, ["x-shopify-webhook-id"], why, {
        producer: options.producer ?? shop,
        key: firstId(delivery, shopifyObjects),
        type: optionalHeader(delivery.headers, "x-shopify-topic"),
        time,
      });
    },
  });
}
