// The pool's idle connections were closed on the way to the server, which shows only when one is used.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import { onTestEnd } from "../support/cleanup.ts";
import { faultProxy } from "../support/fault-proxy.ts";
import { gate } from "../support/wait.ts";
import { senders, vendorShop } from "./kept-support.ts";

const [max, used] = [20, 7];
const drivers = {
  pg(url: string) {
    const pool = new pg.Pool({ connectionString: url, max, idleTimeoutMillis: 0 }).on("error", () => {});
    return { pool, end: () => pool.end() };
  },
  "postgres.js"(url: string) {
    const pool = postgresJs(url, { max });
    return { pool, end: () => pool.end({ timeout: 0 }) };
  },
};

/** A route that has applied some webhooks at once, so that its pool has as many idle connections. */
async function idleRoute(t: TestContext, driver: keyof typeof drivers, options = {}) {
  const more = { ...options };
  const place = await vendorShop(t, { webhook: senders["sends once"]({ secret: "s" }) }, more);
  const url = new URL(place.url);
  const proxy = await faultProxy(t, { host: url.hostname, port: Number(url.port) });
  url.host = `${proxy.host}:${proxy.port}`;
  const { pool, end } = drivers[driver](url.href);
  onTestEnd(t, end);
  Object.assign(more, { pool });
  const one = place.replica();
  const allBegun = gate();
  let begun = 0;
  place.state.trouble = () => (++begun === used && allBegun.open(), allBegun.opened);
  await Promise.all(Array.from({ length: used }, (_, n) => one.status(n, { key: `k${n}` })));
  const seen = { cuts: 0 };
  /** Cuts so many connections at their next statement. The first message of a new connection begins with a zero byte. */
  const cut = (count: number): void => proxy.cutBefore(/^[PBQ]/, () => ++seen.cuts < count && cut(count));
  return { ...place, ...one, proxy, seen, cut };
}

for (const driver of ["pg", "postgres.js"] as const)
  for (const [name, more] of Object.entries({
    "one schema": {},
    "many schemas": { schema: () => "tenant_a" },
  }))
    test(`with ${driver} and ${name}, a webhook that meets several stale connections is stored`, async (t) => {
      const { status, cut, seen, proxy, retryNow, start, booked, logged } = await idleRoute(t, driver, more);
      cut(5);
      await status("last").finally(proxy.heal);
      assert.doesNotMatch(logged.join("\n"), /could not be stored/);
      assert.equal(seen.cuts, 5);
      await retryNow();
      await start();
      assert.deepEqual((await booked(used + 1)).slice(used), ["alast"]);
    });

test("if every connection is lost, the webhook gets 503 and the log says so", async (t) => {
  const { status, cut, proxy, logged } = await idleRoute(t, "pg");
  cut(Infinity);
  assert.equal(await status("last").finally(proxy.heal), 503);
  assert.match(logged.join("\n"), /"last" could not be stored/);
});
