import assert from "node:assert/strict";
import { after, beforeEach, test } from "node:test";
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import postgresJs from "postgres";
import { DataSource } from "typeorm";
import { z } from "zod";
import { createAdmin, defineConsumer, sent, formats, migrate, sql } from "../../src/index.ts";
import { certification, createTestKit } from "../../src/testing.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";

const server = await testUrl();
const prepare = (db: pg.Pool) => db.query("create table account (cents int); insert into account values (0)");
const kit = await createTestKit({
  url: server,
  prepare: (db) => prepare(db).then(() => migrate(db, { schema: "tenant_a" })),
});
beforeEach(kit.reset);
after(kit.close);

const pool = (url: string) => new pg.Pool({ connectionString: url, max: 2 });
const Payment = z.object({ cents: z.int() });
const mails: unknown[] = [];
let failures = 0;

const declared = defineConsumer({
  name: "billing",
  pool,
  schema: "billing_inbox",
  logger: keepLog().logger,
  retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
  routes: {
    payments: {
      tenant: "a",
      validate: Payment,
      handler({ data, tenant }, { outbox }) {
        if (failures-- > 0) throw new Error("not yet");
        outbox.send({ destination: "email", json: { tenant } });
        return sql`update account set cents = cents + ${data.cents}`;
      },
    },
    double: { tenant: "a", handler: () => sql`update account set cents = cents * 2` },
    stripe: {
      webhook: { verify: { scheme: "stripe", secret: ["whsec_new", "whsec_old"] } },
      format: "stripe",
      handler() {
        if (failures-- > 0) throw new Error("not yet");
        return sql`update account set cents = cents + 100`;
      },
    },
    proxied: {
      webhook: { keepFailed: true, verify: false },
      format: formats.json({ idPath: "/id", producer: "proxy" }),
      handler: () => sql`update account set cents = cents + 1000`,
    },
    unset: {
      webhook: { verify: { scheme: "stripe", secret: "" } },
      format: "stripe",
      handler: () => [],
      ignore: () => false,
    },
    careless: {
      validate: Payment,
      async handler({ data }, { tx }) {
        const { rows } = await tx.query<{ cents: number }>("select cents from account");
        await tx.query("update account set cents = $1", [rows[0]!.cents + data.cents]);
      },
    },
  },
  destinations: { email: { deliver: (effect) => sent(mails.push(effect.json())) } },
});
const billing = await kit.use(declared);
const admin = createAdmin({ store: await billing.store() });
const cents = async () =>
  (await kit.pool.query<{ cents: number }>("select cents from account")).rows[0]!.cents;
const payment = { id: "p1", json: { cents: 5 } };

test("a route applies a copy once, in the consumer's schema, and again after a reset", async () => {
  for (let round = 0; round < 2; round++) {
    assert.equal((await kit.deliver(billing.route("payments"), payment)).outcome, "applied");
    assert.equal((await kit.deliver(billing.route("payments"), payment)).outcome, "duplicate");
    await kit.deliver(billing.route("payments"), { id: "p2", json: { cents: "many" } });
    assert.equal(await cents(), 5);
    assert.equal(await admin.countQuarantine(), 1);
    assert.deepEqual(
      (await kit.effects()).map(({ json }) => json),
      [{ tenant: "a" }],
    );
    await kit.reset();
  }
});

test("drain applies failed and stored messages in the order of their key across routes, and sends effects if asked", async () => {
  failures = 2;
  await kit.deliver(billing.route("payments"), { ...payment, key: "k" });
  assert.equal((await kit.deliver(billing.route("double"), { id: "d", key: "k", json: {} })).outcome, "busy");
  for (const [at, name] of (["payments", "double", "payments", "double"] as const).entries())
    await billing.route(name).accept({ producer: "shop", id: `s${at}`, key: "l", json: { cents: 1 } });
  await kit.drain();
  assert.equal(await cents(), 46);
  assert.deepEqual(mails, []);
  await kit.drain({ relay: billing });
  assert.equal(mails.splice(0).length, 3);
  assert.deepEqual(await kit.effects(), []);
});

test("drain does not end while a key goes back and forth between two routes", async () => {
  for (let at = 0; at < 12; at++)
    await billing
      .route(at % 2 === 0 ? "payments" : "double")
      .accept({ producer: "shop", id: `s${at}`, key: "l", json: { cents: 1 } });
  await kit.drain();
  assert.equal(await cents(), 126);
});

