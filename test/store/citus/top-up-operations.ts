import { ignore } from "../../../src/errors.ts";
import { testOutbox } from "../../support/outbox.ts";
import { SlotLeases, type LeaseRequest } from "../../../src/queue/slot-leases.ts";
import { cancelledInHand } from "../../../src/store/effects/cancelled-in-hand.ts";
import { awaitsSlot } from "../../../src/store/queue/awaited-slots.ts";
import { callBackEffects } from "../../../src/store/queue/limited-retries.ts";
import { openSlots } from "../../../src/store/queue/slots.ts";
import type { Store } from "../../../src/store/store.ts";
import { effect } from "../../relay/support.ts";
import { randomWorker } from "../support.ts";
import type { Operations } from "./message-operations.ts";
import { TestRoute } from "../../support/route.ts";

function takerOf(store: Store, queue: string) {
  const slots = new SlotLeases({
    store,
    queue,
    workerId: randomWorker(),
    leaseMs: 600_000,
    maxSlots: 1,
    onError: ignore,
  });
  const request = { maxMessages: 1, maxBytes: 1_000, done: [], slots: "free-first", onFree: ignore } as const;
  return {
    slots,
    take: async (more?: Partial<LeaseRequest>) => (await slots.take({ ...request, ...more })).messages,
  };
}

/** One key name puts them into one slot. */
const rows = ["a1", "a2", "b1", "c1"].map((id) => ({ id, tenant: id[0]!, key: "shared" }));

/** Takes that add to a leased slot. */
export const topUpOperations: Operations = {
  "top up a slot of effects": async ({ store, pool, inTransaction }) => {
    const [destination, outbox] = ["topped", testOutbox({ store, producer: "orders" })];
    await openSlots(store, [`>${destination}`]);
    await inTransaction((tx) =>
      outbox.sendAll(
        tx,
        rows.map((row) => effect(row.id, { ...row, destination })),
      ),
    );
    const { take } = takerOf(store, `>${destination}`);
    const taken = [...(await take()), ...(await take({ passOver: ["b"] }))];
    await inTransaction((tx) => outbox.cancel(tx, { destination, tenant: "a", id: "a1" }));
    await pool.query("update slot set whole_at = '2020-01-01' where queue = '>topped'");
    taken.push(...(await take({ slots: "in-turn" })));
    await callBackEffects(store, [taken[0]!.position]);
    return [taken.map(({ id }) => id), (await cancelledInHand(store, destination)).length];
  },
  "top up a slot of messages, and ask for it": async ({ store, pool }) => {
    await openSlots(store, ["topped"]);
    for (const row of rows)
      await new TestRoute({
        store,
        consumer: "topped",
        route: row.tenant === "c" ? "refunds" : "orders",
      }).accept({ ...row, producer: "shop", payload: "{}" });
    const [orders, refunds] = [takerOf(store, "topped"), takerOf(store, "topped")];
    const taken = [
      ...(await orders.take({ sources: ["orders"] })),
      ...(await orders.take({ sources: ["orders"] })),
    ];
    await pool.query(
      "update waiting set stored_at = '2020-01-01' where position = any (array(select position from message where digest = $1))",
      [
        (await pool.query<{ digest: string }>("select digest_of('topped', 'c', 'shop', 'c1') as digest"))
          .rows[0]!.digest,
      ],
    );
    await refunds.take({ sources: ["refunds"] });
    const awaits = await awaitsSlot(store, "topped", ["refunds"]);
    for (const one of taken) orders.slots.done(one);
    await orders.take({ maxMessages: 0, served: ["orders"], done: orders.slots.finished() });
    const { rows: asked } = await pool.query<{ holds: boolean }>("select is_adding_rows('3') as holds");
    return [taken.map(({ id }) => id), awaits, asked];
  },
};
