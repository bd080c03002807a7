import assert from "node:assert/strict";
import { test } from "node:test";
import { sql as ofDrizzle } from "drizzle-orm";
import pg from "pg";
import { z } from "zod";
import {
  createAdmin,
  defineConsumer,
  formats,
  quarantine,
  receiveMessage,
  retryIn,
  sql,
  type Consumer,
} from "../../src/index.ts";
import { inboxDestination, sent } from "../../src/relay.ts";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly, secret, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

const bank = {
  webhook: { verify: { scheme: "standard-webhooks", secret } },
  format: formats.standardWebhooks({ producer: "bank" }),
} as const;
const transfer = (id: string, json: unknown = {}): Request =>
  signedRequests({ scheme: "standard-webhooks", secret, id, json, url: "/webhooks/bank" })();

test("one call starts the sources, the webhooks, the workers and the relay, and closes what it has opened", async (t) => {
  const { options, url, booked, closing } = await shop(t);
  const broker = memoryBroker();
  const mails: string[] = [];
  const closed: string[] = [];
  const pool = new pg.Pool({ connectionString: url });
  const consumer = closing(
    defineConsumer({
      ...options,
      pool: () => pool,
      routes: {
        orders: {
          source(_, { onClose }) {
            onClose(() => closed.push(`source, pool ended: ${pool.ended}`));
            return broker.source;
          },
          handler: books("orders"),
        },
        bank: {
          ...bank,
          validate: z.object({ to: z.string() }),
          handler(one, context) {
            context.outbox.send({ destination: "mail", json: one.data });
            return books("bank")(one, context);
          },
        },
        jobs: { handler: books("jobs") },
      },
      destinations: {
        mail: {
          validate: z.object({ to: z.string() }),
          deliver: (effect) => sent(mails.push(effect.json().to)),
        },
      },
    }),
  );
  const service = await consumer.start({ port: 0, host: "127.0.0.1", signals: false });
  await assert.rejects(consumer.start(quietly), /started already/);
  broker.send([message("o1"), message("o1")]);
  await consumer.route("jobs").accept(message("j1"));
  for (let copy = 0; copy < 2; copy++) {
    const request = transfer("t1", { to: "ann" });
    const init = { method: "POST", headers: request.headers, body: await request.text() };
    assert.ok((await fetch(`http://127.0.0.1:${service.port}/webhooks/bank`, init)).ok);
  }
  assert.deepEqual((await booked(3)).sort(), ["bank: t1", "jobs: j1", "orders: o1"]);
  await until(() => mails.length > 0);
  await service.stop();
  assert.deepEqual([mails, closed, pool.ended], [["ann"], ["source, pool ended: false"], true]);
});

const hosts = {
  "a lasting service": async (consumer: Consumer) => void (await consumer.start(quietly)),
  runDue: async (consumer: Consumer) =>
    assert.equal((await consumer.runDue({ timeLimitMs: 120_000 })).nextDueInMs, undefined),
};

for (const [host, serve] of Object.entries(hosts))
  for (const tenants of [[], ["a"]])
    test(`with ${host} and ${tenants.length + 1} schemas, a retried message reaches the handler of its route`, async (t) => {
      const { options, pool, booked, closing } = await shop(t, tenants);
      const schema = tenants.length === 0 ? "inbox" : "tenant_a";
      const define = (handlerOf: typeof books) =>
        closing(
          defineConsumer({
            ...options,
            schema: tenants.length === 0 ? undefined : ({ tenant }) => `tenant_${tenant}`,
            routes: {
              payments: { tenant: "a", handler: handlerOf("payments") },
              refunds: {
                tenant: "a",
                source: (route) => ({ ...memoryBroker().source, ...route }),
                handler: handlerOf("refunds"),
              },
              bank: { ...bank, tenant: "a", handler: handlerOf("bank") },
            },
          }),
        );
      const broken = define(() => () => quarantine("not yet"));
      await broken.route("payments").process(message("p1"));
      await broken.route("refunds").process(message("r1"));
      assert.equal((await broken.route("bank").fetch(transfer("t1"))).status, 202);
      const { rows } = await pool.query(`select distinct tenant from ${schema}.waiting`);
      assert.deepEqual(rows, [{ tenant: "a" }]);
      const admin = createAdmin({ store: await broken.store(schema) });
      await admin.decideMany("retry", {}, { by: "ann", why: "mended", expected: 3 });
      await serve(define(books));
      assert.deepEqual((await booked(3)).sort(), ["bank: t1", "payments: p1", "refunds: r1"]);
    });

