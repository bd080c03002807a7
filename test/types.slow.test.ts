// Each text is a user's file. `@ts-expect-error` is an error itself if the next line compiles.
import assert from "node:assert/strict";
import test from "node:test";
import { contractCode, installPrisma8 } from "./orm/prisma-8-client.ts";
import { generatePrismaClient } from "./orm/prisma-client.ts";
import { compileErrors, errorsOfEach } from "./support/compile-examples.ts";

const handlerFile = (orm: string, use: string): string => `
import { byType, defineConsumer, type DbOf, type HandlerContext, type RouteHandler } from "transactional-inbox";
import { z } from "zod";
declare const orm: ${orm}, pool: import("pg").Pool;
const Paid = z.object({ cents: z.number() });

const plain: RouteHandler<unknown, typeof orm> = async (_, { db }) => {
  await ${use};
  // @ts-expect-error
  db.nothing();
};
const withData: RouteHandler<typeof Paid, typeof orm> = async ({ data }, { db }) => void [data.cents.toFixed(), ${use}];
const withContext = async (_: unknown, { db }: Pick<HandlerContext<DbOf<typeof orm>>, "db">) => void ${use};
const routed: RouteHandler<unknown, typeof orm> = byType(
  {
    paid: { validate: Paid, handler: withData },
    refunded: { validate: z.object({ why: z.string() }), handler: ({ data }, { db }) => void [data.why.trim(), ${use}] },
    closed: plain,
  },
  { others: "ignore" },
);
const mismatched: RouteHandler<unknown, typeof orm> = byType(
  // @ts-expect-error
  { paid: { validate: z.object({ cents: z.string() }), handler: withData } },
  { others: "ignore" },
);

const webhook = { verify: false } as const;
defineConsumer({
  name: "shop",
  pool,
  orm: () => orm,
  routes: {
    plain: { handler: plain },
    withContext: { handler: withContext },
    routed: { webhook, format: "cloudevents", handler: routed },
    withData: { validate: Paid, handler: withData },
    answering: { webhook, format: "cloudevents", handler: (_, { request }) => new Response(request?.url) },
  },
});
// @ts-expect-error
defineConsumer({ name: "shop", pool, routes: { plain: { handler: plain } } });`;

test("a handler in its own file has the db of each ORM, and fits a route, byType and a webhook", async () => {
  const files = [
    handlerFile(`import("../${await generatePrismaClient()}").PrismaClient`, "db.account.findMany()"),
    handlerFile('import("drizzle-orm/node-postgres").NodePgDatabase', 'db.execute("select 1")'),
    handlerFile('import("drizzle-orm/postgres-js").PostgresJsDatabase', 'db.execute("select 1")'),
    handlerFile('import("kysely").Kysely<{ account: { id: string } }>', 'db.deleteFrom("account").execute()'),
    handlerFile('import("knex").Knex', 'db("account").delete()'),
    handlerFile('import("typeorm").DataSource', 'db.increment("account", {}, "balance", 1)'),
    handlerFile('import("@mikro-orm/postgresql").MikroORM', "db.flush()"),
    handlerFile('import("sequelize").Sequelize', 'orm.query("select 1", { transaction: db })'),
    handlerFile('import("pg").Pool', 'db.query("select 1")'),
  ];
  assert.deepEqual(compileErrors(files), []);
});

test("a handler in its own file has the db of Prisma 8", async () => {
  const file = `${contractCode()}
    import postgres from "@prisma/orm-postgres/runtime";
    const prisma = postgres({ contract, url: "" });
    ${handlerFile("typeof prisma", "db.orm.public.Account.all()")}`;
  assert.deepEqual(compileErrors([file], await installPrisma8()), []);
});

