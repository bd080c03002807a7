// Rule: a renewal neither deadlocks with a relay, nor holds it up while it waits for an application's transaction.
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { transaction } from "../../src/store/connection.ts";
import { renewEffects } from "../../src/store/history/resend-effects.ts";
import { databaseTime } from "../../src/store/replay/find-records.ts";
import { partner, sendingShop } from "../history/sending.ts";
import { inTransaction } from "../outbox/support.ts";
import { inTime } from "../support/wait.ts";
import { openDestination, settleEffects, takeEffects, until, verdict } from "./support.ts";

const stalledSql = `
select from pg_stat_activity
 where datname = current_database() and query like '%renew_effects%' and (wait_event_type = 'Lock' or wait_event = 'PgSleep')`;

/** Three expired effects of one key: `ended` is in the history, a relay has `taken` in hand, and `waiting` is not taken yet. */
async function expiredEffects(t: TestContext) {
  const shop = await sendingShop(t);
  const { pool, store } = shop;
  await shop.ask(...["ended", "taken", "waiting"].map((id) => ({ id, key: "order", lifetimeMs: 1 })));
  await openDestination(store, "partner");
  const [ended, taken] = await takeEffects(store, "partner", { maxMessages: 2 });
  const { rows: effects } = await pool.query<Record<"digest" | "tenant" | "producer" | "messageId", string>>(
    `select replace(digest::text, '-', '') as digest, tenant, producer, message_id as "messageId" from inbox.waiting order by position`,
  );
  await until(
    async () => (await pool.query("select from inbox.waiting where expires_at < now()")).rowCount === 3,
  );
  await settleEffects(store, [verdict(ended!, { outcome: "expired" })], [], "partner");
  const renewing = { ...partner, until: new Date(+(await databaseTime(store)) + 1), lifetimeMs: 600_000 };
  let tries = 0;
  return {
    ...shop,
    taken: taken!,
    renew: () => transaction(store, (tx) => (tries++, renewEffects(tx, effects, renewing))),
    /** A transaction is run again after a deadlock. */
    tries: () => tries,
    untilRenewalWaits: () => until(async () => (await pool.query(stalledSql)).rowCount === 1),
  };
}

test("a renewal does not deadlock with a relay that has locked a slot, and then locks its effect", async (t) => {
  const { pool, taken, renew, tries, untilRenewalWaits } = await expiredEffects(t);
  const { renewed } = await inTransaction(pool, async (relay) => {
    await relay.query("select from inbox.slot where slot = $1 for no key update", [taken.lease.slot]);
    const renewed = renew();
    await untilRenewalWaits();
    await relay.query("select from inbox.waiting where position = $1 for no key update", [taken.position]);
    return { renewed };
  });
  assert.deepEqual([await renewed, tries()], [["queued", "queued", "queued"], 1]);
});

for (const [id, answers] of [
  ["ended", ["reused", "queued", "queued"]],
  ["waiting", ["queued", "queued", "reused"]],
] as const)
  test(`a relay goes on while a renewal waits for the open cancellation of the effect "${id}"`, async (t) => {
    const { pool, store, consumer, taken, renew, untilRenewalWaits } = await expiredEffects(t);
    const { renewed } = await inTransaction(pool, async (tx) => {
      await consumer.outbox.cancel(tx, { ...partner, id } as never);
      const renewed = renew();
      await untilRenewalWaits();
      const settled = settleEffects(
        store,
        [verdict(taken, { outcome: "expired" })],
        [taken.lease],
        "partner",
      );
      assert.deepEqual(await inTime("the relay's verdict", settled), []);
      return { renewed };
    });
    assert.deepEqual(await renewed, answers);
  });
