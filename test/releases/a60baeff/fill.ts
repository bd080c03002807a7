import assert from "node:assert/strict";
import { payment } from "../shop.ts";
import { ann, type Fill } from "../writer/filling.ts";
import { openCourier } from "./courier.ts";
import { scan } from "./scan.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "a destination's history, with each way in which an effect ends"(shop) {
    await using open = openCourier(shop);
    const { courier, admin, order } = open;
    const destination = "couriers";
    for (const id of ["delivered", "withdrawn", "stopped", "refused", "unanswered"])
      await order(destination, id);
    await order(destination, "late", { lifetimeMs: 1 });
    // This lifetime ends before afterDump.
    await order(destination, "perishable", { lifetimeMs: 60_000 });
    await courier.route("withdrawals").process(payment("withdrawal", { payload: "withdrawn" }));
    await admin.cancel({ destination, producer: "courier", id: "stopped" }, ann("a wrong parcel"));
    await open.relay();
    await admin.decideMany("discard", { destination }, { by: "bob", why: "sent by post", expected: 2 });
  },
  async "an erasure that has reached the histories of a route and of a destination"(shop) {
    await using open = openCourier(shop);
    for (const id of ["jane", "john"]) await open.order("addresses", id, { json: `${id}@example.com` });
    await open.relay();
    const search = { text: "jane@example.com" };
    const { erased, left } = await open.admin.eraseMatching("courier", search, ann("a customer has left"), {
      atMost: 2,
    });
    // It is not complete, because the courier lacks the keys of the depot.
    assert.deepEqual([erased.history, left], [2, []]);
  },
  async "a message that its handler has ignored"(shop) {
    await using open = openCourier(shop, ["known"]);
    for (const id of ["known", "unknown"]) await open.courier.route("signups").process(payment(id));
  },
  "a timeout while another message succeeds": (shop) => scan(shop, ["huge", "small-1", "huge"]),
  // This comes last, because any relay of the courier would send it.
  async "a resend that still waits"(shop) {
    await using open = openCourier(shop);
    for (const id of ["packed", "shipped"])
      await open.order("tracking", id, { key: "parcel", type: `parcel.${id}`, headers: { trace: id } });
    await open.relay();
    await open.admin.resend({ destination: "tracking" }, ann("lost in their restore"), { atMost: 2 });
  },
};
