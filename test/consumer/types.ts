// What a declared consumer infers without annotations, and what it refuses. The compiler checks this file; nothing runs it.
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import pg from "pg";
import postgresJs from "postgres";
import {
  byType,
  defineConsumer,
  formats,
  sql,
  type MessageHandler,
  type RouteHandler,
} from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { httpDestination, sent } from "transactional-inbox/relay";
import { z } from "zod";

const Payment = z.object({ account: z.string(), cents: z.int() });
const Mail = z.object({ to: z.string() });
const pool = (url: string) => new pg.Pool({ connectionString: url });

declare const resend: () => Promise<{ data: { id: string } | null; error: Error | null }>;
declare const client: Parameters<typeof rabbitmq>[0]["client"];
declare const needsOrm: RouteHandler<undefined, NodePgDatabase>;
declare const plain: MessageHandler;
declare function is<Expected>(value: Expected): void;

const inItsOwnFile: RouteHandler<typeof Payment, NodePgDatabase, { email: typeof Mail }> = (
  { data },
  { outbox },
) => {
  outbox.send({ destination: "email", json: { to: data.account } });
};

const billing = defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (own) => drizzle(own),
  routes: {
    payments: {
      source: (route) => rabbitmq({ ...route, client, queue: "payments" }),
      format: formats.rabbitmq({ producer: "shop" }),
      validate: Payment,
      async handler({ data }, { db, outbox }) {
        is<number>(data.cents);
        // @ts-expect-error -- the payload has no such field
        is(data.amount);
        await db.execute("select 1");
        // @ts-expect-error -- Drizzle has no such method
        is(db.nothing);
        outbox.send({ destination: "email", json: { to: "a" }, delayMs: 1 });
        outbox.send({ destination: "log", payload: "text" });
        // @ts-expect-error -- there is no such destination
        outbox.send({ destination: "mail", json: { to: "a" } });
        // @ts-expect-error -- the body does not fit
        outbox.send({ destination: "email", json: { to: 1 } });
        await outbox.cancel({ destination: "crm", id: "a" });
        // @ts-expect-error -- there is no such destination
        await outbox.cancel({ destination: "mail", id: "a" });
      },
    },
    stripe: {
      webhook: { verify: { scheme: "stripe", secret: "s" } },
      format: "stripe",
      handler: byType(
        {
          refunded: {
            validate: Payment,
            async handler({ data }, { db }) {
              await db.execute(data.account);
              // @ts-expect-error -- the schema has no such field
              is<unknown>(data.reason);
            },
          },
          paid: {
            validate: Payment,
            async handler({ data }, { db, outbox }) {
              await db.execute(data.account);
              // @ts-expect-error -- there is no such destination
              outbox.send({ destination: "mail", json: { to: "a" } });
            },
          },
        },
        { others: "ignore" },
      ),
    },
    many: {
      validate: Payment,
      handler: {
        async handleBatch(messages, { db }) {
          is<number[]>(messages.map(({ data }) => data.cents));
          await db.execute("select 1");
        },
      },
    },
    apart: { validate: Payment, handler: inItsOwnFile },
    withOrm: { handler: needsOrm },
    plain: { handler: plain },
  },
  destinations: {
    email: { validate: Mail, rateLimit: { max: 1 }, deliver: (effect) => sent(effect.json().to.length) },
    crm: { validate: Payment, via: () => httpDestination({ url: "http://localhost" }) },
    log: (effect) => sent(effect.id),
  },
});
billing.route("stripe");
// @ts-expect-error -- there is no such route
billing.route("strip");

const onlyFunctions = defineConsumer({
  name: "small",
  pool: postgresJs(),
  routes: {
    one: {
      handler(message, { outbox }) {
        outbox.send({ destination: "log", json: message.id });
        // @ts-expect-error -- there is no such destination
        outbox.send({ destination: "mail", json: 1 });
        return sql`select 1`;
      },
    },
  },
  destinations: { log: (effect) => sent(effect.id) },
});
onlyFunctions.route("one");

defineConsumer({
  name: "mistakes",
  pool,
  routes: {
    // @ts-expect-error -- the handler expects a payload that nothing has validated
    unchecked: { handler: inItsOwnFile },
  },
});

defineConsumer({
  name: "mistakes",
  pool,
  routes: { one: { handler: plain } },
  destinations: {
    // @ts-expect-error -- a client's own result may report a failure
    bare: () => resend(),
    // @ts-expect-error -- the function ignores that result
    ignoring: async () => void (await resend()),
    // @ts-expect-error -- also beside a rate limit
    limited: { rateLimit: { max: 1 }, deliver: () => resend() },
  },
});

defineConsumer({
  name: "mistakes",
  pool,
  routes: {
    // @ts-expect-error -- there is no such option
    one: { payloadSchema: Payment, handler: plain },
  },
});

defineConsumer({
  name: "mistakes",
  pool,
  routes: {
    // @ts-expect-error -- the handler needs an ORM
    one: { handler: needsOrm },
  },
});

defineConsumer({
  name: "mistakes",
  pool,
  // @ts-expect-error -- there is no such option
  retension: "90d",
  routes: { one: { handler: plain } },
});

defineConsumer({
  name: "annotated",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (own: pg.Pool) => drizzle(own),
  around: ({ db }, next) => db.execute("select 1").then(next),
  routes: { one: { handler: needsOrm } },
});

defineConsumer({
  name: "byType-first",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (own) => drizzle(own),
  routes: {
    one: {
      handler: byType(
        {
          // @ts-expect-error -- TypeScript does not know the ORM yet, and the type's name says what to do
          paid: (_, { db }) => is<NodePgDatabase>(db),
        },
        { others: "ignore" },
      ),
    },
  },
});

defineConsumer({
  name: "byType-first",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (own: pg.Pool) => drizzle(own),
  routes: { one: { handler: byType({ paid: (_, { db }) => db.execute("select 1") }, { others: "ignore" }) } },
});

defineConsumer({
  name: "byType-first",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: { one: { handler: byType({ paid: (_, { tx }) => tx.query("select 1") }, { others: "ignore" }) } },
});
