import assert from "node:assert/strict";
import { test } from "node:test";
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { defineConsumer, formats, ndjson, type MessageHandler } from "../../src/index.ts";
import { batch } from "../support/route.ts";
import { pubsubPush } from "../../src/brokers/pubsub/push.ts";
import type { ForReceiver, ForSource } from "../../src/consumer/route-definition.ts";
import { rabbitmq } from "../../src/rabbitmq.ts";
import { httpDestination } from "../../src/relay.ts";
import { stripe as stripeSender } from "../../src/senders.ts";
import { testSchema } from "../support/postgres.ts";
import { books, message, quietly, shop } from "./support.ts";

const handler = books("any");
const unused = (): never => assert.fail("It must not be called.");
const base = { name: "shop", pool: unused, routes: { one: { handler } } };
const withRoute = (one: object) => ({ ...base, routes: { one: { handler, ...one } } });
const stripe = { format: "stripe", webhook: { verify: false } };
const byTenant = formats.json({ idPath: "/id", producer: "shop", tenantFrom: { path: "/tenant" } });
const crm = httpDestination({ url: "http://127.0.0.1:1/" });

test("a definition calls none of its functions, and needs no secret", () => {
  const consumer = defineConsumer({
    name: "shop",
    pool: unused,
    orm: unused,
    routes: {
      orders: { source: unused, handler },
      stripe: { webhook: { verify: { scheme: "stripe", secret: undefined! } }, format: "stripe", handler },
    },
    destinations: { crm: { via: unused } },
  });
  assert.equal(consumer.route("orders").name, "orders");
  assert.throws(() => consumer.route("order" as never), /no route "order". The routes are: orders, stripe/);
});

test("a build can import a definition whose numbers and paths come from missing variables", () => {
  const missing = Number(undefined);
  const webhook = { path: `${undefined}/hook`, maxBodyBytes: missing, storeAfterMs: missing };
  const verify = { scheme: "stripe", secret: undefined!, toleranceMs: missing } as const;
  const consumer = defineConsumer({
    ...base,
    retry: { maxAttempts: missing },
    routes: {
      plain: { handler, format: "stripe", webhook: { ...webhook, verify }, lanes: missing },
      preset: {
        handler,
        webhook: stripeSender({ secret: undefined!, toleranceMs: missing, maxBodyBytes: missing }),
      },
    },
  });
  assert.equal(consumer.route("preset").name, "preset");
});

test("a sender's tolerance is checked at the start", async (t) => {
  const { options, closing } = await shop(t);
  const webhook = stripeSender({ secret: "whsec_a", toleranceMs: Number(undefined) });
  const consumer = closing(defineConsumer({ ...options, routes: { one: { handler, webhook } } }));
  await assert.rejects(
    consumer.start({ port: false, signals: false }),
    /routes\.one: toleranceMs must be.*got NaN/,
  );
});

test("a call refuses a handler beside its message, but not the index that map passes", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const route = closing(defineConsumer({ ...options, routes: { one: { handler } } })).route("one");
  const loose = route as unknown as Record<string, (...given: unknown[]) => Promise<unknown>>;
  const refusal = { code: "invalid-option", message: /runs its own handler/ };
  await assert.rejects(loose["process"]!(message("a"), unused), refusal);
  await assert.rejects(loose["processBatch"]!([message("a")], { handleBatch: unused }), refusal);
  await Promise.all([message("b")].map(loose["process"]!));
  assert.deepEqual(await bookings(), ["any: b"]);
});

test("a call gets the response of its handler, also for a message that another consumer had stored", async (t) => {
  const { options, closing } = await shop(t);
  const created = () => new Response(null, { status: 201 });
  const inner = closing(defineConsumer({ ...options, name: "inner", routes: { one: { handler: created } } }));
  const statuses: unknown[] = [];
  const passOn: MessageHandler = async (given) =>
    void statuses.push(((await inner.route("one").process(given)).result as Response | undefined)?.status);
  const outer = closing(defineConsumer({ ...options, routes: { one: { handler: passOn } } }));
  await outer.route("one").accept(message("a"));
  await outer.runDue({ timeLimitMs: 120_000 });
  assert.deepEqual(statuses, [201]);
});

