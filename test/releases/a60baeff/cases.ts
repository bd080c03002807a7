import assert from "node:assert/strict";
import { effectResults, type Admin } from "../../../src/index.ts";
import { mended, payment, type Shop } from "../shop.ts";
import { openCourier } from "./courier.ts";
import { scan } from "./scan.ts";

const noneLeftOut = { waiting: 0, erased: 0, expired: 0, reused: 0 };

/** The id and the outcome of each row of a history, sorted by id. */
async function kept(admin: Admin, filter: object): Promise<string[]> {
  const { rows } = await admin.listHistory(filter);
  return rows.map(({ messageId, outcome }) => `${messageId} ${outcome}`).sort();
}

/** What the dumps of a60baeff and of all later releases also hold. */
export const sinceA60baeff: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  // This comes first, because any relay of the courier would send the resend.
  async "a resend that still waits, whose effects stay sent"(shop) {
    await using open = openCourier(shop);
    const { admin, arrived } = open;
    const tracking = { destination: "tracking" };
    const decision = (await admin.decisions(1_000)).findLast(({ kind }) => kind === "resend");
    assert.deepEqual(
      [decision?.by, decision?.why, decision?.subject["queued"]],
      ["ann", "lost in their restore", 2],
    );
    const { queued, leftOut } = await admin.resend(tracking, mended, { atMost: 2 });
    assert.deepEqual([queued, leftOut], [0, { ...noneLeftOut, waiting: 2 }]);
    const [packed] = await effectResults(shop.encrypted, [
      { ...tracking, producer: "courier", id: "packed" },
    ]);
    assert.equal(packed?.outcome, "sent");
    const history = await admin.listHistory(tracking);
    await open.relay();
    assert.deepEqual(
      arrived.map((effect) => [effect.id, effect.key, effect.type, effect.headers["trace"], effect.json()]),
      ["packed", "shipped"].map((id) => [id, "parcel", `parcel.${id}`, id, { parcel: id }]),
    );
    assert.equal(await admin.countWaiting(tracking), 0);
    assert.deepEqual((await admin.listHistory(tracking)).rows, history.rows);
  },
  async "how each effect has ended, who ended it, and whether it may have arrived"(shop) {
    await using open = openCourier(shop);
    const { rows } = await open.admin.listHistory({ destination: "couriers" });
    assert.deepEqual(
      rows.map((row) => [row.messageId, row.outcome, row.endedBy, row.mayHaveArrived]).sort(),
      [
        ["delivered", "sent", undefined, true],
        ["late", "expired", undefined, false],
        ["perishable", "sent", undefined, true],
        ["refused", "discarded", "bob", false],
        ["stopped", "cancelled", "ann", false],
        ["unanswered", "discarded", "bob", true],
        ["withdrawn", "cancelled", "courier", false],
      ],
    );
  },
  async "a new resend takes only what was sent and has not expired since"(shop) {
    await using open = openCourier(shop);
    const { queued, leftOut } = await open.admin.resend({ destination: "couriers" }, mended, { atMost: 1 });
    assert.deepEqual([queued, leftOut], [1, { ...noneLeftOut, expired: 1 }]);
    await open.relay();
    assert.deepEqual(
      open.arrived.map((effect) => [effect.id, effect.json()]),
      [["delivered", { parcel: "delivered" }]],
    );
  },
  async "a destination's history goes on, even with a relay that does not declare it"(shop) {
    // The relay of the shop has no payload keys, so the courier requests this one without them.
    await shop.request({ destination: "tracking", id: "returned" }, "courier");
    await shop.send("tracking", 1);
    assert.deepEqual(await kept(shop.admin, { destination: "tracking" }), [
      "packed sent",
      "returned sent",
      "shipped sent",
    ]);
  },
  async "an erasure that has reached the histories of a route and of a destination"(shop) {
    await using open = openCourier(shop);
    const { admin } = open;
    const addresses = { destination: "addresses" };
    assert.deepEqual(await kept(admin, { consumer: "courier", route: "orders", text: "@example.com" }), [
      "john applied",
    ]);
    assert.deepEqual(await kept(admin, addresses), ["john sent"]);
    const { leftOut, warnings } = await admin.resend(addresses, mended, { atMost: 1 });
    assert.deepEqual(leftOut, { ...noneLeftOut, erased: 1 });
    assert.doesNotMatch(warnings.join(" "), /erasure/);
    await open.relay();
    assert.deepEqual(
      open.arrived.map((effect) => effect.json()),
      ["john@example.com"],
    );
  },
  async "a message that its handler has ignored, whose id is still free"(shop) {
    await using open = openCourier(shop, ["known", "unknown"]);
    const signups = { consumer: "courier", route: "signups" };
    assert.deepEqual(await kept(open.admin, signups), ["known applied", "unknown ignored"]);
    assert.deepEqual(await shop.booked("courier"), ["known"]);
    const outcomes = [];
    for (const id of ["known", "unknown", "unknown"])
      outcomes.push((await open.courier.route("signups").process(payment(id))).outcome);
    assert.deepEqual(outcomes, ["duplicate", "applied", "duplicate"]);
    assert.deepEqual(await shop.booked("courier"), ["known", "unknown"]);
  },
  async "the count of a message's timeouts goes on"(shop) {
    const counts =
      "select count(*)::int from attempt where queue = 'scans' and code = 'lone-timeout' group by digest";
    assert.deepEqual((await shop.pool.query(counts)).rows, [{ count: 1 }]);
    await scan(shop, ["small-2", "huge"]);
    assert.deepEqual((await shop.pool.query(counts)).rows, [{ count: 2 }]);
  },
};
