import assert from "node:assert/strict";
import { defineConsumer, sent, type Consumer, type ConsumerDefinition } from "../../../src/index.ts";
import type { Effect } from "../../../src/relay.ts";
import { mended, payment, type Shop } from "../shop.ts";

type Route = ConsumerDefinition["routes"][string];

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

/** The declared consumer "till". Each of its routes books under its own name, and requests a notice. */
export function openTill({ pool, schema, book }: Shop, notices: string[] = []) {
  const routeOf = (name: string): Route => ({
    async handler(message, { tx, outbox }) {
      await book(`till-${name}`)(message, { tx });
      outbox.send({ destination: "notices", id: "notice", json: message.id });
    },
  });
  const deliver = (effect: Effect) => (notices.push(`${effect.tenant} ${String(effect.json())}`), sent());
  const routes = { payments: routeOf("payments"), refunds: routeOf("refunds") };
  const destinations = { notices: { deliver } };
  return define({ name: "till", pool, schema, routes, destinations });
}

const times = { timeLimitMs: 120_000 };

/** What the dumps of 02e4e385 and of all later releases also hold. */
export const since02e4e385: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "the messages of two declared routes, and a pause that a destination asked for"(shop) {
    const notices: string[] = [];
    await using till = openTill(shop, notices);
    await shop.admin.decide("retry", (await shop.entry({ messageId: "bad-refund" })).id, mended);
    await till.runDue(times);
    assert.deepEqual(await shop.booked("till-payments"), ["acme-paid", "bolt-paid", "payment"]);
    assert.deepEqual((await shop.booked("till-refunds")).sort(), ["bad-refund", "refund"]);
    assert.deepEqual(notices, []);
    const copy = await till.route("payments").process(payment("acme-paid", { tenant: "acme" }));
    assert.equal(copy.outcome, "duplicate");
  },
  async "effects with one id that inherited their tenants"(shop) {
    const notices: string[] = [];
    await using till = openTill(shop, notices);
    await shop.admin.retryNow({ destination: "notices" });
    await till.runDue(times);
    assert.deepEqual(notices.sort(), [
      "acme acme-paid",
      "bolt bolt-paid",
      "cord bad-refund",
      "dune refund",
      "echo payment",
    ]);
  },
  async "the request of a webhook in quarantine"(shop) {
    const seen: string[] = [];
    const github: Route = {
      format: "github",
      webhook: { verify: false },
      handler: ({ id }, { request }) => void seen.push(`${id} ${request?.method} ${request?.url}`),
    };
    await using deploys = defineConsumer({
      name: "deploys",
      pool: shop.pool,
      schema: shop.schema,
      routes: { github },
    });
    await shop.admin.decide("retry", (await shop.entry({ consumer: "deploys" })).id, mended);
    await deploys.runDue(times);
    assert.deepEqual(seen, ["refused POST http://shop.test/webhooks/github?team=7"]);
  },
};
