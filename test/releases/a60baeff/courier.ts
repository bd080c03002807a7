import {
  again,
  createAdmin,
  defineConsumer,
  ignored,
  refused,
  sent,
  type Admin,
  type Consumer,
  type ConsumerDefinition,
  type HandlerEffect,
} from "../../../src/index.ts";
import type { Effect } from "../../../src/relay.ts";
import { payloadKeys, payment, type Shop } from "../shop.ts";

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

interface Courier extends AsyncDisposable {
  readonly courier: Consumer;
  /** It has the courier's payload keys. */
  readonly admin: Admin;
  /** The effects that its destinations have got. */
  readonly arrived: readonly Effect[];
  /** Requests an effect, by a message with the same id. */
  readonly order: (destination: string, id: string, more?: Partial<HandlerEffect>) => Promise<void>;
  /** Sends what is due. */
  readonly relay: () => Promise<unknown>;
}

/**
 * The declared consumer "courier", which encrypts. Each of its destinations has a history. The route "signups" books each
 * message, and then ignores it unless its id is in `teams`.
 */
export function openCourier({ pool, schema, book, encrypted }: Shop, teams: readonly string[] = []): Courier {
  const arrived: Effect[] = [];
  const routes: ConsumerDefinition["routes"] = {
    orders: {
      history: "30d",
      handler: (message, { outbox }) => void outbox.send(message.json() as HandlerEffect),
    },
    withdrawals: {
      handler: (message, { outbox }) => outbox.cancel({ destination: "couriers", id: message.text()! }),
    },
    signups: {
      history: "30d",
      async handler(message, context) {
        await book("courier")(message, context);
        return teams.includes(message.id) ? undefined : ignored("no such team");
      },
    },
  };
  function deliver(effect: Effect) {
    arrived.push(effect);
    if (effect.id === "unanswered") return again("timeout", { ambiguous: true });
    return effect.id === "refused" ? refused("no such address") : sent();
  }
  const kept = { history: "90d", retry: { maxAttempts: 1 }, deliver };
  const destinations = { couriers: kept, addresses: kept, tracking: kept };
  const courier = define({ name: "courier", pool, schema, payloadKeys, routes, destinations });
  return {
    courier,
    arrived,
    admin: createAdmin({ store: encrypted }),
    async order(destination, id, more) {
      const payload = JSON.stringify({ destination, id, json: { parcel: id }, ...more });
      await courier.route("orders").process(payment(id, { payload }));
    },
    relay: () => courier.runDue({ timeLimitMs: 120_000 }),
    [Symbol.asyncDispose]: () => courier.close(),
  };
}
