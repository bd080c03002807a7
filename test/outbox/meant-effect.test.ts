import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, formats, refused, sent, type MessageHandler } from "../../src/index.ts";
import { message, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { inTransaction } from "./support.ts";

const payout = { destination: "bank" as const, id: "payout/17", json: { amount: 5 } };
const times = { timeLimitMs: 60_000 };
const byId = { producer: "shop", idPath: "/id" };

const withTenants = {
  "its option": { tenant: "acme" },
  tenantFrom: { format: formats.json({ ...byId, tenantFrom: { path: "/shop" } }) },
  tenantHeader: { format: formats.header({ producer: "shop", idHeader: "id", tenantHeader: "shop" }) },
  principal: {
    format: "idempotency-key",
    webhook: { principal: () => ({ tenant: "acme", producer: "ann" }) },
  },
} as const;

for (const [way, parts] of Object.entries(withTenants))
  test(`if a route has tenants by ${way}, each call of a page must name one`, async (t) => {
    const { options, closing, pool, admin } = await shop(t);
    const { outbox } = closing(
      defineConsumer({
        ...options,
        routes: { plain: { handler: () => [] }, orders: { ...parts, handler: () => [] } },
        destinations: { bank: { deliver: () => sent() } },
      }),
    );
    const refusal = { code: "invalid-effect", message: /the route orders has tenants.*tenant: ""/ };
    await inTransaction(pool, async (tx) => {
      await assert.rejects(outbox.send(tx, payout), refusal);
      await assert.rejects(outbox.cancel(tx, payout), refusal);
      await assert.rejects(outbox.replace(tx, payout), refusal);
      await assert.rejects(outbox.sendAll(tx, [{ ...payout, tenant: "acme" }, payout]), refusal);
      for (const tenant of ["acme", ""]) assert.ok((await outbox.send(tx, { ...payout, tenant })).fresh);
    });
    assert.equal(await admin.countWaiting({ destination: "bank" }), 2);
  });

/** Each way to get the first request into a state, and the outcome of a message that repeats the request. */
const repeats = {
  "waits for its relay": [{}, "applied"],
  "was sent": [{ lifetimeMs: 60_000, relay: true }, "applied"],
  "is in quarantine": [{ refuses: true, relay: true }, "applied"],
  "has expired": [{ lifetimeMs: 1, relay: true }, "effect-conflict"],
  "has expired before a relay has seen it": [{ lifetimeMs: 1 }, "effect-conflict"],
  "was discarded": [{ refuses: true, relay: true, discards: true }, "effect-conflict"],
  "was discarded and purged": [
    { refuses: true, relay: true, discards: true, purges: true },
    "effect-conflict",
  ],
} as const;

for (const [state, [steps, outcome]] of Object.entries(repeats))
  test(`a handler that requests an effect which ${state} gets ${outcome}`, async (t) => {
    const { options, closing, pool, admin } = await shop(t);
    const { lifetimeMs, relay, refuses, discards, purges } = steps as Record<string, number | undefined>;
    const handler: MessageHandler = (_, { outbox }) => void outbox.send({ ...payout, lifetimeMs });
    const consumer = closing(
      defineConsumer({
        ...options,
        routes: { orders: { handler } },
        destinations: { bank: { deliver: () => (refuses ? refused("no such account") : sent()) } },
      }),
    );
    assert.equal((await consumer.route("orders").process(message("first"))).outcome, "applied");
    if (lifetimeMs === 1)
      await until(
        async () => (await pool.query("select from inbox.waiting where expires_at < now()")).rowCount,
      );
    if (relay) await consumer.runDue(times);
    if (discards) await admin.decideMany("discard", {}, { by: "ann", why: "paid by hand", expected: 1 });
    if (purges) await pool.query("delete from inbox.waiting where state = 'discarded'");
    const second = await consumer.route("orders").process(message("second"));
    const [entry] = await admin.listQuarantine({ consumer: "shop" });
    assert.equal(entry?.code ?? second.outcome, outcome);
  });
