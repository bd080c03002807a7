import { migrate } from "../../../src/index.ts";
import { refused } from "../../../src/relay.ts";
import { replay, retire } from "../../../src/replay.ts";
import { payment } from "../shop.ts";
import { deliver } from "../writer/deliver.ts";
import { ann, notNow, reject, slowRetries, type Fill } from "../writer/filling.ts";
import { manySchemas } from "./cases.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "a waiting message for each kind of source"(shop) {
    const { admin, route } = shop;
    const payments = [payment("payment-1", { key: "k" })];
    const refunds = [payment("refund-1"), payment("refund-2", { key: "k" })];
    await deliver(shop, "routed", {
      options: slowRetries,
      from: "queue:payments",
      messages: payments,
      handler: notNow,
    });
    await deliver(shop, "routed", {
      options: slowRetries,
      from: "queue:refunds",
      messages: refunds,
      handler: notNow,
    });
    await deliver(shop, "routed", {
      options: slowRetries,
      from: "queue:disputes",
      messages: [payment("dispute-1")],
      handler: reject,
    });
    await route("routed", { formerNames: ["vouchers"] }).accept(payment("voucher-1"));
    await route("routed").accept(payment("no-source"));
    await deliver(shop, "moved", {
      options: slowRetries,
      from: "queue:v1",
      messages: [payment("left-behind")],
      handler: notNow,
    });
    await admin.retireSource("moved", "queue:v1", ann("replaced by v2"));
  },
  async pauses({ admin, route, outcome }) {
    for (const consumer of ["paused", "resumed"]) {
      await outcome(consumer, payment("before"));
      await admin.pause(consumer, ann("the tax rates are wrong"));
      await route(consumer).accept(payment("during"));
    }
    await admin.resume("resumed", ann("the rates are corrected"));
  },
  async "messages that wait for a failing handler"(shop) {
    const { admin } = shop;
    await deliver(shop, "broken", {
      from: "queue:orders",
      messages: Array.from({ length: 30 }, (_, i) => payment(`order-${i}`, { key: `k${i % 15}` })),
      handler: (_, { tx }) => tx.query("select no_such_column from booked"),
      // The first failures of 2 of the 15 keys count as attempts.
      isDone: async () =>
        (await admin.listWaiting({ consumer: "broken" })).filter(({ code }) => code === "consumer-failing")
          .length === 13,
    });
  },
  async "the schema of a tenant, and messages for a missing one"(shop) {
    const { pool, book } = shop;
    await migrate(pool, { schema: "tenant_7" });
    await deliver(shop, "tenants", {
      options: { ...manySchemas, ...slowRetries },
      from: "queue:tenants",
      messages: ["7-applied", "7-waits", "9-first", "9-second"].map((id) =>
        payment(id, { tenant: id[0], key: "k" }),
      ),
      handler: (message, context) =>
        message.id === "7-waits" ? notNow() : book("tenants")(message, context),
    });
  },
  async "a replay and a retired consumer"({ store, consumer, route }) {
    const history = [payment("h-1"), payment("h-2")];
    for (const message of history) await route("archive").accept(message);
    await route("balances@1", { handler: () => undefined }).processBatch(history);
    await replay({
      consumer: consumer("balances@2"),
      route: "main",
      policy: { kind: "projection", name: "balances", version: 2 },
      source: { stored: "archive" },
      ...ann("version 2 counts payments"),
    }).finished;
    await retire(store, {
      consumer: "balances@1",
      successor: "balances@2",
      ...ann("version 2 has taken over"),
    });
  },
  async "an erasure"({ admin, route }) {
    await route("private", { handler: reject }).process(payment("erased", { payload: "a name" }));
    await admin.erase("private", { tenant: "", producer: "shop", id: "erased" }, ann("a request"), {
      discard: true,
    });
  },
  async "decisions about effects"({ admin, request, relayUntil, entry }) {
    for (const id of ["sms-retried", "sms-discarded"]) await request({ destination: "sms", id });
    await relayUntil(
      { sms: () => refused("no such number") },
      async () => (await admin.countQuarantine({ destination: "sms" })) === 2,
    );
    await admin.decide("retry", (await entry({ messageId: "sms-retried" })).id, ann("the number exists now"));
    await admin.decide("discard", (await entry({ messageId: "sms-discarded" })).id, ann("a test"));
  },
};