const mistakes: readonly (readonly [string, object, RegExp])[] = [
  ["a misspelt option", { ...base, retension: "90d" }, /Did you mean retention/],
  ["a misspelt option of retry", { ...base, retry: { maxAttemps: 3 } }, /Did you mean maxAttempts/],
  ["the same in a route", withRoute({ retry: { maxAttemps: 3 } }), /routes\.one.*Did you mean maxAttempts/],
  [
    "the same in a destination",
    { ...base, destinations: { crm: { deliver: unused, retry: { maxAttemps: 3 } } } },
    /destinations\.crm.*Did you mean maxAttempts/,
  ],
  [
    "a misspelt option of verify",
    withRoute({ ...stripe, webhook: { verify: { scheme: "stripe", secrets: "" } } }),
    /Did you mean secret/,
  ],
  ["a URL as the pool", { ...base, pool: "postgres://ann:secret@db" }, /^(?!.*secret).*pool must be a pool/],
  ["an ORM in place of its function", { ...base, orm: drizzle(new pg.Pool()) }, /orm must be a function/],
  ["no route", { ...base, routes: {} }, /at least one route/],
  ["a route named like a source", { ...base, routes: { "kafka:a": { handler } } }, /name of a route/],
  ["a function as the tenant", withRoute({ tenant: () => "a" }), /tenantFrom/],
  ["a tenant beside tenantFrom", withRoute({ tenant: "a", format: byTenant }), /tenant would be ignored/],
  [
    "a tenant beside a wrapped tenantFrom",
    withRoute({ tenant: "a", format: formats.firstOf(formats.decoded(unused, byTenant)) }),
    /tenant would be ignored/,
  ],
  ["no handler", withRoute({ handler: undefined }), /routes.one: handler must be/],
  ["a misspelt option of a route", withRoute({ formerName: ["a"] }), /routes.one: .*formerNames/],
  ["a function as the schema", withRoute({ validate: () => true }), /Standard Schema/],
  ["a source that is made at the import", withRoute({ source: {} }), /source must be a function/],
  ["a source and a webhook", withRoute({ ...stripe, source: unused }), /a source or a webhook/],
  ["a webhook without a format", withRoute({ webhook: { verify: false } }), /needs a format/],
  ["a webhook without a check", withRoute({ format: "cloudevents", webhook: {} }), /needs verify/],
  [
    "a misspelt option of a webhook",
    withRoute({ ...stripe, webhook: { verify: false, keepFaild: true } }),
    /keepFailed/,
  ],
  [
    "a webhook that names its own source",
    withRoute({ ...stripe, webhook: { verify: false, source: "a" } }),
    /webhook.source/,
  ],
  ["a webhook for batches", withRoute({ ...stripe, handler: batch(unused) }), /one message/],
  [
    "one former name in two routes",
    { ...base, routes: { a: { handler }, b: { handler, formerNames: ["a"] } } },
    /routes a and b both have the name "a"/,
  ],
  [
    "one path in two routes",
    {
      ...base,
      routes: {
        a: { ...stripe, handler },
        b: { ...stripe, handler, webhook: { verify: false, path: "/webhooks/a" } },
      },
    },
    /both have the path/,
  ],
  ["a built-in destination without via", { ...base, destinations: { crm } }, /destinations.crm: .*via/],
  [
    "an option beside via",
    { ...base, destinations: { crm: { via: unused, rateLimit: { max: 1 } } } },
    /rateLimit/,
  ],
];

for (const [name, definition, text] of mistakes)
  test(`the import refuses ${name}`, () => {
    assert.throws(() => defineConsumer(definition as never), { code: "invalid-option", message: text });
  });

