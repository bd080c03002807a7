import assert from "node:assert/strict";
import { inboxConsole } from "../../../src/console.ts";
import { createAdmin, migrate, postgres } from "../../../src/index.ts";
import { listReplays } from "../../../src/replay.ts";
import { mended, payment, serveUntil, type Options, type Shop } from "../shop.ts";

interface Running {
  /** The name under which its messages were stored. */
  readonly source: string;
  /** The name under which the messages are booked. */
  readonly as: string;
  readonly total: number;
}

/** Runs a route that has the source among its former names until `total` messages are booked, and returns their ids. */
async function run(
  shop: Shop,
  consumer: string,
  { source, as, total }: Running,
  options?: Options,
): Promise<string[]> {
  await shop.admin.retryNow({ consumer });
  const declared = shop.consumer(consumer, { formerNames: [source], handler: shop.book(as) }, options);
  await serveUntil(declared, async () => (await shop.booked(as)).length >= total);
  return shop.booked(as);
}

/** The options of the consumer "tenants". */
export const manySchemas: Options = { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" };

/** What the dumps of a35947f0 and of all later releases also hold. */
export const sinceA35947f0: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "the sources of waiting messages"(shop) {
    const { admin } = shop;
    const of = (source: string, total: number): Promise<string[]> =>
      run(shop, "routed", { source: `queue:${source}`, as: source, total });
    assert.deepEqual(
      (await admin.listWaiting({ consumer: "routed" })).map(({ source }) => source ?? ""),
      ["queue:payments", "queue:refunds", "queue:refunds", "vouchers", ""],
    );
    assert.deepEqual(await of("refunds", 1), ["refund-1"]);
    await admin.decide("retry", (await shop.entry({ messageId: "dispute-1" })).id, mended);
    assert.deepEqual(await of("payments", 1), ["payment-1"]);
    assert.deepEqual(await of("refunds", 2), ["refund-1", "refund-2"]);
    assert.deepEqual(await of("disputes", 1), ["dispute-1"]);
    assert.deepEqual([...(await shop.work("routed", 1)).keys()], ["no-source"]);
    assert.deepEqual(await run(shop, "routed", { source: "vouchers", as: "vouchers", total: 1 }), [
      "voucher-1",
    ]);
    assert.deepEqual(await run(shop, "moved", { source: "queue:v1", as: "moved", total: 1 }), [
      "left-behind",
    ]);
  },
  async pauses({ admin, store, work, booked }) {
    const paused = (await admin.consumers()).find(({ consumer }) => consumer === "paused");
    assert.deepEqual([paused?.state, paused?.pause?.why], ["paused", "the tax rates are wrong"]);
    const answer = inboxConsole({ store, who: () => ({ name: "operator", may: "decide" }) });
    assert.equal((await answer(new Request("http://shop.test/pause?consumer=paused"))).status, 200);
    assert.equal(await admin.resume("paused", mended), true);
    for (const consumer of ["paused", "resumed"]) {
      await work(consumer, 2);
      assert.deepEqual(await booked(consumer), ["before", "during"]);
    }
  },
  async "messages that wait for a failing handler"(shop) {
    const waiting = await shop.admin.listWaiting({ consumer: "broken" });
    assert.deepEqual(
      [
        waiting.length,
        waiting.filter(({ code, attempts }) => code === "consumer-failing" && attempts === 0).length,
      ],
      [30, 13],
    );
    const ids = await run(shop, "broken", { source: "queue:orders", as: "broken", total: 30 });
    const numbers = ids.map((id) => Number(id.slice("order-".length)));
    // Two orders have each key.
    for (let n = 0; n < 15; n++)
      assert.deepEqual(
        numbers.filter((one) => one % 15 === n),
        [n, n + 15],
      );
  },
  async "the schema of a tenant, and messages for a missing one"(shop) {
    const { pool } = shop;
    for (const schema of ["tenant_7", "tenant_9"]) await migrate(pool, { schema });
    await createAdmin({ store: postgres(pool, { schema: "tenant_7" }) }).retryNow({ consumer: "tenants" });
    const ids = await run(shop, "tenants", { source: "queue:tenants", as: "tenants", total: 4 }, manySchemas);
    assert.deepEqual(
      ["7", "9"].map((tenant) => ids.filter((id) => id.startsWith(tenant))),
      [
        ["7-applied", "7-waits"],
        ["9-first", "9-second"],
      ],
    );
    for (const id of ids)
      assert.equal(await shop.outcome("tenants", payment(id, { tenant: id[0] }), manySchemas), "duplicate");
  },
  async "a replay and a retired consumer"({ store, consumer, outcome }) {
    assert.deepEqual(
      (await listReplays(store))
        .filter(({ consumer }) => consumer.startsWith("balances"))
        .map(({ consumer, why }) => [consumer, why]),
      [["balances@2", "version 2 counts payments"]],
    );
    assert.equal(await outcome("balances@2", payment("h-1")), "duplicate");
    await assert.rejects(consumer("balances@1").runDue({ timeLimitMs: 120_000 }), {
      code: "consumer-retired",
    });
  },
  async "an erasure"({ admin, outcome, booked }) {
    await outcome("private", payment("erased", { payload: "a name" }));
    assert.deepEqual(await booked("private"), []);
    assert.ok(
      (await admin.decisions(1_000)).some(({ kind, why }) => kind === "erase" && why === "a request"),
    );
  },
  async "decisions about effects"({ admin, request, send }) {
    await request({ destination: "sms", id: "sms-discarded" });
    assert.equal(await admin.countWaiting({ destination: "sms" }), 1);
    assert.deepEqual(
      (await send("sms", 1)).map(({ id }) => id),
      ["sms-retried"],
    );
  },
};
