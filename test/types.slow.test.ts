// Each text is a user's file. `@ts-expect-error` is an error itself if the next line compiles.
import assert from "node:assert/strict";
import test from "node:test";
import { contractCode, installPrisma8 } from "./orm/prisma-8-client.ts";
import { generatePrismaClient } from "./orm/prisma-client.ts";
import { compileErrors, errorsOfEach } from "./support/compile-examples.ts";

const handlerFile = (orm: string, use: string): string => `
import { byType, createInbox, type DbOf, type HandlerContext, type MessageHandler, type OrmHandler, type Source, type Store } from "transactional-inbox";
import { httpReceiver } from "transactional-inbox/http";
import { z } from "zod";
declare const orm: ${orm}, store: Store, source: Source;

const plain: OrmHandler<typeof orm> = async (_, { db }) => {
  await ${use};
  // @ts-expect-error
  db.nothing();
};
const withData: OrmHandler<typeof orm, { cents: number }> = async ({ data }, { db }) => void [data.cents.toFixed(), ${use}];
const withContext = async (_: unknown, { db }: HandlerContext<DbOf<typeof orm>>) => void ${use};
const routed: OrmHandler<typeof orm> = byType(
  {
    paid: { schema: z.object({ cents: z.number() }), handle: withData },
    refunded: { schema: z.object({ why: z.string() }), handle: ({ data }, { db }) => void [data.why.trim(), ${use}] },
    closed: plain,
  },
  { others: "ignore" },
);
const mismatched: OrmHandler<typeof orm> = byType(
  // @ts-expect-error
  { paid: { schema: z.object({ cents: z.string() }), handle: withData } },
  { others: "ignore" },
);

const inbox = createInbox({ store, consumer: "shop", orm });
for (const handler of [plain, withContext, routed]) {
  inbox.run(source, handler);
  void inbox.process({ producer: "shop", id: "1", json: { cents: 5 } }, handler);
  httpReceiver({ inbox, identity: "cloudevents", handler });
}
declare const untyped: MessageHandler, counting: OrmHandler<typeof orm, unknown, number>;
httpReceiver({ inbox, identity: "cloudevents", handler: untyped });
httpReceiver({ inbox, identity: "cloudevents", handler: counting });
httpReceiver({ inbox, identity: "cloudevents", handler: (_, { request }) => new Response(request.url) });
// @ts-expect-error
createInbox({ store, consumer: "shop" }).run(source, plain);`;

