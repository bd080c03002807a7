import { byType } from "../../../src/index.ts";
import { payment } from "../shop.ts";
import { notNow, reject, type Fill } from "../writer/filling.ts";
import { openKiosk, requests } from "./kiosk.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "the ids of three senders, and a declared effect without a tenant"(shop) {
    await using open = openKiosk(shop);
    await open.kiosk.route("stripe").fetch(requests.stripe("evt_applied"));
    await open.kiosk.route("github").fetch(requests.github("push-applied"));
    await open.kiosk.route("shopify").fetch(requests.shopify("order-applied"));
    await open.kiosk.route("invoices").process(payment("invoice-1"));
  },
  async "an ignored copy"(shop) {
    await using open = openKiosk(shop, byType({ "customer.created": reject }, { others: "ignore" }));
    await open.kiosk.route("stripe").fetch(requests.stripe("evt_ignored"));
  },
  async "a sender's webhook and a message without a request, both in quarantine"(shop) {
    await using open = openKiosk(shop, reject);
    await open.kiosk.route("shopify").fetch(requests.shopify("order-refused"));
    await open.kiosk.route("github").process(payment("from-code", { producer: "github", type: "push" }));
  },
  async "a failed webhook and a stored form"(shop) {
    await using open = openKiosk(shop, notNow);
    await open.kiosk.route("stripe").fetch(requests.stripe("evt_failed"));
    await open.kiosk.route("github").fetch(requests.github("push-failed"));
  },
};
