import assert from "node:assert/strict";
import { test } from "node:test";
import { RetryLimit } from "../../src/queue/retry-limit.ts";
import { SlotLeases } from "../../src/queue/slot-leases.ts";
import { EffectsInHand, type EffectsInHandParts } from "../../src/relay/effects-in-hand.ts";
import { destinationQueue } from "../../src/store/queue/queue-name.ts";
import { testOutbox } from "../outbox/support.ts";
import { until } from "../support/wait.ts";
import { effect, openDestination, relayId, settleEffects, takeEffects, verdict } from "./support.ts";

for (const [stale, more] of [
  ["sent", {}],
  ["failed", { action: "schedule", outcome: "failed", delayMs: 60_000, code: "destination-failed" }],
] as const) {
  test(`a verdict of a lease that a relay lost counts for nothing (${stale}), also beside one of the lease it has now`, async (t) => {
    const { store, commit, outbox, pool } = await testOutbox(t);
    await openDestination(store);
    await commit((client) => outbox.send(client, effect("e")));
    const [before] = await takeEffects(store);
    await pool.query("update slot set leased_until = clock_timestamp() - interval '1 second'");
    const [now] = await takeEffects(store);
    assert.equal(now!.position, before!.position);
    assert.notEqual(now!.lease.token, before!.lease.token);
    await settleEffects(store, [verdict(before!, more), verdict(now!)], [now!.lease]);
    const { rows } = await pool.query("select outcome from attempt order by at");
    assert.deepEqual(rows, [{ outcome: "ambiguous" }, { outcome: "sent" }]);
    const { rows: left } = await pool.query("select message_id from waiting");
    assert.deepEqual(left, []);
  });
}

test("when the database's clock goes back an hour, a dead relay's lanes and retries wait no longer for it", async (t) => {
  const { store, commit, outbox, pool } = await testOutbox(t);
  const own = { leaseMs: 2_000 };
  await openDestination(store);
  await commit((client) => outbox.send(client, effect("e1")));
  const [first] = await takeEffects(store, "there", own);
  // The retry gets its short delay below, so that it cannot be due before e2 is taken.
  const later = {
    action: "schedule",
    outcome: "failed",
    delayMs: 3_600_000,
    code: "destination-failed",
  } as const;
  await settleEffects(store, [verdict(first!, later)], [first!.lease]);
  await commit((client) => outbox.send(client, effect("e2")));
  assert.equal((await takeEffects(store, "there", own)).length, 1);
  await pool.query(`update slot set leased_until = leased_until + interval '1 hour',
    taken_at = taken_at + interval '1 hour', next_at = next_at + interval '1 hour', whole_at = whole_at + interval '1 hour',
    due_from = due_from + interval '1 hour', next_due = next_due + interval '1 hour'`);
  await pool.query(
    "update waiting set due_at = now() + interval '1 hour 0.5 seconds' where state = 'scheduled'",
  );
  const taken = new Set<string>();
  await until(async () => {
    for (const { id } of await takeEffects(store, "there", own)) taken.add(id);
    return taken.size === 2;
  });
});

test("an effect that is left while its lease looks over still holds its key when a late renewal comes", async (t) => {
  const { store, commit, outbox } = await testOutbox(t);
  await openDestination(store);
  await commit((client) => outbox.sendAll(client, [effect("a", { key: "k" }), effect("b", { key: "k" })]));
  const nothing = () => undefined;
  const lease = { queue: destinationQueue("there"), workerId: relayId, leaseMs: 60_000, maxSlots: 64 };
  const slots = new SlotLeases({ store, ...lease, onError: nothing });
  t.after(() => slots.stop());
  const parts = {
    retryLimit: new RetryLimit(1),
    slots,
    onRoom: nothing,
    cancellations: { has: () => false },
    memory: { isPausedByOperator: false },
    pause: { waitMs: () => 0 },
  };
  const hand = new EffectsInHand(parts as unknown as EffectsInHandParts);
  const [a, b] = (await slots.take({ maxMessages: 2, maxBytes: 1e6, done: [], onFree: nothing })).messages;
  assert.equal(hand.maySend(b!), true);

  const over = performance.now() + lease.leaseMs;
  const clock = t.mock.method(performance, "now", () => over);
  assert.equal(hand.maySend(a!), false);
  hand.leave(a!);
  // As after the renewal: the lease is valid again.
  clock.mock.restore();
  assert.notEqual(slots.of(b!), undefined);
  assert.equal(hand.maySend(b!), false);
});