test("a handler in its own file has the db of each ORM, and fits run, process, byType and a receiver", async () => {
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

const sender = `
import { createOutbox, type HandlerContext, type Store } from "transactional-inbox";
import { createRelay, httpDestination, sent, type Effect } from "transactional-inbox/relay";
declare const store: Store, { outbox }: HandlerContext;
const own = createOutbox({ store, producer: "shop" });
const http = httpDestination({ url: "http://localhost/" });`;

test("declared destinations type what is sent and what the relay gets", () => {
  const file = `${sender}
interface Mail { readonly to: string; readonly at?: Date; readonly lines?: readonly { at: Date }[] }
declare module "transactional-inbox" {
  interface Destinations { email: Mail; erp: { order: number }; files: unknown }
}
outbox.send({ destination: "email", json: { to: "a", at: new Date() }, key: "a" });
outbox.send({ destination: "files", payload: "text" });
void own.sendAll({}, [{ id: "1", destination: "erp", json: { order: 1 } }]);
// @ts-expect-error
outbox.send({ destination: "emial", json: { to: "a" } });
// @ts-expect-error
outbox.send({ destination: "email", json: { order: 1 } });
// @ts-expect-error
outbox.send({ destination: "email", payload: "text" });
// @ts-expect-error
void own.send({}, { id: "1", destination: "emial", json: { to: "a" } });
// @ts-expect-error
void own.send({}, { destination: "email", json: { to: "a" } });

const sendMail = (effect: Effect<Mail>): string | undefined => effect.json().at ?? effect.json().lines?.[0]?.at;
const anyEffect = (effect: Effect) => effect.id;
createRelay({ store, destinations: { email: (effect) => effect.json().to.trim(), erp: http } });
createRelay({ store, destinations: { email: sendMail, erp: anyEffect } });
createRelay({ store, destinations: { erp: { deliver: async (effect) => sent(effect.json().order.toFixed()) } } });
// @ts-expect-error
createRelay({ store, destinations: { emial: http } });
// @ts-expect-error
createRelay({ store, destinations: { erp: sendMail } });
// @ts-expect-error
createRelay({ store, destinations: { email: (effect) => effect.json().at?.getTime() } });`;
  assert.deepEqual(compileErrors([file]), []);
});

test("without declared destinations, any name compiles and the payload is unknown", () => {
  const file = `${sender}
declare const name: string;
outbox.send({ destination: name, json: { to: "a" } });
createRelay({ store, destinations: { [name]: http, email: (effect) => effect.json() as { to: string } } });
// @ts-expect-error
createRelay({ store, destinations: { email: (effect) => effect.json().to } });`;
  assert.deepEqual(compileErrors([file]), []);
});

test("a mock or wrapper with only the methods of 0.3.0 compiles, and so does a call of the newer ones", () => {
  const file = `
import { createOutbox, type Admin, type HandlerContext, type HandlerOutbox, type MessageHandler, type Message, type Outbox, type Store } from "transactional-inbox";
declare const store: Store, message: Message, context: HandlerContext, admin: Admin, oldAdmin: Omit<Admin, "cancel" | "keptBy">;
const target = { destination: "email", id: "reminder" };
const handler: MessageHandler = async (_, { outbox }) => {
  if ((await outbox.cancel(target)) === "cancelled") await outbox.replace({ ...target, json: {} });
  // @ts-expect-error
  await outbox.cancel({ id: 1 });
  // @ts-expect-error
  if ((await outbox.cancel(target)) === "canceled") return;
};
class Recording implements HandlerOutbox {
  send(): string { return "id"; }
}
void handler(message, { ...context, outbox: { send: () => "id" } });
void handler(message, { ...context, outbox: new Recording() });
void handler(message, { ...context, outbox: { send: () => "id", cancel: async ({ id }) => (id ? "cancelled" : "unknown") } });
let own: Outbox = createOutbox({ store, producer: "shop" });
own = { send: own.send, sendAll: own.sendAll };
void own.cancel({}, target);
const wrapped: Admin = oldAdmin;
void admin.cancel({ ...target, producer: "shop" }, { by: "me", why: "paid" });`;
  assert.deepEqual(compileErrors([file]), []);
});

const lowerLevel = `
import { createInbox, postgres, type Inbox, type JsonMessageInput, type Route, type SchemaStores, type Store } from "transactional-inbox";
declare const inbox: Inbox, route: Route, store: Store;`;

test("the error for a URL in place of a pool, or for a message without a producer, says what is wrong", () => {
  const url = /takes a pool, not a URL/;
  const producer = /Property 'producer' is missing/;
  const cases = [
    ['postgres("postgres://localhost/shop")', url],
    ['postgres(process.env["DATABASE_URL"], { schema: "shop" })', url],
    ['postgres(process.env["DATABASE_URL"]!, { schema: ({ tenant }) => tenant })', url],
    ['route.process({ id: "1", json: {} })', producer],
    ['route.accept({ id: "1", payload: "text" })', producer],
    ['inbox.process({ id: "1", json: {} }, () => {})', producer],
    ['inbox.processBatch([{ id: "1", key: "a", type: "paid", json: {} }], () => {})', producer],
    ['inbox.accept({ id: "1", json: {} })', producer],
  ] as const;
  const errors = errorsOfEach(cases.map(([call]) => `${lowerLevel} void ${call};`));
  cases.forEach(([call, expected], i) => assert.match(errors[i]!.join(), expected, call));
});

test("a program compiles that reads, copies or mocks an internal member, or gives postgres a pool of any type", () => {
  const file = `${lowerLevel}
void [inbox.answers.keep, inbox.log.repeated, store.sealer, store.driver.pool, store.connect, store.holds];
const spied: Inbox = { ...inbox, accept: inbox.accept }, copied: Store = { ...store };
class Wrapper implements Pick<Inbox, "answers" | "log"> { answers = inbox.answers; log = inbox.log; }
declare const message: JsonMessageInput, unknown: unknown, any: any, either: string | import("pg").Pool;
void route.process(message);
const generic = <Pool,>(pool: Pool): Store => postgres(pool);
const first: Parameters<typeof postgres>[0] = unknown, make: (pool: unknown) => Store = postgres;
const stores: Store[] = [postgres(unknown), postgres(any, any), postgres(either), postgres({} as never), postgres({ connect() {} })];
const many: SchemaStores = postgres(any, { schema: ({ tenant }) => tenant });`;
  assert.deepEqual(compileErrors([file]), []);
});
