// A lease may now last for as long as its slot has work. These tests cover each part that relied on its end:
// cancellations (in_hand), suspects (taken_to), retries and parked keys (stuck), tenants' lines, other routes and the doctor (leased_until).
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { ignore } from "../../src/errors.ts";
import type { EffectInput } from "../../src/outbox/effect.ts";
import { SlotLeases, type LeaseRequest } from "../../src/queue/slot-leases.ts";
import type { Verdict } from "../../src/store/effects/settle.ts";
import { advanceLines, holdBack } from "../../src/store/effects/tenant-lines.ts";
import { lookAgain } from "../../src/store/queue/parked.ts";
import { openSlots } from "../../src/store/queue/slots.ts";
import type { TakenMessage } from "../../src/store/queue/take.ts";
import { transaction } from "../../src/store/connection.ts";
import { findStuck } from "../../src/store/stuck/stuck.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, relayId, settleEffects, takeEffects, until, verdict } from "../relay/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { TestRoute } from "../support/route.ts";

const idsOf = (taken: readonly TakenMessage[]): readonly string[] => taken.map(({ id }) => id);

/** All rows have one key name, so they share a slot. The letter of an id is its tenant, and so its line. */
async function oneSlot(t: TestContext, queue = ">there") {
  const place = await testOutbox(t);
  const { store, commit, outbox, pool } = place;
  await openSlots(store, [queue]);
  function process(workerId: string = randomUUID()) {
    const slots = new SlotLeases({ store, queue, workerId, leaseMs: 600_000, maxSlots: 64, onError: ignore });
    onTestEnd(t, () => slots.stop());
    const take = async (more: Partial<LeaseRequest> = {}): Promise<readonly TakenMessage[]> => {
      const request = { maxMessages: 2, maxBytes: 1e9, done: [], slots: "in-turn", onFree: ignore } as const;
      return (await slots.take({ ...request, ...more })).messages;
    };
    return { slots, take };
  }
  const { slots, take } = process(relayId);
  const inputOf = (id: string, more?: Partial<EffectInput>) =>
    effect(id, { tenant: id[0]!, key: "shared", ...more });
  return {
    ...place,
    slots,
    take,
    process,
    inputOf,
    request: (...ids: string[]) =>
      commit((tx) =>
        outbox.sendAll(
          tx,
          ids.map((id) => inputOf(id)),
        ),
      ),
    cancel: (id: string) => commit((tx) => outbox.cancel(tx, { destination: "there", tenant: id[0]!, id })),
    async end(taken: TakenMessage, more: Partial<Verdict> = {}): Promise<void> {
      await settleEffects(store, [verdict(taken, more)]);
      slots.done(taken);
    },
    /** Takes in vain until the marks have passed all that waits. They wait for the open transactions of other tests too. */
    passAll: () =>
      until(async () => {
        assert.deepEqual(await take(), []);
        const { rows } = await pool.query(
          "select from slot where passed_to > (select max(position) from waiting where state = 'ready')",
        );
        return rows.length > 0;
      }),
  };
}

test("a top-up passes over the key in hand, and the key goes on in order once it is free", async (t) => {
  const { request, take, end, passAll } = await oneSlot(t);
  await request("a1", "a2", "a3", "a4", "a5", "b1");
  const first = await take();
  const second = await take();
  assert.deepEqual([idsOf(first), idsOf(second)], [["a1", "a2"], ["b1"]]);
  assert.deepEqual(second[0]!.lease, first[0]!.lease);
  await passAll();
  await end(first[0]!);
  assert.deepEqual(await take(), []);
  await end(first[1]!);
  assert.deepEqual(idsOf(await take()), ["a3", "a4"]);
});

test("a row that commits late is not overtaken by the next one of its key", async (t) => {
  const { request, take, commit, outbox, inputOf } = await oneSlot(t);
  await request("a1", "a2", "a3");
  await take();
  await commit(async (tx) => {
    await outbox.send(tx, inputOf("b1"));
    await request("a4");
    for (let takes = 0; takes < 4; takes++) assert.deepEqual(await take(), []);
  });
  await request("b2");
  assert.deepEqual(idsOf(await take()), ["b1", "b2"]);
});

test("nor behind a long backlog, if its transaction has rolled back to a savepoint", async (t) => {
  const { request, take, commit, outbox, inputOf } = await oneSlot(t);
  await request("a1", "a2", "a3");
  await take();
  await commit(async (tx) => {
    await outbox.send(tx, inputOf("b1"));
    await tx.query("savepoint s; rollback to s");
    for (let n = 0; n < 25; n++) await request(...Array.from({ length: 10 }, (_, i) => `a-${n}-${i}`));
    for (let takes = 0; takes < 4; takes++) assert.deepEqual(await take(), []);
  });
  await request("b2");
  assert.deepEqual(idsOf(await take()), ["b1", "b2"]);
});

