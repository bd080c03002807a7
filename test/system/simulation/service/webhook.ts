import { createHmac } from "node:crypto";
import type { HttpReceiverOptions } from "transactional-inbox/http";
import { senderIn } from "../../../../src/message/senders/sender.ts";
import { storeAfterMs, type Body } from "../protocol.ts";
import type { Product } from "../release.ts";
import type { Setup } from "../setup.ts";
import { formatOf, partsOf } from "./application.ts";

const secret = "the secret of the simulation";

const signatureHeader = "x-hub-signature-256";

/** Signs a body as GitHub does. */
const signatureOf = (body: string | Uint8Array): string =>
  `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`;

/** The headers of all senders for a message. `signed` is the body that they sign. */
export const headersOf = (id: string | undefined, signed: string): Record<string, string> => ({
  [signatureHeader]: signatureOf(signed),
  "x-shopify-hmac-sha256": createHmac("sha256", secret).update(signed).digest("base64"),
  "x-shopify-shop-domain": "books.myshopify.com",
  ...(id === undefined ? {} : { "x-github-delivery": id, "x-shopify-webhook-id": id }),
});

const isGenuine = ({ headers, body }: { readonly headers: Headers; readonly body: Uint8Array }): boolean =>
  headers.get(signatureHeader) === signatureOf(body);

function assertGenuine(request: Parameters<typeof isGenuine>[0]): void {
  if (!isGenuine(request)) throw new Error("The signature is wrong.");
}

/** Reads each request as a list that holds its message twice. */
const listOf = ({ core }: Product, setup: Setup): HttpReceiverOptions["identity"] =>
  core.formats.custom(({ body: payload }) => {
    const { id, key, type, tenant, time } = JSON.parse(Buffer.from(payload!).toString()) as Partial<Body>;
    const message = {
      producer: partsOf(setup).producer,
      id,
      key,
      type,
      tenant,
      payload,
      time: time && new Date(time),
    };
    return id === undefined ? [message] : [message, message];
  });

type Reading = Pick<HttpReceiverOptions, "identity" | "verify">;

/** How the receiver reads, verifies and stores a request. */
export const webhookOf = (
  product: Product,
  setup: Setup,
): Reading & Pick<HttpReceiverOptions, "storeAfterMs"> => ({
  ...readingOf(product, setup),
  ...(setup.storesWebhooks && { storeAfterMs }),
});

function readingOf(product: Product, setup: Setup): Reading {
  const identity = formatOf(product, setup);
  // 80943bf5 reads no list, and takes a verdict for a yes.
  const isNew = "runDue" in product.core;
  const tenant = setup.tenants.length === 0 ? {} : { tenantFrom: { path: "/tenant" } };
  switch (setup.webhook) {
    case "unsigned":
      return { identity, verify: () => true };
    case "function":
      return {
        identity: isNew && setup.times !== "zoneless" ? listOf(product, setup) : identity,
        verify: isGenuine,
      };
    case "vendor":
      if (setup.declared) return { identity, verify: product.http.unlessThrows(assertGenuine) };
      return {
        identity,
        // Some libraries throw for a missing signature, and return a verdict for a wrong one.
        verify: product.http.verifiedBy((request) => {
          if (!request.headers.has(signatureHeader)) throw new Error("The signature is missing.");
          return isNew ? { valid: isGenuine(request) } : isGenuine(request);
        }),
      };
    case "shopify": {
      const webhook = product.senders.shopify({ secret, ...partsOf(setup), ...tenant });
      return { ...webhook, identity: senderIn(webhook)!.format };
    }
    case "github": {
      // A history that begins with 0.5.0 moves this route to its sender, and back.
      if (setup.declared && Object.keys(product.senders).includes("github")) {
        const webhook = product.senders.github({ secret, ...partsOf(setup), ...tenant });
        return { ...webhook, identity: senderIn(webhook)!.format };
      }
      return {
        identity: product.core.formats.github({ ...partsOf(setup), ...tenant }),
        verify: { scheme: "github", secret },
      };
    }
  }
}
