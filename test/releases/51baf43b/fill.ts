import assert from "node:assert/strict";
import { payment } from "../shop.ts";
import { post } from "../stored-cases.ts";
import { notNow, type Fill } from "../writer/filling.ts";
import { largeAmount, openTreasury } from "./treasury.ts";

/** Stores what the cases in this folder look for. */
export const fill: Fill = {
  async "an integer beyond 2^53"({ outcome }) {
    assert.equal(await outcome("wei", payment("large", { payload: `{"amount":${largeAmount}}` })), "applied");
  },
  async "effects of two producers with one destination and key"({ request }) {
    for (const id of ["first", "second"])
      for (const producer of ["shop", "payroll"])
        await request({ destination: "letters", id: `${producer}-${id}`, key: "ann" }, producer);
  },
  async "webhooks without a key, with their path, query and headers"(shop) {
    await using treasury = openTreasury(shop, notNow);
    for (const id of ["statement-1", "statement-2"])
      await post(treasury.route("main"), "/bank/eu?branch=7", {
        headers: { "x-statement": id },
        body: JSON.stringify({ id }),
      });
    assert.equal(await shop.admin.countWaiting({ consumer: "treasury" }), 2);
  },
};
