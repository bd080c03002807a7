import {
  defineConsumer,
  sent,
  type Consumer,
  type ConsumerDefinition,
  type PayloadKeys,
} from "../../../src/index.ts";
import { stripe } from "../../../src/senders.ts";
import type { Shop } from "../shop.ts";

type Route = ConsumerDefinition["routes"][string];

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

interface Depot extends AsyncDisposable {
  readonly depot: Consumer;
  /** The labels that its destination has got. */
  readonly labels: readonly unknown[];
}

/** The declared consumer "depot", which encrypts. It books each parcel with its topic, and requests a label for it. */
export function openDepot({ pool, schema, book }: Shop, payloadKeys: PayloadKeys): Depot {
  const labels: unknown[] = [];
  const parcels: Route = {
    history: "forever",
    async handler(message, { tx, outbox }) {
      await book(`depot ${message.origin?.topic}`)(message, { tx });
      outbox.send({ destination: "labels", id: message.id, json: message.id });
    },
  };
  const destinations: ConsumerDefinition["destinations"] = {
    labels: { deliver: (effect) => (labels.push(effect.json()), sent()) },
  };
  const depot = define({
    name: "depot",
    pool,
    schema,
    payloadKeys,
    retention: "forever",
    routes: { parcels },
    destinations,
  });
  return { depot, labels, [Symbol.asyncDispose]: () => depot.close() };
}

/** The declared consumer "counter". Its route "sales" stores failed webhooks. */
export function openCounter(
  { pool, schema, book }: Shop,
  handler: Route["handler"] = book("counter"),
): Consumer {
  const sales: Route = { webhook: { ...stripe({ verify: false }), keepFailed: true }, handler };
  return define({ name: "counter", pool, schema, routes: { sales } });
}

/** Posts a webhook to the counter. The id "a-paid-1" has the key "a" and the type "paid". */
export async function sell(counter: Consumer, id: string): Promise<void> {
  const [key, type] = id.split("-");
  const body = JSON.stringify({ id, object: "event", type, data: { object: { id: key } } });
  const headers = { "content-type": "application/json" };
  await counter
    .route("sales")
    .fetch(new Request("http://shop.test/webhooks/sales", { method: "POST", body, headers }));
}
