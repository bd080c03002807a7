import assert from "node:assert/strict";
import { mended, type Shop } from "../shop.ts";
import { openReturns } from "./returns.ts";

const times = { timeLimitMs: 120_000 };

/** What the dumps of ff572b0c and of all later releases also hold. */
export const sinceFf572b0c: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "a dead letter that still waits"(shop) {
    const letters: unknown[] = [];
    await using returns = openReturns(shop, shop.book("returns"), letters);
    await returns.runDue(times);
    assert.deepEqual(letters.sort(), ["rejected"]);
    assert.deepEqual(await shop.booked("returns"), []);
  },
  async "a message that an operator has given up on can be retried"(shop) {
    assert.ok((await shop.admin.decisions(1_000)).some(({ why }) => why === "it will never work"));
    const { id, code } = await shop.entry({ consumer: "returns", messageId: "given-up" });
    assert.equal(code, "attempts-exhausted");
    await shop.admin.decide("retry", id, mended);
    await using returns = openReturns(shop, shop.book("returns"));
    await returns.runDue(times);
    assert.deepEqual(await shop.booked("returns"), ["given-up"]);
  },
};
