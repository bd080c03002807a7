import { byType } from "../../../src/index.ts";
import { requests } from "../2f2d290d/kiosk.ts";
import { payment } from "../shop.ts";
import { ann, notNow, reject, type Fill } from "../writer/filling.ts";
import { openBazaar } from "./bazaar.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "an encrypted history, with an ignored and an erased message"(shop) {
    await using open = openBazaar(shop, byType({ "customer.created": reject }, { others: "ignore" }));
    for (const id of ["sale-kept", "sale-erased"]) await open.bazaar.route("sales").process(payment(id));
    await open.bazaar.route("stripe").fetch(requests.stripe("evt_skipped"));
    const asked = ann("the customer asked");
    await shop.admin.cancel({ destination: "transfers", producer: "bazaar", id: "sale-erased" }, asked);
    await shop.admin.erase("bazaar", { tenant: "", producer: "shop", id: "sale-erased" }, asked);
  },
  async "the copies of failed webhooks"(shop) {
    await using open = openBazaar(shop, notNow);
    for (const id of ["evt_repeated", "evt_given_up"])
      await open.bazaar.route("stripe").fetch(requests.stripe(id));
  },
  async "the pauses of a route and of a destination, and what waits for them"(shop) {
    await shop.admin.pause({ consumer: "bazaar", route: "shopify" }, ann("wrong amounts"));
    await shop.admin.pause({ destination: "transfers" }, ann("wrong amounts"));
    await using open = openBazaar(shop);
    // A route stores webhooks only if it knows of a worker or a schedule.
    await open.bazaar.runDue({ timeLimitMs: 120_000 });
    for (const id of ["paused-1", "paused-2"]) await open.bazaar.route("shopify").fetch(requests.shopify(id));
  },
};