test("the schemas of destinations type what is sent and what a destination gets", () => {
  const file = `
import { defineConsumer, sent } from "transactional-inbox";
import { httpDestination, type Effect } from "transactional-inbox/relay";
import { z } from "zod";
declare const pool: import("pg").Pool;
const Mail = z.object({ to: z.string(), at: z.date().optional() });
const Order = z.object({ order: z.number() });
const sendMail = (effect: Effect<z.input<typeof Mail>>) => sent(effect.json().at?.trim());
const anyEffect = (effect: Effect) => sent(effect.id);

const shop = defineConsumer({
  name: "shop",
  pool,
  destinations: {
    email: { validate: Mail, deliver: sendMail },
    erp: { validate: Order, deliver: async (effect) => sent(effect.json().order.toFixed()) },
    audit: { validate: Order, deliver: anyEffect },
    files: { via: () => httpDestination({ url: "http://localhost/" }) },
  },
  routes: {
    orders: {
      async handler(_, { outbox }) {
        outbox.send({ destination: "email", json: { to: "a", at: new Date() }, key: "a" });
        outbox.send({ destination: "files", payload: "text" });
        // @ts-expect-error
        outbox.send({ destination: "emial", json: { to: "a" } });
        // @ts-expect-error
        outbox.send({ destination: "email", json: { order: 1 } });
        // @ts-expect-error
        outbox.send({ destination: "email", payload: "text" });
        const target = { destination: "email", id: "reminder" } as const;
        if ((await outbox.cancel(target)) === "cancelled") await outbox.replace({ ...target, json: { to: "a" } });
        // @ts-expect-error
        await outbox.cancel({ id: 1 });
        // @ts-expect-error
        if ((await outbox.cancel(target)) === "canceled") return;
      },
    },
  },
});
void shop.outbox.sendAll({}, [{ id: "1", destination: "erp", json: { order: 1 } }]);
// @ts-expect-error
void shop.outbox.send({}, { id: "1", destination: "emial", json: { to: "a" } });
// @ts-expect-error
void shop.outbox.send({}, { destination: "email", json: { to: "a" } });
// @ts-expect-error
defineConsumer({ name: "shop", pool, destinations: { erp: { validate: Order, deliver: sendMail } } });
// @ts-expect-error
defineConsumer({ name: "shop", pool, destinations: { email: { validate: Mail, deliver: (effect) => sent(effect.json().at?.getTime()) } } });
// @ts-expect-error
defineConsumer({ name: "shop", pool, destinations: { email: { deliver: (effect) => sent(effect.json().to) } } });`;
  assert.deepEqual(compileErrors([file]), []);
});

const head = `
import { postgres, type JsonMessageInput, type Route, type SchemaStores, type Store } from "transactional-inbox";
declare const route: Route;`;

test("the error for a URL in place of a pool, or for a message without a producer, says what is wrong", () => {
  const url = /takes a pool, not a URL/;
  const producer = /Property 'producer' is missing/;
  const cases = [
    ['postgres("postgres://localhost/shop")', url],
    ['postgres(process.env["DATABASE_URL"], { schema: "shop" })', url],
    ['postgres(process.env["DATABASE_URL"]!, { schema: ({ tenant }) => tenant })', url],
    ['route.process({ id: "1", json: {} })', producer],
    ['route.accept({ id: "1", payload: "text" })', producer],
    ['route.processBatch([{ id: "1", key: "a", type: "paid", json: {} }])', producer],
    ['route.processInTransaction({}, { id: "1", json: {} }, () => {})', producer],
  ] as const;
  const errors = errorsOfEach(cases.map(([call]) => `${head} void ${call};`));
  cases.forEach(([call, expected], i) => assert.match(errors[i]!.join(), expected, call));
});

test("code that expects a call to return a failure does not compile, but code that throws for one does", () => {
  const given = `${head} declare const message: JsonMessageInput;`;
  const stale = [
    'if ((await route.process(message)).settle === "retry") console.log("again");',
    'if ((await route.accept(message)).outcome === "busy") console.log("again");',
    'void (await route.processBatch([message])).filter(({ outcome }) => outcome === "failed");',
    "const { retryAfterMs } = await route.process(message); console.log(retryAfterMs);",
  ];
  for (const errors of errorsOfEach(stale.map((line) => `${given} ${line}`)))
    assert.match(errors.join(), /have no overlap|'retryAfterMs' does not exist/);
  const throwing = `${given}
const { settle, outcome, error } = await route.process(message);
if (settle !== "ack") throw error ?? new Error(outcome);
const stored = await route.accept(message);
if (stored.settle !== "ack") throw stored.error;`;
  assert.deepEqual(compileErrors([throwing]), []);
});

test("a program compiles that gives postgres a pool of any type", () => {
  const file = `${head}
declare const message: JsonMessageInput, unknown: unknown, any: any, either: string | import("pg").Pool;
void route.process(message);
const generic = <Pool,>(pool: Pool): Store => postgres(pool);
const first: Parameters<typeof postgres>[0] = unknown, make: (pool: unknown) => Store = postgres;
const stores: Store[] = [postgres(unknown), postgres(any, any), postgres(either), postgres({} as never), postgres({ connect() {} })];
const many: SchemaStores = postgres(any, { schema: ({ tenant }) => tenant });`;
  assert.deepEqual(compileErrors([file]), []);
});
