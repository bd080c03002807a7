// What a route with a sender infers, and what it refuses. The compiler checks this file; nothing runs it.
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { byType, defineConsumer, type Message } from "transactional-inbox";
import { github, meta, stripe } from "transactional-inbox/senders";
import { z } from "zod";

type Event =
  | { readonly type: "invoice.voided" }
  | { readonly type: "invoice.paid"; readonly data: { readonly object: { readonly amount_paid: number } } }
  | {
      readonly type: "charge.refunded";
      readonly data: { readonly object: { readonly amount_refunded: number } };
    };

declare function is<Expected>(value: Expected): void;
declare const secret: string | undefined;
declare function untyped(message: Message): void;

defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (pool: pg.Pool) => drizzle(pool),
  routes: {
    plain: {
      webhook: stripe<Event>({ secret, path: "/" }),
      handler({ data }) {
        if (data.type === "invoice.paid") is<number>(data.data.object.amount_paid);
      },
    },
    split: {
      webhook: stripe<Event>({ secret }),
      handler: byType(
        {
          async "invoice.paid"({ data }, { db }) {
            is<number>(data.data.object.amount_paid);
            // @ts-expect-error -- only a charge has this field
            is(data.data.object.amount_refunded);
            await db.execute("select 1");
          },
          "charge.refunded": untyped,
          "invoice.voided": {
            validate: z.object({ cents: z.int() }),
            handler: ({ data }) => is<number>(data.cents),
          },
        },
        { others: "ignore" },
      ),
    },
    validated: {
      webhook: stripe<Event>({ secret }),
      validate: z.object({ id: z.string() }),
      handler: ({ data }) => is<string>(data.id),
    },
    keyed: {
      webhook: stripe<Event>({
        secret,
        livemode: true,
        keyFrom: (event) => (event.type === "invoice.paid" ? event.data.object.amount_paid : undefined),
      }),
      handler: ({ data }) => is<Event>(data),
    },
    annotated: {
      webhook: stripe({ secret, keyFrom: (event: Event) => event.type }),
      handler: ({ data }) => is<Event>(data),
    },
    // @ts-expect-error -- an object is not a key
    wrongKey: { webhook: stripe<Event>({ secret, keyFrom: (event) => event }), handler: untyped },
    // @ts-expect-error -- GitHub has no test mode
    noMode: { webhook: github({ secret, livemode: true }), handler: untyped },
    unknown: {
      webhook: github({ secret }),
      // @ts-expect-error -- nothing says what the events are
      handler: ({ data }) => is<object>(data),
    },
    // @ts-expect-error -- Meta needs verifyToken
    whatsapp: { webhook: meta({ secret }), handler: untyped },
  },
});

defineConsumer({
  name: "without-orm",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    stripe: {
      webhook: stripe<Event>({ secret }),
      handler: byType(
        { "invoice.paid": ({ data }) => is<number>(data.data.object.amount_paid) },
        { others: "ignore" },
      ),
    },
  },
});
