import assert from "node:assert/strict";
import { test } from "node:test";
import { by, entries, fail, senders, vendorShop } from "./kept-support.ts";

const route = { webhook: senders["sends once"]({ secret: "s" }) };
const retry = { delayMs: 50 };
const outage = (): never => {
  throw Object.assign(new Error("The service is down."), { code: "ECONNREFUSED" });
};

for (const [cause, trouble] of Object.entries({ "by itself": fail, "in an outage": outage }))
  for (const isPaused of [false, true])
    test(`a ${isPaused ? "stored" : "new"} webhook that fails ${cause} three times keeps its place`, async (t) => {
      const shop = await vendorShop(t, route, { retry });
      let failures = 3;
      shop.state.trouble = (id) => (id === "1" && failures-- > 0 ? trouble() : undefined);
      if (isPaused) await shop.pause();
      const [one, other] = [shop.replica(), shop.replica()];
      await Promise.all([one.start(), other.start()]);
      assert.equal(await one.status(1), 202);
      await other.statuses(2, 4);
      if (isPaused) await shop.admin.resume("shop", by);
      assert.deepEqual(await shop.booked(4), entries(1, 4));
    });

test("a webhook that keeps failing holds up only its key, and only for four retries", async (t) => {
  const shop = await vendorShop(t, route, { retry });
  const runs: string[] = [];
  shop.state.trouble = (id) => (runs.push(id), id === "1" ? fail() : undefined);
  const { start, status } = shop.replica();
  await start();
  assert.equal(await status(1), 202);
  await status(2);
  assert.equal(await status(3, { key: "other" }), 204);
  assert.deepEqual((await shop.booked(2)).toSorted(), ["a2", "a3"]);
  assert.ok(runs.slice(0, runs.indexOf("2")).filter((id) => id === "1").length >= 5);
});

test("a webhook keeps no place for a retry that is over 15 seconds away", async (t) => {
  const shop = await vendorShop(t, route, { retry: { delayMs: 60_000 } });
  await shop.pause();
  shop.state.trouble = (id) => (id === "1" ? fail() : undefined);
  const { start, statuses } = shop.replica();
  await start();
  await statuses(1, 2);
  await shop.admin.resume("shop", by);
  assert.deepEqual(await shop.booked(1), ["a2"]);
});