test("a webhook is signed as its route says", async () => {
  const json = { id: "evt_1", object: "event", type: "paid", data: { object: { id: "in_1" } } };
  assert.equal((await kit.webhook(billing.route("stripe"), { json, secret: "whsec_wrong" })).status, 401);
  failures = 1;
  await kit.webhook(billing.route("stripe"), { json });
  await kit.drain();
  assert.ok((await kit.webhook(billing.route("proxied"), { json })).ok);
  assert.equal(await cents(), 1100);
  await assert.rejects(kit.webhook(billing.route("unset"), { json }), /routes\.unset: verify\.secret/);
  await assert.rejects(kit.webhook(billing.route("payments"), { json }), /has no webhook/);
});

test("the kit refuses a consumer that has not come from use", async () => {
  const signed = { scheme: "stripe", secret: "whsec_new", json: {} } as const;
  await assert.rejects(kit.deliver(declared.route("payments"), payment), /kit\.use/);
  await assert.rejects(kit.webhook(declared.route("stripe"), signed), /kit\.use/);
  await assert.rejects(kit.webhook(declared.route("stripe").fetch, signed), /kit\.use/);
  await assert.rejects(kit.drain({ relay: declared }), /kit\.use/);
});

test("drain refuses an option that it does not know", async () => {
  await assert.rejects(kit.drain({ rely: billing } as never), /no option rely\. Did you mean relay\?/);
});

test("the kit refuses a pool or an ORM that leads to another database, and takes those that follow the URL", async (t) => {
  const [fixed, fixedJs] = [pool(server), postgresJs(server)];
  t.after(() => Promise.all([fixed.end(), fixedJs.end()]));
  const use = (name: string, more: Partial<Parameters<typeof defineConsumer>[0]>) =>
    kit.use(
      defineConsumer({
        name,
        pool,
        routes: { r: { handler: () => sql`update account set cents = cents + 1` } },
        ...(more as object),
      }),
    );
  const typeorm = async (url: string | undefined, onClose: (close: () => unknown) => void) => {
    const source = await new DataSource({ type: "postgres", url: url! }).initialize();
    onClose(() => source.destroy());
    return source;
  };
  await assert.rejects(use("a", { pool: () => pool(server) }), /Its function pool must use the URL/);
  await assert.rejects(use("a", { pool: () => postgresJs(server) }), /Its function pool must use the URL/);
  await assert.rejects(use("a", { pool: fixedJs }), /fixed client of postgres\.js/);
  await assert.rejects(use("a", { pool: fixed, orm: () => drizzle(fixed) }), /Its function orm/);
  type Setup = { url: string; onClose: (close: () => unknown) => void };
  await assert.rejects(
    use("a", { orm: ((_: unknown, { onClose }: Setup) => typeorm(server, onClose)) as never }),
    /Its function orm/,
  );
  for (const consumer of [
    await use("fixed", { pool: fixed, orm: (own: pg.Pool) => drizzle(own) }),
    await use("js", { pool: (url: string) => postgresJs(url) }),
    await use("typeorm", { orm: ((_: unknown, { url, onClose }: Setup) => typeorm(url, onClose)) as never }),
  ])
    await kit.deliver(consumer.route("r"), payment);
  assert.equal(await cents(), 3);
});

test("drain and effects see the schema of each tenant", async () => {
  const tenants = await kit.use(declared.with({ schema: ({ tenant }) => `tenant_${tenant}` }));
  await tenants.route("payments").accept({ producer: "shop", ...payment });
  await kit.drain();
  assert.equal(await cents(), 5);
  assert.equal((await kit.effects()).length, 1);
  await kit.drain({ relay: tenants });
  assert.equal(mails.splice(0).length, 1);
});

const common = { prepare, url: server, messages: [5, 7].map((cents) => ({ payload: { cents } })) };

test("the certification passes a safe route", async () => {
  failures = 0;
  const cases = certification({ ...common, consumer: declared, route: "payments" });
  assert.equal(cases.length, 9);
  for (const { run } of cases) await run();
});

test("the certification finds a lost update although the route's pool has one connection", async () => {
  const consumer = declared.with({
    pool: ((url: string) => new pg.Pool({ connectionString: url, max: 1 })) as never,
  });
  const failed: string[] = [];
  for (const { name, run } of certification({ ...common, consumer, route: "careless" }))
    await run().catch(() => failed.push(name));
  assert.ok(failed.includes("different messages at once do not overwrite each other"), failed.join());
  assert.ok(!failed.includes("a message that is delivered again changes nothing"));
});
