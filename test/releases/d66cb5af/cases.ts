import assert from "node:assert/strict";
import { mended, type Shop } from "../shop.ts";
import { openPlatform, openTills } from "./platform.ts";

const forAnHour = { renewForMs: 3_600_000, atMost: 5 };

/** The id and the outcome of each row of a destination's history, and who ended it, sorted by id. */
async function ended({ admin }: Shop, destination: string): Promise<unknown[][]> {
  const { rows } = await admin.listHistory({ destination });
  return rows.map(({ messageId, outcome, endedBy }) => [messageId, outcome, endedBy]).sort();
}

/** What the dumps of d66cb5af and of all later releases also hold. */
export const sinceD66cb5af: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "renewed effects go before the later effect of their key, once"(shop) {
    await using open = openPlatform(shop, "renewals");
    const decision = (await shop.admin.decisions(1_000)).find(({ why }) => why === "acme is back");
    assert.deepEqual([decision?.kind, decision?.by, decision?.subject["queued"]], ["resend", "ann", 2]);
    assert.equal((await shop.admin.resend({ destination: "renewals" }, mended, forAnHour)).queued, 0);
    await open.relay();
    assert.deepEqual(open.arrived, ["acme first", "acme second", "acme third"]);
    assert.deepEqual(
      await ended(shop, "renewals"),
      ["first", "second", "third"].map((id) => [id, "sent", undefined]),
    );
  },
  async "a renewal leaves out what was cancelled or replaced after its expiry"(shop) {
    await using open = openPlatform(shop, "expiries");
    const { queued, unsent } = await shop.admin.resend({ destination: "expiries" }, mended, forAnHour);
    assert.deepEqual([queued, unsent?.cancelled], [1, 2]);
    await open.relay();
    assert.deepEqual(open.arrived, ["acme missed"]);
  },
  async "an effect that was cancelled in a dead relay's hand is not sent again"(shop) {
    await using open = openPlatform(shop, "held");
    await open.relay();
    assert.deepEqual(open.arrived, []);
    assert.deepEqual(await ended(shop, "held"), [["held", "cancelled", "ann"]]);
  },
  async "each tenant's backoff goes on, and ending one sends what it has put off, but not what has a delay"(
    shop,
  ) {
    await using open = openPlatform(shop, "backoffs");
    await open.order("bolt", "new");
    await open.relay();
    assert.deepEqual(open.arrived, []);
    await shop.admin.retryNow({ destination: "backoffs", tenant: "acme" });
    await open.relay();
    assert.deepEqual(open.arrived.toSorted(), ["acme put-off", "acme tried"]);
    assert.equal(await shop.admin.countWaiting({ destination: "backoffs" }), 4);
  },
  async "an effect whose endpoint was gone stays discarded"(shop) {
    assert.deepEqual(await ended(shop, "endpoints"), [
      ["unwanted", "discarded", "the relay, because its endpoint is gone"],
    ]);
    assert.equal((await shop.admin.resend({ destination: "endpoints" }, mended, forAnHour)).queued, 0);
  },
  async "stored messages wait for a release with their handler, which sees only their own headers"(shop) {
    const missing = { consumer: "tills", code: "handler-missing" };
    assert.equal(await shop.admin.countWaiting(missing), 1);
    {
      await using older = openTills(shop, ["paid"]);
      await older.work();
    }
    assert.equal(await shop.admin.countWaiting(missing), 2);
    await using newer = openTills(shop, ["refunded"]);
    await shop.admin.retryNow(missing);
    await newer.work();
    assert.deepEqual((await shop.booked("tills")).sort(), ["met,trace", "untried,trace"]);
  },
};
