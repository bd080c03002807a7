// Ordinary mistakes that the compiler finds, each beside correct code that comes close to it. The compiler checks this file; nothing runs it.
import type pg from "pg";
import type { Sql } from "postgres";
import type Stripe from "stripe";
import {
  byType,
  defineConsumer,
  refused,
  sent,
  sql,
  subscribe,
  type Consumer,
  type EffectInput,
  type Route,
  type RouteDefinition,
  type RouteHandler,
} from "transactional-inbox";
import { httpDestination } from "transactional-inbox/relay";
import { slack, stripe } from "transactional-inbox/senders";
import { z } from "zod";

declare const pool: pg.Pool, client: pg.PoolClient, postgresJs: Sql;
declare const anything: unknown, row: Record<string, unknown>, stored: EffectInput & { destination: "log" };
declare function find(): Promise<string>;
declare function is<Expected>(value: Expected): void;

const Mail = z.object({ to: z.string() });
const Usage = z.object({ customer: z.string(), units: z.int() });
const base = { name: "billing", pool };
const destinations = { email: { validate: Mail, deliver: () => sent() }, log: () => sent() };
const ignore = { others: "ignore" } as const;
const nothing = (): void => {};

const paid: RouteHandler<Stripe.InvoicePaidEvent> = ({ data }) => {
  is<number>(data.data.object.amount_paid);
  // @ts-expect-error -- an invoice has no such field
  is(data.data.object.amount_payed);
};

const mail: RouteHandler<typeof Usage, undefined, typeof destinations> = (_, { outbox }) => {
  outbox.send({ destination: "email", json: { to: "ann" } });
  // @ts-expect-error -- the body does not fit
  outbox.send({ destination: "email", json: { too: "ann" } });
};

is(<Schema extends z.ZodType>(validate: Schema, handler: RouteHandler<Schema>): RouteDefinition<Schema> => ({
  validate,
  handler,
}));

const webhook = stripe<Stripe.Event>({ secret: "s" });
const Order = z.discriminatedUnion("type", [
  z.object({ type: z.literal("placed") }),
  z.object({ type: z.literal("paid") }),
]);
declare enum Kind {
  Paid = "order.paid",
}
const Bounce = z.object({ type: z.enum(["bounce", "blocked"]).optional() });
type Mention = { type: "event_callback"; event: { type: "app_mention" } | { type: "message" } };

defineConsumer({
  ...base,
  routes: {
    right: { webhook, handler: byType({ "invoice.paid": paid }, ignore) },
    // @ts-expect-error -- Stripe has no such event
    misspelt: { webhook, handler: byType({ "invoice.payed": nothing }, ignore) },
    // @ts-expect-error -- also for a function whose parameters are inferred
    inferred: { webhook, handler: byType({ "invoice.payed": ({ id }) => is(id) }, ignore) },
    withSchema: {
      webhook,
      // @ts-expect-error -- also with a schema
      handler: byType({ "invoice.payed": { validate: Usage, handler: nothing } }, ignore),
    },
    untyped: { webhook: stripe({ secret: "s" }), handler: byType({ "invoice.new": nothing }, ignore) },
    cast: {
      webhook,
      handler: byType(
        {
          ["invoice.new" as never]: ({ id }, { tx }) => tx.query(id),
          "invoice.paid": ({ data }) => is<number>(data.data.object.amount_paid),
          "invoice.voided": { validate: Usage, handler: ({ data }) => is<number>(data.units) },
        },
        ignore,
      ),
    },
    castToText: {
      webhook,
      handler: byType({ ["invoice.new" as Stripe.Event.Type]: nothing, "invoice.paid": paid }, ignore),
    },
    besideCast: {
      webhook,
      // @ts-expect-error -- the other names are still checked
      handler: byType({ ["invoice.new" as never]: nothing, "invoice.payed": nothing }, ignore),
    },
    added: {
      webhook: stripe<Stripe.Event | { type: "invoice.new" }>({ secret: "s" }),
      handler: byType({ "invoice.new": nothing }, ignore),
    },
    slack: { webhook: slack<Mention>({ secret: "s" }), handler: byType({ app_mention: nothing }, ignore) },
    slackMisspelt: {
      webhook: slack<Mention>({ secret: "s" }),
      // @ts-expect-error -- Slack has no such event
      handler: byType({ message: nothing, app_mentoin: nothing }, ignore),
    },
    // @ts-expect-error -- the union has no such type
    union: { validate: Order, handler: byType({ placed: nothing, payed: nothing }, ignore) },
    ofEnum: {
      validate: z.object({ type: z.custom<Kind>() }),
      handler: byType({ "order.paid": nothing }, ignore),
    },
    typeIsDetail: { validate: Bounce, handler: byType({ bounce: nothing, delivered: nothing }, ignore) },
    typeInHeader: { validate: Order, handler: byType({ "order.changed": nothing }, ignore) },
  },
});

