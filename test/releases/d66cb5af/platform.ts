import {
  again,
  byType,
  defineConsumer,
  sent,
  type Consumer,
  type ConsumerDefinition,
  type EffectInput,
} from "../../../src/index.ts";
import { webhookDestination, type Effect } from "../../../src/relay.ts";
import { payment, type Shop } from "../shop.ts";

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;
const oneCall = { timeLimitMs: 120_000 };

interface Platform extends AsyncDisposable {
  /** The tenant and the id of each effect that was sent, such as "acme invoice". */
  readonly arrived: readonly string[];
  /** Requests an effect for a tenant, by a message with the same id. */
  readonly order: (tenant: string, id: string, more?: Partial<EffectInput>) => Promise<void>;
  /** Sends what is due. */
  readonly relay: () => Promise<unknown>;
}

/**
 * A declared consumer and its one destination, which both have this name. The destination has a history, and each tenant is a recipient.
 * With `down`, every tenant asks for a pause of an hour. With `gone`, no tenant has an endpoint.
 */
export function openPlatform({ pool, schema }: Shop, name: string, trouble?: "down" | "gone"): Platform {
  const arrived: string[] = [];
  function deliver({ tenant, id }: Effect) {
    if (trouble === "down") return again("down", { fault: "destination", pauseMs: 3_600_000, status: 503 });
    arrived.push(`${tenant} ${id}`);
    return sent();
  }
  const way =
    trouble === "gone"
      ? { via: () => webhookDestination({ endpoint: () => undefined }) }
      : { deliver, recipientOf: ({ tenant }: Effect) => tenant };
  const routes: ConsumerDefinition["routes"] = {
    orders: { handler: (message, { outbox }) => void outbox.send(message.json() as EffectInput) },
  };
  const platform = define({
    name,
    pool,
    schema,
    routes,
    destinations: { [name]: { history: "90d", ...way } },
  });
  return {
    arrived,
    async order(tenant, id, more) {
      const payload = JSON.stringify({ destination: name, tenant, id, json: { id }, ...more });
      await platform.route("orders").process(payment(id, { tenant, payload }));
    },
    relay: () => platform.runDue(oneCall),
    [Symbol.asyncDispose]: () => platform.close(),
  };
}

interface Tills extends AsyncDisposable {
  readonly store: (id: string, type: string) => Promise<unknown>;
  /** Handles what is due. */
  readonly work: () => Promise<unknown>;
}

/** The declared consumer "tills". It books messages of these types, each with the names of its headers, and ignores other types. */
export function openTills({ pool, schema, book }: Shop, types: readonly string[]): Tills {
  const bookWithHeaders: ReturnType<typeof book> = (message, context) =>
    book("tills")({ ...message, id: [message.id, ...Object.keys(message.headers)].join() }, context);
  const handler = byType(Object.fromEntries(types.map((type) => [type, bookWithHeaders])), {
    others: "ignore",
  });
  const tills = define({ name: "tills", pool, schema, routes: { events: { handler } } });
  return {
    store: (id, type) => tills.route("events").accept(payment(id, { type, headers: { trace: id } })),
    work: () => tills.runDue(oneCall),
    [Symbol.asyncDispose]: () => tills.close(),
  };
}
