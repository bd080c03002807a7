import assert from "node:assert/strict";
import { defineConsumer } from "../../../src/index.ts";
import { again } from "../../../src/relay.ts";
import { keptUrl } from "../kept-url.ts";
import { payment } from "../shop.ts";
import { reject, type Fill } from "../writer/filling.ts";
import { openTill } from "./cases.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "the messages of two declared routes, and a pause that a destination asked for"(shop) {
    await using till = openTill(shop);
    for (const tenant of ["acme", "bolt"])
      await till.route("payments").process(payment(`${tenant}-paid`, { tenant }));
    const deliver = () => again(new Error("slow down"), { pauseMs: 6 * 3_600_000 });
    await using refusing = defineConsumer({
      name: "till",
      pool: shop.pool,
      routes: { payments: { handler: reject }, refunds: { handler: reject } },
      destinations: { notices: { deliver } },
    });
    await refusing.route("refunds").process(payment("bad-refund", { tenant: "cord" }));
    await refusing.runDue({ timeLimitMs: 120_000 });
    await till.route("refunds").accept(payment("refund", { tenant: "dune" }));
    await till.route("payments").accept(payment("payment", { tenant: "echo" }));
  },
  async "the request of a webhook in quarantine"({ pool }) {
    await using deploys = defineConsumer({
      name: "deploys",
      pool,
      routes: { github: { format: "github", webhook: { verify: false, ...keptUrl }, handler: reject } },
    });
    const headers = { "x-github-delivery": "refused", "x-github-hook-id": "12" };
    const request = new Request("http://shop.test/webhooks/github?team=7", {
      method: "POST",
      body: "{}",
      headers,
    });
    assert.equal((await deploys.route("github").fetch(request)).status, 202);
  },
};