const billing = defineConsumer({
  ...base,
  destinations,
  routes: { usage: { validate: Usage, handler: mail }, free: { handler: nothing } },
});
is<Consumer>(billing);
const usage = billing.route("usage");
is<Route>(usage);
is(<Json>(route: Route<Json>, json: Json) => route.accept({ producer: "app", id: "1", json }));
// @ts-expect-error -- the items of a tuple are swapped
is((route: Route<[string, number]>) => route.accept({ producer: "app", id: "1", json: [1, "a"] }));
is((route: Route<{ at: string }[]>) =>
  route.accept({ producer: "app", id: "1", json: [{ at: new Date(), id: 1 }] }),
);
const message = { producer: "app", id: "1" };
await usage.accept({ ...message, json: { customer: "ann", units: 5 } });
await usage.accept({ ...message, json: anything });
await usage.accept({ ...message, json: row });
await usage.accept({ ...message, json: { eventId: "1", customer: new Date(), units: 5 } });
await usage.accept({ ...message, payload: "{}" });
await billing.route("free").accept({ ...message, json: 1 });
// @ts-expect-error -- the schema takes a number
await usage.accept({ ...message, json: { customer: "ann", units: "5" } });
// @ts-expect-error -- a field is missing
await usage.process({ ...message, json: { customer: "ann" } });
// @ts-expect-error -- also in a batch
await usage.processBatch([{ ...message, json: { customer: "ann" } }]);

const url = "http://localhost/";
defineConsumer({
  ...base,
  routes: { remind: { handler: nothing } },
  destinations: {
    right: { via: () => httpDestination({ url, retry: { maxAttempts: 3 } }) },
    // @ts-expect-error -- retry belongs inside via
    crm: { via: () => httpDestination({ url }), retry: { maxAttempts: 3 } },
    // @ts-expect-error -- a route destination has no rate limit
    later: { route: "remind", rateLimit: { max: 1 } },
  },
});

subscribe("effect-ended", (event) => is<string | undefined>(event.key));
// @ts-expect-error -- the event has no such field
subscribe("effect-ended", (event) => is(event.kee));
// @ts-expect-error -- there is no such event
subscribe("effect-endet", nothing);

is(
  sql`select ${await find()}, ${row}, ${{ then: "stop" }}, ${Buffer.from("")}, ${new Date()}, ${postgresJs.json({})}`,
);
// @ts-expect-error -- await is missing
is(sql`select ${find()}`);
// @ts-expect-error -- also in an array
is(sql`select ${[find()]}`);

defineConsumer({
  ...base,
  destinations,
  routes: {
    one: {
      async handler(_, { outbox }) {
        outbox.send({ destination: "log", json: { to: await find(), then: "stop", anything, row } });
        is(<Json>(json: Json) => outbox.send({ destination: "log", json }));
        // @ts-expect-error -- await is missing
        outbox.send({ destination: "log", json: { to: find() } });
        // @ts-expect-error -- also further inside
        outbox.send({ destination: "log", json: { lines: [{ to: find(), count: 1 }] } });
        outbox.send({ destination: "log", json: 1, notBefore: new Date() });
        outbox.send(stored);
        outbox.send({
          destination: "log",
          json: 1,
          ...(anything ? { notBefore: new Date() } : { delayMs: 5 }),
        });
        // @ts-expect-error -- an effect has one delay
        outbox.send({ destination: "log", json: 1, delayMs: 1, notBefore: new Date() });
        // @ts-expect-error -- an effect has no such field
        outbox.send({ destination: "log", json: 1, delay: 1 });
      },
    },
  },
});

const receipt = { id: "1", destination: "email", json: { to: "ann" } } as const;
await billing.outbox.send(client, receipt);
await billing.outbox.send(anything, receipt);
// @ts-expect-error -- a pool is not a transaction
await billing.outbox.send(pool, receipt);
// @ts-expect-error -- also for a message
await usage.acceptInTransaction(pool, { ...message, payload: "{}" });

// @ts-expect-error -- only a destination answers so
defineConsumer({ ...base, routes: { one: { handler: () => sent() } } });
defineConsumer({
  ...base,
  // @ts-expect-error -- also on one of its paths
  routes: { one: { handler: async ({ id }) => (id ? refused(await find()) : undefined) } },
});
