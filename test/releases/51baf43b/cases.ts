import assert from "node:assert/strict";
import { payment, serveUntil, type Shop } from "../shop.ts";
import { largeAmount, nextAmount, openTreasury } from "./treasury.ts";

/** What the dumps of 51baf43b and of all later releases also hold. */
export const since51baf43b: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "each digit of an integer beyond 2^53"({ outcome }) {
    const pay = (amount: string) => outcome("wei", payment("large", { payload: `{"amount":${amount}}` }));
    assert.deepEqual([await pay(largeAmount), await pay(nextAmount)], ["duplicate", "conflict"]);
  },
  async "effects of two producers, each in its own order"({ send }) {
    const ids = (await send("letters", 4)).map(({ id }) => id);
    for (const producer of ["shop", "payroll"])
      assert.deepEqual(
        ids.filter((id) => id.startsWith(producer)),
        [`${producer}-first`, `${producer}-second`],
      );
  },
  async "webhooks without a key"(shop) {
    await using treasury = openTreasury(shop, shop.book("treasury"));
    await shop.admin.retryNow({ consumer: "treasury" });
    await serveUntil(treasury, async () => (await shop.admin.countWaiting({ consumer: "treasury" })) === 0);
    assert.deepEqual((await shop.booked("treasury")).toSorted(), ["statement-1", "statement-2"]);
  },
};
