import assert from "node:assert/strict";
import { createAdmin, postgres } from "../../../src/index.ts";
import { keysOf } from "../../operate/rekey/support.ts";
import { until } from "../../support/wait.ts";
import type { Shop } from "../shop.ts";
import { openCounter, openDepot, sell } from "./depot.ts";

const times = { timeLimitMs: 120_000 };

/** What the dumps of c9d4734a and of all later releases also hold. */
export const sinceC9d4734a: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "a history that rekey has written, without the old key"({ pool, schema }) {
    const admin = createAdmin({ store: postgres(pool, { schema, payloadKeys: keysOf("new") }) });
    const { rows } = await admin.listHistory({ consumer: "depot", text: "amount" });
    assert.deepEqual(rows.map(({ messageId }) => messageId).sort(), ["right", "wrong"]);
    assert.ok((await admin.decisions(1_000)).some(({ why }) => why === "the old key has leaked"));
  },
  async "the topic of a stored message, and a cancellation by filter"(shop) {
    await using open = openDepot(shop, keysOf("new"));
    await open.depot.runDue(times);
    assert.deepEqual(await shop.booked("depot parcel.packed"), ["right", "wrong", "waits"]);
    assert.deepEqual(open.labels.toSorted(), ["right", "waits"]);
    assert.ok((await shop.admin.decisions(1_000)).some(({ why }) => why === "wrong labels"));
  },
  async "the file and line of an encrypted error"({ encrypted, entry }) {
    const { error, errorPlace } = await entry({ consumer: "places" }, createAdmin({ store: encrypted }));
    assert.equal(error, "not now");
    assert.match(errorPlace ?? "", /^\/shop\/[\w.-]+:\d+:\d+$/);
  },
  async "overtaken webhooks, which keep their order among themselves"(shop) {
    await using counter = openCounter(shop);
    await counter.start();
    await until(async () => (await shop.admin.countWaiting({ consumer: "counter" })) === 0);
    for (const id of await shop.booked("counter")) await sell(counter, id);
    const booked = await shop.booked("counter");
    assert.deepEqual(
      ["a", "b"].map((key) => booked.filter((id) => id.startsWith(key))),
      [
        ["a-voided-3", "a-paid-1", "a-paid-2"],
        ["b-paid-3", "b-paid-1"],
      ],
    );
  },
};