for (const [host, serve] of Object.entries(hosts))
  test(`with ${host}, the messages of one key keep their order across routes`, async (t) => {
    const { options, booked, closing } = await shop(t);
    const consumer = closing(
      defineConsumer({
        ...options,
        routes: { even: { handler: books("even") }, odd: { handler: books("odd") } },
      }),
    );
    const routeOf = (i: number) => (i % 2 === 0 ? "even" : "odd");
    const numbers = Array.from({ length: 12 }, (_, i) => i);
    for (const i of numbers) await consumer.route(routeOf(i)).accept(message(`m${i}`, "alice"));
    await serve(consumer);
    assert.deepEqual(
      await booked(12),
      numbers.map((i) => `${routeOf(i)}: m${i}`),
    );
  });

test("each message has its own transaction, unless its route says otherwise", async (t) => {
  const { options, bookings, closing } = await shop(t);
  const noting = (name: string) => () => sql`insert into booking (entry) values (${name} || txid_current())`;
  const consumer = closing(
    defineConsumer({
      ...options,
      lanes: 1,
      routes: {
        own: { handler: noting("own") },
        shared: { transactions: "shared", handler: noting("shared") },
      },
    }),
  );
  for (const name of ["own", "shared"] as const)
    await consumer.route(name).processBatch(Array.from({ length: 200 }, (_, i) => message(`${name}${i}`)));
  const transactions = [...new Set(await bookings())];
  assert.equal(transactions.filter((one) => one.startsWith("own")).length, 200);
  assert.ok(transactions.length < 400);
});

test("an effect can be a message for a route of another consumer", async (t) => {
  const { options, store, booked, closing } = await shop(t);
  const routes = { orders: { handler: books("orders") }, refunds: { handler: () => retryIn(60_000) } };
  const ledger = closing(defineConsumer({ ...options, name: "ledger", routes }));
  const sender = closing(
    defineConsumer({
      ...options,
      routes: {
        sales: { handler: (_, { outbox }) => outbox.send({ destination: "ledger", id: "e1", json: 1 }) },
      },
      destinations: {
        ledger: { via: () => inboxDestination({ store, consumer: "ledger", route: "orders" }) },
      },
    }),
  );
  await sender.route("sales").process(message("s1"));
  assert.equal((await sender.runDue({ timeLimitMs: 120_000 })).effects.sent, 1);
  await ledger.start(quietly);
  assert.deepEqual(await booked(1), ["orders: e1"]);
});

test("a webhook whose secret is missing gets 503, and the log says why", async (t) => {
  const { options, logged, closing } = await shop(t);
  const webhook = { verify: { scheme: "standard-webhooks", secret: "" } } as const;
  const consumer = closing(
    defineConsumer({ ...options, routes: { bank: { ...bank, webhook, handler: books("bank") } } }),
  );
  assert.equal((await consumer.route("bank").fetch(transfer("t1"))).status, 503);
  assert.match(logged.join(), /error: .*routes.bank: verify.secret/);
});

test("an effect that no destination takes sends its message to quarantine, and books nothing", async (t) => {
  const { options, bookings, closing } = await shop(t);
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        sales: {
          handler(one, context) {
            context.outbox.send(one.json() as never);
            return books("sales")(one, context);
          },
        },
      },
      destinations: { mail: { validate: z.object({ to: z.email() }), deliver: () => sent() } },
    }),
  );
  const send = (id: string, json: object) => consumer.route("sales").process({ producer: "shop", id, json });
  const unknown = await send("s1", { destination: "email", json: {} });
  const unfit = await send("s2", { destination: "mail", json: { to: "not an address" } });
  assert.deepEqual([unknown.outcome, unfit.outcome, await bookings()], ["rejected", "rejected", []]);
  assert.match(String(unknown.error), /no destination "email". It declares: mail/);
  assert.match(String(unfit.error), /does not fit the schema of "mail": to: /);
});

test("a returned statement of Drizzle is refused, and so is a message of another tenant than its route's", async (t) => {
  const { options, closing } = await shop(t);
  const routes = { one: { tenant: "acme", handler: () => ofDrizzle`select 1` } };
  const route = closing(defineConsumer({ ...options, routes })).route("one");
  const { outcome, error } = await route.process(message("m1")).catch(resultOf);
  assert.notEqual(outcome, "applied");
  assert.match(String(error), /a statement of Drizzle that has not run/);
  const other = { ...message("m2"), tenant: "other" };
  for (const given of [other, receiveMessage(other)])
    await assert.rejects(route.process(given), /the tenant "acme"/);
});
