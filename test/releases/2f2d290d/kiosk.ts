import { createHmac } from "node:crypto";
import { defineConsumer, sent, type Consumer, type ConsumerDefinition } from "../../../src/index.ts";
import { github, shopify, stripe } from "../../../src/senders.ts";
import { keptUrl } from "../kept-url.ts";
import type { Shop } from "../shop.ts";

type Route = ConsumerDefinition["routes"][string];

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

const secret = "whsec_kiosk";

/** The declared consumer "kiosk". Its routes book under "kiosk", and note what they have seen. `instead` replaces the handler of its webhooks. */
export function openKiosk({ pool, schema, book }: Shop, instead?: Route["handler"]) {
  const seen: string[] = [];
  const note: Route["handler"] = async (message, { tx, request }) => {
    await book("kiosk")(message, { tx });
    seen.push(`${message.id} ${message.type} ${request?.url} ${JSON.stringify(message.json())}`);
  };
  const handler = instead ?? note;
  const remind: Route["handler"] = (_, { outbox }) =>
    void outbox.send({ destination: "letters", id: "reminder", json: "pay" });
  const deliver = () => sent();
  const routes: Record<string, Route> = {
    stripe: { webhook: { ...stripe({ secret }), ...keptUrl }, handler },
    github: { webhook: { ...github({ secret }), ...keptUrl }, formerNames: ["pushes"], handler },
    shopify: { webhook: { ...shopify({ secret }), ...keptUrl }, handler },
    invoices: { handler: remind },
  };
  const kiosk = define({ name: "kiosk", pool, schema, routes, destinations: { letters: { deliver } } });
  return { kiosk, seen, [Symbol.asyncDispose]: () => kiosk.close() };
}

const hmac = (text: string) => createHmac("sha256", secret).update(text);

const post = (route: string, body: string, headers: Record<string, string>): Request =>
  new Request(`http://shop.test/webhooks/${route}`, { method: "POST", body, headers });

/** Signed requests, by sender. */
export const requests = {
  stripe(id: string): Request {
    const body = JSON.stringify({ id, object: "event", type: "invoice.paid", data: { object: { id } } });
    const time = Math.floor(Date.now() / 1_000);
    const signature = `t=${time},v1=${hmac(`${time}.${body}`).digest("hex")}`;
    return post("stripe", body, { "content-type": "application/json", "stripe-signature": signature });
  },
  /** A form, which GitHub posts by default. */
  github(id: string): Request {
    const body = new URLSearchParams({ payload: '{"ref":"main"}' }).toString();
    return post("github", body, {
      "content-type": "application/x-www-form-urlencoded",
      "x-github-delivery": id,
      "x-github-event": "push",
      "x-hub-signature-256": `sha256=${hmac(body).digest("hex")}`,
    });
  },
  shopify(id: string): Request {
    const body = JSON.stringify({ id });
    return post("shopify", body, {
      "content-type": "application/json",
      "x-shopify-webhook-id": id,
      "x-shopify-event-id": id,
      "x-shopify-topic": "orders/paid",
      "x-shopify-shop-domain": "kiosk.myshopify.com",
      "x-shopify-hmac-sha256": hmac(body).digest("base64"),
    });
  },
};
