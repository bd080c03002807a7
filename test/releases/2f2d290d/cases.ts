import assert from "node:assert/strict";
import { mended, payment, type Shop } from "../shop.ts";
import { openKiosk, requests } from "./kiosk.ts";

const times = { timeLimitMs: 120_000 };

const applied = ["evt_applied", "push-applied", "order-applied"];

/** What the dumps of 2f2d290d and of all later releases also hold. */
export const since2f2d290d: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "the names of declared routes, and the route of a failed attempt"({ admin }) {
    const routes = (await admin.routes()).filter(({ consumer }) => consumer === "kiosk");
    assert.deepEqual(routes.map(({ route, ready, quarantined }) => [route, ready, quarantined]).sort(), [
      ["github", 1, 1],
      ["invoices", 0, 0],
      ["shopify", 0, 1],
      ["stripe", 0, 0],
    ]);
    const [failed] = await admin.explain({ consumer: "kiosk", id: "evt_failed" });
    assert.equal(failed?.route, "stripe");
  },
  async "the ids of three senders"(shop) {
    await using open = openKiosk(shop);
    for (const [i, name] of (["stripe", "github", "shopify"] as const).entries())
      assert.equal((await open.kiosk.route(name).fetch(requests[name](applied[i]!))).status, 204);
    assert.deepEqual(await shop.booked("kiosk"), applied);
    assert.equal(await shop.admin.countQuarantine({ consumer: "kiosk" }), 2);
  },
  async "an ignored copy and a failed webhook, which have left their ids free"(shop) {
    const [ignored] = await shop.admin.explain({ consumer: "kiosk", id: "evt_ignored" });
    assert.ok(ignored?.ignoredAt instanceof Date);
    await using open = openKiosk(shop, shop.book("kiosk"));
    for (const id of ["evt_ignored", "evt_failed", "evt_ignored", "evt_failed"])
      assert.equal((await open.kiosk.route("stripe").fetch(requests.stripe(id))).status, 204);
    assert.deepEqual(await shop.booked("kiosk"), [...applied, "evt_ignored", "evt_failed"]);
  },
  async "a declared effect without a tenant, which does not stand for that of a tenant"(shop) {
    await using open = openKiosk(shop);
    await open.kiosk.route("invoices").process(payment("invoice-2"));
    await open.kiosk.route("invoices").process(payment("invoice-3", { tenant: "acme" }));
    const effects = await shop.send("letters", 2, { outbox: { producer: "kiosk" } });
    assert.deepEqual(effects.map(({ id, tenant }) => `${id} for "${tenant}"`).sort(), [
      'reminder for ""',
      'reminder for "acme"',
    ]);
    assert.equal(await shop.admin.countWaiting({ destination: "letters", producer: "kiosk" }), 0);
  },
  async "a stored form, a sender's webhook in quarantine, and a message without a request"(shop) {
    await using open = openKiosk(shop);
    for (const { id } of await shop.admin.listQuarantine({ consumer: "kiosk" }))
      await shop.admin.decide("retry", id, mended);
    await open.kiosk.runDue(times);
    assert.deepEqual(open.seen.sort(), [
      'from-code push undefined {"amount":5,"at":1}',
      'order-refused orders/paid http://shop.test/webhooks/shopify {"id":"order-refused"}',
      'push-failed push http://shop.test/webhooks/github {"ref":"main"}',
    ]);
  },
};
