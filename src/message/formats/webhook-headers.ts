import { withFormerIdentity } from "../former-identity.ts";
import { isFault, refused } from "./format.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { headerValue, optionalHeader } from "./header-value.ts";
import { joinName } from "./join-name.ts";
import { headerNames, noId } from "./no-id.ts";
import { checkProducerOption, type ProducerOption } from "./producer.ts";
import { readTimed } from "./timed.ts";
import { withParts } from "./parts.ts";
import { readJson } from "../json-document.ts";
import { usableType } from "./stored-type.ts";

/*
 * Webhooks with their id in a header. Check their signatures first: a forged delivery would use up the id of a real one.
 */

/**
 * Standard Webhooks and Svix. `webhook-id` stays the same on every attempt; the timestamp and the signature change. The
 * type is the field `type` of the body.
 */
export function standardWebhooks(options: ProducerOption = {}): Format {
  checkProducerOption("standardWebhooks", options);
  const why: Why = {
    identity: "the webhook-id header, which every attempt repeats",
    payload: "the body, byte for byte, as it was signed",
    key: "none",
    time: "none: webhook-timestamp is the attempt's",
  };
  return withParts(options, {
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

/**
 * GitHub webhooks. `X-GitHub-Delivery` is the event's id. Several hooks receive the same event with the same id, so the hook
 * (`X-GitHub-Hook-ID`) is part of the producer.
 */
export function github(options: ProducerOption = {}): Format {
  checkProducerOption("github", options);
  const why: Why = {
    identity:
      "the X-GitHub-Delivery header, which a redelivery repeats, in the name of the hook (X-GitHub-Hook-ID)",
    payload: "the body, byte for byte, as it was signed",
    key: "the repository, organisation or app the hook belongs to (X-GitHub-Hook-Installation-Target-ID)",
    time: "none",
  };
  return withParts(options, {
    name: "github",
    identityHeaders: ["x-github-delivery", "x-github-hook-id"],
    read(delivery) {
      const hook = headerValue(delivery.headers, "x-github-hook-id");
      const producer = options.producer ?? "github";
      if (isFault(hook)) return refused(delivery, hook, { producer });
      return readHeaders(delivery, ["x-github-delivery"], why, {
        producer: hook === undefined ? producer : joinName([producer, hook]),
        formerProducer: producer,
        key: optionalHeader(delivery.headers, "x-github-hook-installation-target-id"),
        type: optionalHeader(delivery.headers, "x-github-event"),
      });
    },
  });
}

/**
 * Shopify webhooks. `X-Shopify-Webhook-Id` stays the same on retries. `X-Shopify-Event-Id` would be wrong: several
 * subscriptions share it, so the second one's delivery would be dropped.
 */
export function shopify(options: ProducerOption = {}): Format {
  checkProducerOption("shopify", options);
  const why: Why = {
    identity:
      "the X-Shopify-Webhook-Id header in the shop's name; X-Shopify-Event-Id is shared by several subscriptions",
    payload: "the body, byte for byte, as it was signed",
    key: "none",
    time: "the X-Shopify-Triggered-At header",
  };
  return withParts(options, {
    name: "shopify",
    identityHeaders: ["x-shopify-webhook-id", "x-shopify-shop-domain"],
    read(delivery) {
      const shop = headerValue(delivery.headers, "x-shopify-shop-domain");
      const time = optionalHeader(delivery.headers, "x-shopify-triggered-at");
      if (isFault(shop)) return refused(delivery, shop);
      return readHeaders(delivery, ["x-shopify-webhook-id"], why, {
        producer: options.producer ?? shop,
        type: optionalHeader(delivery.headers, "x-shopify-topic"),
        time,
      });
    },
  });
}

interface Rest {
  readonly producer: string | undefined;
  readonly key?: string | undefined;
  readonly type?: string | undefined;
  readonly time?: string | undefined;
  /** The producer under which commit 1416288 stored the same delivery. */
  readonly formerProducer?: string | undefined;
}

function readHeaders(
  delivery: RawDelivery,
  names: readonly string[],
  why: Why,
  rest: Rest,
): readonly ReadItem[] {
  for (const name of names) {
    const id = headerValue(delivery.headers, name);
    if (isFault(id)) return refused(delivery, id, rest);
    if (id === undefined) continue;
    const items = readTimed(delivery, why, { ...rest, id, payload: delivery.body });
    if (items[0]?.kind === "message" && rest.formerProducer !== undefined)
      withFormerIdentity(items[0].received, { producer: rest.formerProducer });
    return items;
  }
  const place = `the header ${names.join(" or ")}`;
  return refused(delivery, noId(place, undefined, headerNames(delivery.headers)), rest);
}
