// `endpoint`, `url` and `secret` query the consumer's database.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import { defineConsumer, formats, sql, subscribe, type Query } from "../../../src/index.ts";
import {
  httpDestination,
  webhookDestination,
  type Effect,
  type HttpDestinationOptions,
  type WebhookEndpoint,
} from "../../../src/relay.ts";
import { createTestKit } from "../../../src/testing.ts";
import { message, quietly, secret, shop } from "../../consumer/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testUrl } from "../../support/postgres.ts";
import { gate, until } from "../../support/wait.ts";

const allowPrivateAddresses = true;

/** A customer's server. `table` makes the table that leads to it. */
async function customer(t: TestContext) {
  const paths: string[] = [];
  const server = createServer(({ url }, response) => void (paths.push(url!), response.end()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestEnd(t, () => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/acme`;
  return {
    paths,
    table: `create table endpoint as select 'acme' as tenant, '${url}' as url, '${secret}' as secret`,
  };
}

const endpointOf = async (tenant: string, query: Query) =>
  (await query<WebhookEndpoint>(sql`select url, secret from endpoint where tenant = ${tenant}`)).rows[0];

const pools = {
  pg: (url: string) => new pg.Pool({ connectionString: url, max: 1 }),
  "postgres.js": (url: string) => postgresJs(url, { max: 1, onnotice: () => undefined }),
};

for (const [name, pool] of Object.entries(pools))
  test(`${name}: an endpoint is found while a handler has the only connection, with many schemas`, async (t) => {
    const [place, { paths, table }] = [await shop(t, ["acme"]), await customer(t)];
    await place.pool.query(table);
    const [asked, holding, done] = [gate(), gate(), gate()];
    const consumer = place.closing(
      defineConsumer({
        ...place.options,
        pool: () => pool(place.url),
        schema: ({ tenant }) => `tenant_${tenant}`,
        routes: {
          order: { handler: (_, { outbox }) => void outbox.send({ destination: "hooks", json: {} }) },
          slow: { handler: () => (holding.open(), done.opened) },
        },
        destinations: {
          hooks: {
            via: () =>
              webhookDestination({
                allowPrivateAddresses,
                endpoint: ({ tenant }, { query }) => (
                  asked.open(),
                  holding.opened.then(() => endpointOf(tenant, query))
                ),
              }),
          },
        },
      }),
    );
    onTestEnd(t, done.open);
    await consumer.start(quietly);
    await consumer.route("order").process({ ...message("a"), tenant: "acme" });
    await asked.opened;
    const held = consumer.route("slow").process({ ...message("b"), tenant: "acme" });
    await until(() => paths.length);
    done.open();
    assert.deepEqual([(await held).outcome, paths], ["applied", ["/acme"]]);
  });

test("an effect whose lookup has failed has not arrived, and is not discarded if endpoint catches the error", async (t) => {
  const [place, { paths, table }] = [await shop(t), await customer(t)];
  const ends: unknown[] = [];
  onTestEnd(
    t,
    subscribe("effect-ended", ({ mayHaveArrived, outcome }) => void ends.push({ outcome, mayHaveArrived })),
  );
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      routes: { order: { handler: (_, { outbox }) => void outbox.send({ destination: "hooks", json: {} }) } },
      destinations: {
        hooks: {
          via: () =>
            webhookDestination({
              allowPrivateAddresses,
              retry: { maxAttempts: 2, delayMs: 10 },
              async endpoint({ tenant }, { query }) {
                const { rows } = await query<{ has: boolean }>(
                  "select to_regclass('endpoint') is not null as has",
                );
                if (rows[0]!.has) return endpointOf(tenant, query);
                return query("select pg_terminate_backend(pg_backend_pid())").then(
                  () => assert.fail(),
                  () => undefined,
                );
              },
            }),
        },
      },
    }),
  );
  await consumer.start(quietly);
  await consumer.route("order").process({ ...message("a"), tenant: "acme" });
  await until(() => ends.length);
  assert.deepEqual([ends, paths], [[{ outcome: "quarantined", mayHaveArrived: false }], []]);
  await place.pool.query(table);
  await place.retryAll();
  await until(() => paths.length);
});

test("the host names the recipient unless url asks for query, however many parameters it has", () => {
  const recipientOf = (url: HttpDestinationOptions["url"]) =>
    httpDestination({ url }).recipientOf!({ tenant: "acme" } as Effect);
  const url = "http://127.0.0.1/";
  assert.equal(
    recipientOf((_effect, _context) => url),
    "http://127.0.0.1 acme",
  );
  assert.equal(
    recipientOf((...given) => given[1].query("select").then(() => url)),
    "acme",
  );
});

test("in the test kit, principal, url and secret read the kit's database", async (t) => {
  const { paths, table } = await customer(t);
  const kit = await createTestKit({ url: await testUrl(), prepare: (db) => db.query(table) });
  onTestEnd(t, () => kit.close());
  const consumer = await kit.use(
    defineConsumer({
      name: "shop",
      pool: pools.pg,
      routes: {
        order: {
          format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/id" }),
          webhook: {
            keepFailed: true,
            principal: async ({ query }) =>
              (await query<{ tenant: string }>("select tenant from endpoint")).rows[0],
          },
          handler: (_, { outbox }) => void outbox.send({ destination: "hooks", json: {} }),
        },
      },
      destinations: {
        hooks: {
          via: () =>
            httpDestination({
              allowPrivateAddresses,
              url: ({ tenant }, { query }) => endpointOf(tenant, query).then((found) => found!.url),
              secret: async ({ tenant }, { query }) => (await endpointOf(tenant, query))!.secret,
            }),
        },
      },
    }),
  );
  const request = new Request("http://127.0.0.1/", { method: "POST", body: '{"id":"a"}' });
  assert.equal((await consumer.route("order").fetch(request)).status, 204);
  await kit.drain({ relay: consumer });
  assert.deepEqual(paths, ["/acme"]);
});
