import { createHmac } from "node:crypto";
import type { Format, Webhook } from "transactional-inbox";
import type { ArrivedRequest } from "transactional-inbox/http";
import { credential, pageHeader, storeAfterMs, type Body } from "../protocol.ts";
import type { Product } from "../release.ts";
import type { Setup } from "../setup.ts";
import { formatOf, partsOf } from "./application.ts";

const secret = "the secret of the simulation";

const signatureHeader = "x-hub-signature-256";

/** Signs a body as GitHub does. */
const signatureOf = (body: string | Uint8Array, key = secret): string =>
  `sha256=${createHmac("sha256", key).update(body).digest("hex")}`;

/** The headers of all senders for a message. `signed` is the body that they sign. */
export const headersOf = (id: string | undefined, signed: string): Record<string, string> => ({
  [signatureHeader]: signatureOf(signed),
  "x-shopify-hmac-sha256": createHmac("sha256", secret).update(signed).digest("base64"),
  "x-shop-token": credential,
  [pageHeader]: "1",
  "x-shopify-shop-domain": "books.myshopify.com",
  ...(id === undefined ? {} : { "x-github-delivery": id, "x-shopify-webhook-id": id, "idempotency-key": id }),
});

const isGenuine = (
  { headers, body }: { readonly headers: Headers; readonly body: Uint8Array },
  key = secret,
): boolean => headers.get(signatureHeader) === signatureOf(body, key);

function assertGenuine(request: Parameters<typeof isGenuine>[0]): void {
  if (!isGenuine(request)) throw new Error("The signature is wrong.");
}

/** Reads each request as a list that holds its message twice. */
const listOf = ({ core }: Product, setup: Setup): Format =>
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

interface Reading {
  /** A sender brings its own. */
  readonly format?: Format | "idempotency-key";
  readonly webhook: Webhook;
}

/** How the route reads, verifies and stores a request. */
export function webhookOf(product: Product, setup: Setup): Reading {
  const reading = readingOf(product, setup);
  const webhook = {
    ...reading.webhook,
    path: "/http",
    // Its sender does not need to know that a newer version came first.
    ...(setup.keepsNothing === true && { ignoredStatus: 204 }),
    ...(setup.redirects === true && { redirectsCommit: true }),
    ...(setup.storesWebhooks && { storeAfterMs }),
    ...(setup.readsPageToken === true && { keepHeaders: [pageHeader] }),
  };
  return { ...reading, webhook };
}

function readingOf(product: Product, setup: Setup): Reading {
  const format = formatOf(product, setup);
  const tenant = setup.tenants.length === 0 ? {} : { tenantFrom: { path: "/tenant" } };
  const keepFailed = setup.keepsNothing !== true;
  /** With `looksUp`, the value takes the way through the database that a stored secret or caller would. */
  const lookUp = async ({ query }: ArrivedRequest, value: string): Promise<string> =>
    (await query<{ value: string }>(product.core.sql`select ${value}::text as value`)).rows[0]!.value;
  const verify =
    setup.looksUp === true
      ? async (request: ArrivedRequest) => isGenuine(request, await lookUp(request, secret))
      : (request: ArrivedRequest) => isGenuine(request);
  if (setup.idempotencyKey === true) {
    const { producer } = partsOf(setup);
    const principal = async (request: ArrivedRequest) => ({
      tenant: "",
      producer: setup.looksUp === true ? await lookUp(request, producer) : producer,
    });
    return { format: "idempotency-key", webhook: { verify, principal } };
  }
  switch (setup.webhook) {
    case "unsigned":
      return { format, webhook: { verify: () => true, keepFailed } };
    case "function":
      return {
        format: setup.times === "zoneless" ? format : listOf(product, setup),
        webhook: { verify, keepFailed },
      };
    case "vendor":
      return { format, webhook: { verify: product.http.unlessThrows(assertGenuine), keepFailed } };
    case "shopify":
    case "github":
      return { webhook: product.senders[setup.webhook]({ secret, ...partsOf(setup), ...tenant }) };
  }
}
