import assert from "node:assert/strict";
import { payment } from "../shop.ts";
import { ann, notNow, reject, type Fill } from "../writer/filling.ts";
import { openReturns } from "./returns.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "a message that an operator has given up on, and a rejected one with its dead letter"(shop) {
    await using returns = openReturns(shop, ({ id }) => (id === "rejected" ? reject() : notNow()));
    await returns.route("parcels").accept(payment("given-up"));
    await returns.runDue({ timeLimitMs: 120_000 });
    const filter = { consumer: "returns" };
    assert.equal((await shop.admin.giveUp(filter, ann("it will never work"), { atMost: 1 })).quarantined, 1);
    await returns.route("parcels").process(payment("rejected"));
  },
};
