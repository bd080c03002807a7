// A route answers valid requests with an error and stores nothing, or gets requests that are no webhooks.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { defineConsumer, doctor, formats, type RouteDefinition } from "../../src/index.ts";
import { stripe } from "../../src/senders.ts";
import { tuning } from "../../src/util/tuning.ts";
import { runHere } from "../cli/in-process.ts";
import { cases, signed } from "../senders/support.ts";
import { faultProxy } from "../support/fault-proxy.ts";
import { until } from "../support/wait.ts";
import { books, quietly, shop } from "./support.ts";

const handler = books("hook");
const format = formats.json({ idPath: "/id", producer: "bank" });
const routes: Record<string, RouteDefinition> = {
  bank: { webhook: { keepFailed: false, verify: false }, format, handler },
  kept: { webhook: { verify: false, keepFailed: true }, format, handler },
  api: { webhook: { principal: () => ({ producer: "ann" }) }, format: "idempotency-key", handler },
  stripe: { webhook: stripe({ secret: cases.stripe.secret }), handler },
};

async function hooks(t: TestContext) {
  const place = await shop(t);
  const url = new URL(place.url);
  const proxy = await faultProxy(t, { host: url.hostname, port: Number(url.port) });
  url.host = `${proxy.host}:${proxy.port}`;
  const pool = () => new pg.Pool({ connectionString: url.href });
  const tuned = { [tuning]: { tallyEveryMs: 200 } };
  const consumer = place.closing(defineConsumer({ ...place.options, ...tuned, pool, routes }));
  const post = (id: string) =>
    new Request("http://localhost/", {
      method: "POST",
      body: JSON.stringify({ id }),
      headers: { "idempotency-key": `"${id}"` },
    });
  const refused = async () =>
    (await place.admin.routes()).flatMap(({ route, refused }) =>
      Object.entries(refused).map(([reason, count]) => `${route} ${reason} ${count}`),
    );
  return {
    ...place,
    proxy,
    consumer,
    refused,
    counted: (expected: readonly string[]) => until(refused, (now) => now.join() === expected.join()),
    finding: async () => (await doctor(place.store)).find(({ code }) => code === "requests-turned-away"),
    inbox: (line: string) => runHere(line.split(" "), { env: { DATABASE_URL: place.url } }),
    /** Sends a request to each route, and resolves with the statuses. */
    send: (n: number) =>
      Promise.all(
        Object.keys(routes).map(async (route) => {
          const id = `${route}_${n}`;
          const request = route === "stripe" ? signed(cases.stripe, { json: { id } }) : post(id);
          return (await consumer.route(route).fetch(request)).status;
        }),
      ),
  };
}

test("a pause names the routes that store nothing, and what they turn away is seen until they take a request", async (t) => {
  const { consumer, inbox, admin, send, counted, finding, logged } = await hooks(t);
  await consumer.start(quietly);
  await until(async () => (await admin.routes()).length === 4);
  const advice = /Requests to api, bank are turned away.*keepFailed.*must repeat/;
  assert.doesNotMatch((await inbox("pause --route kept --dry-run")).stderr, /turned away/);
  assert.match((await inbox("pause shop --by ann --why wrong")).stderr, advice);
  await until(() => logged.some((line) => line.includes("is paused")));
  for (const n of [1, 2]) assert.deepEqual(await send(n), [503, 202, 503, 202]);
  await counted(["api paused 2", "bank paused 2"]);
  assert.match(logged.join("\n"), /route bank turns requests away/);

  await admin.resume("shop", { by: "ann", why: "mended" });
  const { problem, why, fix } = (await finding())!;
  assert.match(`${problem} ${why} ${fix}`, /route bank.*2 in 24 hours, paused.*must repeat/);
  const status = await inbox("status");
  assert.deepEqual([status.code, status.stderr.includes(problem)], [3, true]);
  await until(() => logged.some((line) => line.includes("is resumed")));
  assert.ok((await send(1)).every((status) => status < 300));
  assert.equal(await finding(), undefined);
});

for (const host of ["a service", "a function"])
  test(`what ${host} turns away in an outage is counted when the database is back`, async (t) => {
    const { consumer, proxy, send, counted, finding, pool, store } = await hooks(t);
    if (host === "a service") await consumer.start(quietly);
    await send(0);
    proxy.refuses = true;
    proxy.cutAll();
    const statuses = await Promise.all(Array.from({ length: 12 }, (_, n) => send(n + 1)));
    assert.deepEqual(new Set(statuses.flat()), new Set([503]));
    proxy.refuses = false;
    await counted(["api", "bank", "kept", "stripe"].map((route) => `${route} database-unavailable 12`));
    assert.match((await finding())!.problem, /route stripe.*12 in 24 hours, database-unavailable/);
    await pool.query("update inbox.route_tally set last_at = last_at - interval '2 minutes'");
    assert.ok(!(await doctor(store)).some(({ code }) => code === "route-refusing"));
  });

test("a probe is neither counted nor logged, but a webhook that a redirect has turned into a GET is", async (t) => {
  const { consumer, refused, logged } = await hooks(t);
  for (const route of Object.keys(routes))
    for (const method of ["GET", "OPTIONS"])
      assert.equal(
        (await consumer.route(route).fetch(new Request("http://localhost/", { method }))).status,
        405,
      );
  assert.deepEqual(
    logged.filter((line) => line.includes("405")),
    [],
  );
  const { headers } = signed(cases.stripe, { json: { id: "evt_1" } });
  await consumer.route("stripe").fetch(new Request("http://localhost/", { headers }));
  await consumer.close();
  assert.deepEqual(await refused(), ["stripe method-not-allowed 1"]);
});