test("a message whose transaction stays open for long is not overtaken by the next one of its key", async (t) => {
  const { store, take, slots, pool, commit } = await oneSlot(t, "accounting");
  const route = new TestRoute({ store, consumer: "accounting", route: "orders" });
  const messageOf = (id: string) => ({ producer: "shop", id, tenant: id[0]!, key: "shared", payload: "{}" });
  await commit(async (tx) => {
    await route.acceptInTransaction(tx, messageOf("b1"));
    for (const id of ["a1", "a2", "a3", "a4"]) {
      await route.accept(messageOf(id));
      await pool.query("update slot set next_at = next_at - interval '3 seconds'");
      const taken = await take({ slots: "free", done: slots.finished() });
      assert.deepEqual(idsOf(taken), [id]);
      await pool.query("delete from waiting where position = $1", [taken[0]!.position]);
      slots.done(taken[0]!);
    }
  });
  await route.accept(messageOf("b2"));
  assert.deepEqual(idsOf(await take({ slots: "free", done: slots.finished() })), ["b1", "b2"]);
});

test("an effect that a long transaction replaces is found after its commit", async (t) => {
  const { take, slots, end, pool, commit, outbox, inputOf, request } = await oneSlot(t);
  await commit((tx) => outbox.send(tx, inputOf("b1", { delayMs: 3_600_000 })));
  await commit(async (tx) => {
    assert.equal(await outbox.replace(tx, inputOf("b1")), "replaced");
    for (const id of ["a1", "a2", "a3", "a4"]) {
      await request(id);
      await pool.query("update slot set next_at = next_at - interval '3 seconds'");
      const taken = await take({ slots: "free", done: slots.finished() });
      assert.deepEqual(idsOf(taken), [id]);
      await end(taken[0]!);
    }
  });
  assert.deepEqual(idsOf(await take({ slots: "free", done: slots.finished() })), ["b1"]);
});

test("a row that becomes ready again behind the marks is found", async (t) => {
  const { request, take, passAll, pool, store } = await oneSlot(t);
  await request("b1", "a1", "a2", "a3");
  const { rows } = await pool.query<{ position: string }>(
    "update waiting set state = 'scheduled', due_at = 'infinity' where message_id = 'b1' returning position",
  );
  await take();
  await passAll();
  await pool.query("update waiting set state = 'ready', due_at = null where message_id = 'b1'");
  await transaction(store, (tx) => lookAgain(tx, [rows[0]!.position]));
  assert.deepEqual(idsOf(await take()), ["b1"]);
});

test("a retry and the rows behind it go on while another key keeps the lease", async (t) => {
  const { request, take, end, passAll, pool } = await oneSlot(t);
  await request("a1", "a2", "a3", "b1", "b2");
  await take();
  const [b1] = await take({ maxMessages: 1 });
  await end(b1!, {
    action: "schedule",
    outcome: "failed",
    counts: true,
    delayMs: 600_000,
    code: "destination-failed",
  });
  await passAll();
  await pool.query("update waiting set due_at = now() where message_id = 'b1'");
  const [retry] = await take();
  assert.equal(retry?.id, "b1");
  await end(retry);
  assert.deepEqual(idsOf(await take()), ["b2"]);
});

test("a row without a key is not handed out again while it is in hand, although its retry is due", async (t) => {
  const { take, store, pool, commit, outbox } = await oneSlot(t);
  await commit((tx) =>
    outbox.sendAll(
      tx,
      ["1", "2", "3"].map((id) => effect(id)),
    ),
  );
  await pool.query("update waiting set slot = 0");
  const [first] = await take({ maxMessages: 1 });
  const failure = {
    action: "schedule",
    outcome: "failed",
    delayMs: 600_000,
    code: "destination-failed",
  } as const;
  await settleEffects(store, [verdict(first!, failure)]);
  assert.deepEqual(idsOf(await take({ maxMessages: 1 })), ["2"]);
  await pool.query("update waiting set due_at = now() where message_id = '1'");
  assert.deepEqual(idsOf(await take()), ["3"]);
});

test("a cancellation is certain for a row that was passed over, and never for one in hand", async (t) => {
  const { request, take, cancel } = await oneSlot(t);
  await request("a1", "a2", "a3", "b1", "c1");
  await take();
  await take({ maxMessages: 1 });
  await take({ maxMessages: 1 });
  const answers = [];
  for (const id of ["a1", "a3", "b1", "c1"]) answers.push(await cancel(id));
  assert.deepEqual(answers, ["may-have-been-sent", "cancelled", "may-have-been-sent", "may-have-been-sent"]);
});

