import assert from "node:assert/strict";
import { ann, type Fill } from "../writer/filling.ts";
import { openPlatform, openTills } from "./platform.ts";

const forNinetyDays = { renewForMs: 90 * 86_400_000, atMost: 2 };

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "renewed effects that still wait, with a later effect of their key"(shop) {
    await using open = openPlatform(shop, "renewals");
    for (const id of ["first", "second"]) await open.order("acme", id, { key: "plan", lifetimeMs: 0 });
    await open.relay();
    await open.order("acme", "third", { key: "plan" });
    const { queued } = await shop.admin.resend(
      { destination: "renewals" },
      ann("acme is back"),
      forNinetyDays,
    );
    assert.equal(queued, 2);
  },
  async "effects that were cancelled or replaced after their expiry"(shop) {
    await using open = openPlatform(shop, "expiries");
    for (const id of ["cancelled", "replaced", "missed"]) await open.order("acme", id, { lifetimeMs: 0 });
    await open.relay();
    const acme = { destination: "expiries", tenant: "acme" };
    await shop.withOutbox(
      "expiries",
      async (outbox, client) => {
        await outbox.cancel(client, { ...acme, id: "cancelled" });
        await outbox.replace(client, { ...acme, id: "replaced", json: {} });
      },
      { outbox: { producer: "expiries" } },
    );
  },
  async "an effect that was cancelled in the hand of a relay that has died"(shop) {
    await using open = openPlatform(shop, "held");
    await open.order("acme", "held");
    shop.writeConsumer(
      "dying.mjs",
      'name: "held", destinations: { held: () => process.kill(process.pid, "SIGKILL") }',
    );
    assert.equal(await shop.command("relay", "--module", "dying.mjs"), "SIGKILL");
    await shop.admin.cancel(
      { destination: "held", tenant: "acme", producer: "held", id: "held" },
      ann("too late"),
    );
    const { rows } = await shop.pool.query("select from cancellation where pending and digest is not null");
    assert.equal(rows.length, 1);
  },
  async "two tenants' backoff, with effects that were put off and one that has a delay"(shop) {
    await using open = openPlatform(shop, "backoffs", "down");
    for (const id of ["tried", "put-off"]) {
      for (const tenant of ["acme", "bolt"]) await open.order(tenant, id);
      await open.relay();
    }
    await open.order("acme", "delayed", { delayMs: 90 * 86_400_000 });
    const putOff = "select from waiting where queue = '>backoffs' and due_at = put_off_until";
    assert.equal((await shop.pool.query(putOff)).rows.length, 2);
  },
  async "an effect whose endpoint is gone"(shop) {
    await using open = openPlatform(shop, "endpoints", "gone");
    await open.order("acme", "unwanted");
    await open.relay();
  },
  async "stored messages whose types had a handler, one of which has met a release without it"(shop) {
    {
      await using newer = openTills(shop, ["refunded"]);
      await newer.store("met", "refunded");
    }
    {
      await using older = openTills(shop, ["paid"]);
      await older.work();
    }
    await using newer = openTills(shop, ["refunded"]);
    await newer.store("untried", "refunded");
  },
};
