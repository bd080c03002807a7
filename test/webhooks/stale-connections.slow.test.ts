// The pool's idle connections were closed on the way to the server, which shows only when one is used.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { test, type TestContext } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import { onTestEnd } from "../support/cleanup.ts";
import { gate } from "../support/wait.ts";
import { senders, vendorShop } from "./kept-support.ts";

const [max, used] = [20, 7];
const drivers = {
  pg(url: string) {
    const pool = new pg.Pool({ connectionString: url, max, idleTimeoutMillis: 0 }).on("error", () => {});
    return { pool, end: () => pool.end() };
  },
  "postgres.js"(url: string) {
    const pool = postgresJs(url, { max, onnotice() {} });
    return { pool, end: () => pool.end({ timeout: 0 }) };
  },
};

/** A gateway that can forget its connections. It resets each of them when the client next uses it. */
async function gateway(t: TestContext, target: string) {
  const url = new URL(target);
  const address = { host: url.hostname, port: Number(url.port), noDelay: true };
  const known = new Map<Socket, Socket>();
  const state = { isDown: false, resets: 0 };
  const server = createServer({ noDelay: true }, (client) => {
    client.on("error", () => {}).on("close", () => known.get(client)?.destroy());
    if (!state.isDown)
      known.set(
        client,
        connect(address).on("error", () => client.destroy()),
      );
    known.get(client)?.pipe(client);
    client.on("data", (bytes) => {
      if (known.has(client)) return void known.get(client)!.write(bytes);
      state.resets++;
      client.resetAndDestroy();
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => void server.close());
  url.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  function forget() {
    for (const upstream of known.values()) upstream.unpipe().destroy();
    known.clear();
  }
  return Object.assign(state, { url: url.href, forget });
}

/** A route that has applied some webhooks at once, so that its pool has as many idle connections. */
async function idleRoute(t: TestContext, driver: keyof typeof drivers, options = {}) {
  const more = { ...options };
  const place = await vendorShop(t, { webhook: senders["sends once"]({ secret: "s" }) }, more);
  const network = await gateway(t, place.url);
  const { pool, end } = drivers[driver](network.url);
  onTestEnd(t, end);
  Object.assign(more, { pool });
  const one = place.replica();
  const allBegun = gate();
  let begun = 0;
  place.state.trouble = () => (++begun === used && allBegun.open(), allBegun.opened);
  await Promise.all(Array.from({ length: used }, (_, n) => one.status(n, { key: `k${n}` })));
  return { ...place, ...one, network };
}

for (const driver of ["pg", "postgres.js"] as const)
  for (const [name, more] of Object.entries({
    "one schema": {},
    "many schemas": { schema: () => "tenant_a" },
  }))
    test(`with ${driver} and ${name}, a webhook that meets several stale connections is stored`, async (t) => {
      const { status, network, retryNow, start, booked, logged } = await idleRoute(t, driver, more);
      network.forget();
      await status("last");
      assert.doesNotMatch(logged.join("\n"), /could not be stored/);
      assert.ok(network.resets > 1, `${network.resets} resets`);
      await retryNow();
      await start();
      assert.deepEqual((await booked(used + 1)).slice(used), ["alast"]);
    });

test("while new connections fail too, a webhook gets 503 without retries", async (t) => {
  const { status, network, logged } = await idleRoute(t, "pg");
  network.isDown = true;
  network.forget();
  assert.equal(await status("last"), 503);
  assert.match(logged.join("\n"), /"last" could not be stored/);
  assert.ok(network.resets < used + 10, `${network.resets} resets`);
});