test("the start refuses what the import could not see, and ends the pool", async (t) => {
  const { options, url } = await shop(t);
  const format = formats.rabbitmq({ producer: "shop" });
  const queue = { client: unused, queue: "orders", queueFacts: { type: "classic" } } as const;
  const reading = {
    format,
    keyless: "parallel",
    handler,
    source: (route: object) => rabbitmq({ ...queue, identity: format, ...route }),
  };
  const ofBank = formats.json({ idPath: "/id", producer: "bank" });
  const identity = formats.json({ idPath: "/other", producer: "bank" });
  const cases: readonly (readonly [object, RegExp])[] = [
    [
      withRoute({ format: ofBank, source: (route: object) => rabbitmq({ ...route, ...queue, identity }) }),
      /the route's format/,
    ],
    [{ ...base, routes: { a: reading, b: reading } }, /routes a and b both read "rabbitmq:orders"/],
    [
      { ...base, routes: { a: reading, b: { handler, formerNames: ["rabbitmq:orders"] } } },
      /a name of the route b/,
    ],
    [
      withRoute({
        format,
        source: () => rabbitmq({ ...queue, identity: formats.rabbitmq({ producer: "other" }) }),
      }),
      /routes.one: The source must have the route's format/,
    ],
    [
      withRoute({
        format,
        tenant: "acme",
        source: ({ identity }: { identity: never }) => rabbitmq({ ...queue, identity }),
      }),
      /format and tenant/,
    ],
    [
      withRoute({
        format,
        source: (route: never) => ndjson({ ...(route as { identity: never }), from: "a.ndjson" }),
      }),
      /would stop at the end/,
    ],
    [
      withRoute({ ...stripe, webhook: { verify: { scheme: "stripe", secret: undefined } } }),
      /routes.one: verify.secret/,
    ],
    ...[undefined, "acme"].flatMap((tenant): (readonly [object, RegExp])[] => [
      [
        withRoute({
          format,
          tenant,
          source: (route: ForSource) => rabbitmq({ ...route, ...queue, tenant: "other" }),
        }),
        /format and tenant/,
      ],
      [
        withRoute({
          format,
          tenant,
          webhook: {
            receiver: (route: ForReceiver) => pubsubPush({ ...route, verify: false, tenant: "other" }),
          },
        }),
        /receiver must have the route's tenant/,
      ],
    ]),
    [
      withRoute({ format, source: () => ({ name: "own", start: unused }) }),
      /A source of your own reads with/,
    ],
    [withRoute({ retry: { maxAttempts: 0 } }), /routes.one: .*maxAttempts/],
    [
      { ...base, destinations: { crm: { via: () => httpDestination({ url: undefined! }) } } },
      /destinations.crm: /,
    ],
    [{ ...base, schema: await testSchema(t) }, /migrate/],
  ];
  for (const [definition, text] of cases) {
    const pool = new pg.Pool({ connectionString: url });
    const consumer = defineConsumer({ ...definition, ...options, pool: () => pool });
    await assert.rejects(consumer.start(quietly), text);
    assert.equal(pool.ended, true);
  }
});

test("a consumer with a fixed pool refuses another URL, and never ends that pool", async (t) => {
  const { options, pool, bookings } = await shop(t);
  const consumer = defineConsumer({ ...options, pool, routes: { one: { handler } } });
  assert.throws(() => consumer.with({ url: "postgres://other" }), /fixed pool/);
  await (await consumer.start(quietly)).stop();
  assert.deepEqual(await bookings(), []);
});

test("a message from code gets its parts from the route's format, and is refused if it contradicts them", async (t) => {
  const { options, closing } = await shop(t);
  const parts = { producer: "shop", keyPath: "/account", typePath: "/kind", tenantFrom: { path: "/tenant" } };
  const seen: unknown[] = [];
  const note: MessageHandler = ({ tenant, id, key, type }) => void seen.push([tenant, id, key, type]);
  const routes = {
    inBody: { format: formats.json({ ...parts, idPath: "/id" }), handler: note },
    inHeader: { format: formats.rabbitmq(parts), handler: note },
    signed: {
      webhook: { verify: false as const },
      format: formats.standardWebhooks({ producer: "shop" }),
      handler: note,
    },
    known: {
      webhook: { principal: () => ({ tenant: "a" }) },
      format: formats.standardWebhooks({ producer: "shop" }),
      handler: note,
    },
    hook: {
      webhook: { verify: false as const, keepFailed: true },
      format: formats.json({ producer: "shop", idPath: "/id" }),
      handler: note,
    },
  };
  const consumer = closing(defineConsumer({ ...options, routes }));
  const json = { id: "p", tenant: "a", account: "ann", kind: "paid" };
  const given = { producer: "shop", id: "p", json };
  await consumer.route("inBody").process(given);
  await consumer.route("inHeader").process({ ...given, id: "q", key: "own" });
  for (const [route, change, text] of [
    ["inBody", { id: "other" }, /the id "p", but it has "other"/],
    ["inBody", { tenant: "b" }, /the tenant "a", but it has "b"/],
    ["inHeader", { producer: "Shop" }, /the producer "shop", but it has "Shop"/],
    ["hook", { tenant: "a" }, /no tenant, but it has "a"/],
    ["signed", { tenant: "a" }, /no tenant, but it has "a"/],
    ["known", {}, /from its principal/],
    ["inHeader", { json: {} }, /finds no tenant/],
  ] as const)
    for (const call of ["process", "accept"] as const)
      await assert.rejects(consumer.route(route)[call]({ ...given, ...change }), {
        code: "invalid-option",
        message: text,
      });
  assert.deepEqual(seen, [
    ["a", "p", "ann", "paid"],
    ["a", "q", "own", "paid"],
  ]);
});