test("a cancelled row is withdrawn as soon as it has left the hand, although the lease goes on", async (t) => {
  const { request, take, cancel, slots, pool } = await oneSlot(t);
  await request("a1", "b1", "b2");
  const [, b1] = await take();
  for (const id of ["a1", "b1"]) await cancel(id);
  slots.done(b1!);
  assert.deepEqual(idsOf(await take()), ["b2"]);
  const { rows } = await pool.query("select message_id from waiting where state = 'ready' order by position");
  assert.deepEqual(rows, [{ message_id: "a1" }, { message_id: "b2" }]);
});

test("a take that arrives after a later one forgets no row in hand", async (t) => {
  const { request, take, cancel, store } = await oneSlot(t);
  await request("a1", "b1", "c1");
  const [a1] = await take({ maxMessages: 1 });
  await take({ maxMessages: 1 });
  const slots = [{ lease: a1!.lease, positions: [a1!.position], busy: ["a\x01shared"] }];
  assert.deepEqual(await takeEffects(store, "there", { topUp: { slots, number: 1, isInTurn: true } }), []);
  assert.equal(await cancel("b1"), "may-have-been-sent");
});

test("a tenant's line moves in a slot that this relay leases, except for the key in hand", async (t) => {
  const { request, take, store, slots } = await oneSlot(t);
  await request("a1", "a2", "b1");
  await take({ maxMessages: 1 });
  const waitsMs = new Map(["a", "b"].map((tenant) => [tenant, 0]));
  await holdBack(store, { destination: "there", producer: "orders" }, { waitsMs, most: 100 });
  await advanceLines(
    store,
    { destination: "there", producer: "orders" },
    { count: 3, hand: { workerId: relayId, lines: slots.lines() } },
  );
  assert.deepEqual(idsOf(await take()), ["b1"]);
});

test("top-ups do not hide a row that stays in hand from the doctor", async (t) => {
  const { request, take, end, store, pool } = await oneSlot(t);
  await request("a1");
  await take();
  await pool.query("update waiting set stored_at = now() - interval '5 minutes'");
  await pool.query("update slot set taken_at = taken_at - interval '5 minutes'");
  await request("b1");
  await end((await take())[0]!);
  assert.deepEqual(
    (await findStuck(store)).map(({ waitsFor }) => waitsFor),
    ["turn"],
  );
});

for (const queue of [">there", "accounting"]) {
  const kind = queue === ">there" ? "effects" : "messages";

  async function withRows(t: TestContext, ids: readonly string[]) {
    const place = await oneSlot(t, queue);
    const inbox = new TestRoute({ store: place.store, consumer: "accounting" });
    const messages = ids.map((id) => ({
      producer: "shop",
      id,
      tenant: id[0]!,
      key: "shared",
      payload: "{}",
    }));
    if (kind === "effects") await place.request(...ids);
    else for (const message of messages) await inbox.accept(message);
    return place;
  }

  test(`only ${kind} that were in hand are suspects after a death`, async (t) => {
    const { take, process, pool } = await withRows(t, ["a1", "a2", "a3", "b1", "c1"]);
    await take();
    await take({ maxMessages: 1 });
    await pool.query(
      "update slot set leased_until = now() - interval '1 second' where leased_until is not null",
    );
    const again = await process().take({ maxMessages: 10 });
    assert.deepEqual(idsOf(again), ["a1", "a2", "a3", "b1", "c1"]);
    assert.deepEqual(idsOf(again.filter(({ suspect }) => suspect)), ["a1", "a2", "b1"]);
  });
}

test("a slot that never empties goes to the process of another route", async (t) => {
  const { store, take, slots, process, pool } = await oneSlot(t, "accounting");
  const accept = (id: string, route: string) =>
    new TestRoute({ store, consumer: "accounting", route }).accept({
      producer: "shop",
      id,
      tenant: id[0]!,
      key: "shared",
      payload: "{}",
    });
  for (const id of ["a1", "b1", "c1", "d1"]) await accept(id, "orders");
  await accept("r1", "refunds");
  const orders = { sources: ["orders"], served: ["orders"], maxMessages: 1 };
  const other = process();
  const inHand = [...(await take(orders)), ...(await take(orders))];
  assert.deepEqual(idsOf(inHand), ["a1", "b1"]);
  await pool.query("update waiting set stored_at = now() - interval '3 seconds'");
  assert.deepEqual(await other.take({ sources: ["refunds"] }), []);

  const [last] = await take(orders);
  assert.equal(last?.id, "c1");
  for (const one of inHand) slots.done(one);
  assert.deepEqual(await take(orders), []);
  slots.done(last);
  assert.deepEqual(await take({ ...orders, done: slots.finished() }), []);
  assert.deepEqual(idsOf(await other.take({ sources: ["refunds"] })), ["r1"]);
});
