import assert from "node:assert/strict";
import { createAdmin } from "../../../src/index.ts";
import { requests } from "../2f2d290d/kiosk.ts";
import { body, mended, payment, type Shop } from "../shop.ts";
import { openBazaar } from "./bazaar.ts";

const times = { timeLimitMs: 120_000 };
const consumer = "bazaar";

/** What the dumps of e3030e72 and of all later releases also hold. */
export const sinceE3030e72: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "an encrypted history, with an ignored and an erased message"(shop) {
    await using open = openBazaar(shop);
    assert.equal((await open.bazaar.route("sales").process(payment("sale-erased"))).outcome, "duplicate");
    const admin = createAdmin({ store: shop.encrypted });
    const { rows } = await admin.listHistory({ consumer });
    assert.deepEqual(rows.map(({ route, messageId, outcome }) => `${route} ${messageId} ${outcome}`).sort(), [
      "sales sale-kept applied",
      "stripe evt_skipped ignored",
    ]);
    const payloadOf = async (id: string) =>
      (await admin.explain({ consumer, id }))[0]?.history?.[0]?.body?.payload;
    assert.deepEqual(
      [await payloadOf("sale-kept"), await payloadOf("sale-erased")],
      [{ kind: "text", text: body, bytes: body.length }, undefined],
    );
  },
  async "the copies of failed webhooks, for a repeat and for the worker"(shop) {
    await using open = openBazaar(shop);
    assert.equal((await open.bazaar.route("stripe").fetch(requests.stripe("evt_repeated"))).status, 204);
    await shop.admin.retryNow({ consumer, messageId: "evt_given_up" });
    await open.bazaar.runDue(times);
    assert.equal((await open.bazaar.route("stripe").fetch(requests.stripe("evt_given_up"))).status, 204);
    assert.deepEqual((await shop.booked(consumer)).slice(2), ["evt_repeated", "evt_given_up"]);
    assert.deepEqual(open.transfers, []);
  },
  async "the pauses of a route and of a destination, and what waits for them"(shop) {
    await using open = openBazaar(shop);
    assert.equal((await shop.admin.pausedParts()).length, 2);
    assert.equal(await shop.admin.countWaiting({ consumer }), 2);
    assert.ok(await shop.admin.resume({ consumer, route: "shopify" }, mended));
    assert.ok(await shop.admin.resume({ destination: "transfers" }, mended));
    await open.bazaar.runDue(times);
    assert.deepEqual((await shop.booked(consumer)).slice(4).sort(), ["paused-1", "paused-2"]);
    assert.deepEqual(open.transfers, ["sale-kept"]);
  },
};
