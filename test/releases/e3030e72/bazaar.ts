import { defineConsumer, sent, type Consumer, type ConsumerDefinition } from "../../../src/index.ts";
import { shopify, stripe } from "../../../src/senders.ts";
import { payloadKeys, type Shop } from "../shop.ts";

type Route = ConsumerDefinition["routes"][string];

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

/** The one that `requests` of the kiosk signs with. */
const secret = "whsec_kiosk";

/** The declared consumer "bazaar", which encrypts. Its routes book under "bazaar", and "sales" requests a transfer. */
export function openBazaar({ pool, schema, book }: Shop, handler: Route["handler"] = book("bazaar")) {
  const transfers: string[] = [];
  const routes: Record<string, Route> = {
    stripe: { webhook: stripe({ secret }), history: "30d", handler },
    shopify: { webhook: shopify({ secret }), handler },
    sales: {
      history: "30d",
      async handler(message, { tx, outbox }) {
        await book("bazaar")(message, { tx });
        outbox.send({ destination: "transfers", id: message.id, json: 5 });
      },
    },
  };
  const destinations: ConsumerDefinition["destinations"] = {
    transfers: { deliver: ({ id }) => (transfers.push(id), sent()) },
  };
  const bazaar = define({ name: "bazaar", pool, schema, payloadKeys, routes, destinations });
  return { bazaar, transfers, [Symbol.asyncDispose]: () => bazaar.close() };
}
