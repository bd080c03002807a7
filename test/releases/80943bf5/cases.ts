import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { effectResults } from "../../../src/index.ts";
import { httpDestination } from "../../../src/relay.ts";
import { payment, type Shop } from "../shop.ts";
import { resultOf } from "../../support/failed-call.ts";

/** What the dumps of 80943bf5 and of all later releases also hold. */
export const since80943bf5: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "the keys of two producers with one effect id"({ admin, relayUntil, pool }) {
    const keys: Record<string, unknown> = {};
    const bank = createServer(({ headers }, response) => {
      keys[String(headers["ce-source"])] = headers["idempotency-key"];
      response.end();
    });
    await once(bank.listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(bank.address() as AddressInfo).port}/`;
    try {
      await admin.retryNow({ destination: "payouts" });
      await relayUntil(
        { payouts: { via: () => httpDestination({ url }) } },
        async () => (await admin.countWaiting({ destination: "payouts" })) === 0,
      );
    } finally {
      bank.close();
    }
    const { rows } = await pool.query<{ producer: string; key: string }>("select * from paid_twins");
    assert.equal(rows.length, 2);
    assert.deepEqual(keys, Object.fromEntries(rows.map(({ producer, key }) => [producer, key])));
  },
  async "an effect that expired after it may have arrived"({ store }) {
    const [cheque] = await effectResults(store, [{ destination: "cheques", producer: "shop", id: "cheque" }]);
    assert.equal(cheque?.outcome, "ambiguous");
  },
  async "an effect with a delay"({ admin }) {
    const [instalment] = await admin.listWaiting({ destination: "instalments" });
    assert.equal(Math.round((instalment!.dueAt!.getTime() - Date.now()) / 86_400_000), 90);
  },
  async "the failed attempts of a message whose sender must deliver it again"({ route }) {
    const handler = () => Promise.reject(new Error("not now"));
    const third = await route("awaited", { handler }).process(payment("comes-again")).catch(resultOf);
    assert.deepEqual([third.outcome, third.attempts], ["failed", 3]);
  },
};
