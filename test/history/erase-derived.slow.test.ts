// An erasure finds effects by the time of their message. These messages have no such time, or share it.
import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { defineConsumer, idempotent, sent, type MessageHandler } from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { ann, email, leftIn } from "./erase-support.ts";

const named = (id: string) => ({ tenant: "north", producer: "web", id });
const order = (id: string, to: string, ...sends: object[]) => ({ ...named(id), json: { to, sends } });

async function mails(t: TestContext, route: object) {
  const { options, closing, pool, admin } = await shop(t);
  const handler: MessageHandler = (message, { outbox }) => {
    const { to, sends } = message.json() as { to: string; sends: object[] };
    for (const one of sends) outbox.send({ destination: "mail", json: { to }, ...one });
  };
  const consumer = closing(
    defineConsumer({
      ...options,
      maxTransactionMs: 60_000,
      routes: { orders: { handler, ...route } },
      destinations: { mail: { history: "90d", deliver: () => sent() } },
    }),
  );
  const orders = consumer.route("orders");
  return {
    pool,
    orders,
    async apply(...messages: ReturnType<typeof order>[]) {
      await orders.processBatch(messages);
      await consumer.runDue({ timeLimitMs: 120_000 });
    },
    erase: () => admin.erase("shop", named("17"), ann, { discard: true }),
    left: (text: string) => leftIn(pool, text),
  };
}

const cleanEffects = "delete from inbox.effect; delete from inbox.attempt";

for (const [when, route, sql] of [
  ["the ledger has its time", {}, ""],
  [
    "its route keeps no ids",
    { protect: idempotent(), history: "7d" },
    "update inbox.effect set requested_at = '2020-01-01'",
  ],
  ["only a history still has it", { history: "7d" }, `${cleanEffects}; delete from inbox.message`],
  [
    "the effects' retention has ended",
    {},
    `${cleanEffects}; update inbox.message set processed_at = '2020-01-01'`,
  ],
] as const)
  test(`an erasure finds a message's effect for another tenant if ${when}`, async (t) => {
    const { pool, apply, erase, left } = await mails(t, route);
    await apply(order("17", email, { tenant: "carrier" }));
    await apply(order("18", "bob@example.com", { tenant: "carrier" }));
    await pool.query(sql);
    await erase();
    assert.deepEqual([await left(email), await left("bob@example.com")], [[], ["inbox.inbox_history"]]);
  });

test("an erasure of a waiting message finds the effects of an earlier copy that left no id and no history", async (t) => {
  const { orders, apply, erase, left } = await mails(t, { protect: idempotent() });
  const message = order("17", email, {}, { tenant: "carrier" });
  await apply(message);
  await orders.accept(message);
  assert.equal((await erase()).history, 2);
  assert.deepEqual(await left(email), []);
});

test("an erasure spares the effect of a shared transaction whose other id lies far away in the ledger", async (t) => {
  const { pool, apply, erase, left } = await mails(t, {});
  await apply(order("17", email));
  await pool.query(`
    insert into inbox.message (digest, processed_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint)
    select gen_random_uuid(), now(), 'shop', '', 'web', n, 'b', '1', '' from generate_series(1, 20000) n`);
  await apply(order("18", "bob@example.com", { id: "receipt-18" }));
  await pool.query(
    "update inbox.message set processed_at = (select requested_at from inbox.effect) where tenant = 'north'",
  );
  assert.deepEqual((await erase()).doubtfulEffects, [{ destination: "mail", id: "receipt-18" }]);
  assert.deepEqual(await left("bob@example.com"), ["inbox.inbox_history"]);
});

test("an erasure of a waiting repeat finds an earlier copy's only effect, which is for another tenant", async (t) => {
  const { orders, apply, erase, left } = await mails(t, { protect: idempotent() });
  const message = order("17", email, { tenant: "carrier" });
  await apply(message);
  await orders.accept(message);
  await erase();
  assert.deepEqual(await left(email), []);
});

test("an erasure of a waiting repeat waits for an earlier copy's unsent effect for another tenant", async (t) => {
  const { orders, apply, erase } = await mails(t, { protect: idempotent() });
  const message = order("17", email, { tenant: "carrier", delayMs: 1e8 });
  await apply(message);
  await orders.accept(message);
  await assert.rejects(erase(), /not sent yet/);
});

for (const [effectsAre, days] of [
  ["for 40 days", 40],
  ["forever", null],
] as const)
  test(`an erasure finds the effect of a copy whose id was deleted, if effects are kept ${effectsAre}`, async (t) => {
    const { pool, apply, erase, left } = await mails(t, {});
    const message = order("17", email, { tenant: "carrier" });
    await apply(message);
    await pool.query(`
      delete from inbox.message;
      update inbox.retention set deleted_to = now() - interval '30 days', horizon = now() - interval '30 days';
      insert into inbox.retention (consumer, producer, window_ms) values ('>', '', ${days} * 86400000::bigint)`);
    await apply(message);
    await erase();
    assert.deepEqual(await left(email), []);
  });
