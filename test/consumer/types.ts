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
  type OwnDestination,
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

const Reminder = z.object({ invoice: z.string(), due: z.iso.date().transform((day) => new Date(day)) });
const reminder = { invoice: "in_1", due: "2030-01-01" };
declare const annotated: OwnDestination<typeof Mail>;
declare const remindApart: RouteHandler<typeof Reminder, undefined, { later: typeof Reminder }>;

const dunning = defineConsumer({
  name: "routes-first",
  pool,
  routes: {
    remind: {
      validate: Reminder,
      async handler({ data }, { outbox }) {
        is<Date>(data.due);
        outbox.send({ destination: "later", json: reminder, delayMs: 1 });
        // @ts-expect-error -- the body is what the route's schema takes, and not what it returns
        outbox.send({ destination: "later", json: data });
        // @ts-expect-error -- the route needs JSON
        outbox.send({ destination: "later", payload: "text" });
        // @ts-expect-error -- the body is that of another route
        await outbox.replace({ destination: "pay", id: "a", json: reminder });
        outbox.send({ destination: "anything", payload: "text" });
        // @ts-expect-error -- a route is not a destination
        outbox.send({ destination: "remind", json: reminder });
      },
    },
    apart: { validate: Reminder, handler: remindApart },
    payments: { validate: Payment, handler: plain },
    failed: { handler: plain },
    typed: {
      handler: byType(
        {
          paid(_, { outbox }) {
            outbox.send({ destination: "later", json: reminder });
            // @ts-expect-error -- the body does not fit
            outbox.send({ destination: "later", json: {} });
          },
        },
        { others: "ignore" },
      ),
    },
  },
  destinations: {
    later: { route: "remind", failureRoute: "failed" },
    pay: { route: "payments" },
    anything: { route: "failed" },
    email: { validate: Mail, failureRoute: "failed", deliver: (effect) => sent(effect.json().to) },
    crm: { failureRoute: "failed", via: () => httpDestination({ url: "http://localhost" }) },
    log: (effect) => sent(effect.id),
    annotated,
  },
});
void dunning.outbox.send({}, { id: "a", destination: "later", json: reminder });
// @ts-expect-error -- the body does not fit
void dunning.outbox.send({}, { id: "a", destination: "later", json: { invoice: 1 } });

defineConsumer({
  name: "destinations-first",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (own) => drizzle(own),
  destinations: {
    email: { validate: Mail, failureRoute: "remind", deliver: (effect) => sent(effect.json().to) },
    remind: { route: "remind" },
  },
  routes: {
    remind: {
      validate: Reminder,
      async handler({ data }, { db, outbox }) {
        await db.execute(data.invoice);
        outbox.send({ destination: "remind", json: reminder });
        // @ts-expect-error -- the body does not fit
        outbox.send({ destination: "remind", json: { invoice: data.invoice } });
      },
    },
  },
});

defineConsumer({
  name: "mistakes",
  pool,
  routes: { remind: { handler: (_, { outbox }) => outbox.send({ destination: "right", json: 1 }) } },
  destinations: {
    annotated,
    right: { route: "remind" },
    // @ts-expect-error -- there is no such route
    later: { route: "remnid" },
    // @ts-expect-error -- there is no such route
    again: { route: "remind", failureRoute: "fialed" },
    // @ts-expect-error -- there is no such route
    email: { failureRoute: "fialed", deliver: () => sent() },
    // @ts-expect-error -- there is no such route
    bank: { resultRoute: "setled", deliver: () => sent() },
    former: { resultRoute: false, deliver: () => sent() },
    // @ts-expect-error -- there is no such route
    crm: { failureRoute: "fialed", via: () => httpDestination({ url: "http://localhost" }) },
  },
});

// @ts-expect-error -- the consumer has no routes
defineConsumer({ name: "mistakes", pool, destinations: { later: { route: "remind" } } });

const faked = dunning.with({
  destinations: {
    email: (effect) => sent(effect.json().to.length),
    later: { deliver: (effect) => sent(effect.json().due.length), retry: { maxAttempts: 1 } },
    crm: { via: () => httpDestination({ url: "http://localhost" }) },
    log: (effect) => sent(effect.id),
  },
});
// @ts-expect-error -- the second consumer has the same types
void faked.outbox.send({}, { id: "a", destination: "email", json: { to: 1 } });
// @ts-expect-error -- there is no such destination
dunning.with({ destinations: { emial: () => sent() } });
// @ts-expect-error -- the body has no such field
dunning.with({ destinations: { email: (effect) => sent(effect.json().cents) } });
// @ts-expect-error -- a replacement must say whether it has sent the effect
dunning.with({ destinations: { email: () => undefined } });
