import assert from "node:assert/strict";
import test from "node:test";
import {
  createAdmin,
  defineConsumer,
  postgres,
  retryIn,
  type MessageHandler,
  type SchemaOf,
} from "../../src/index.ts";
import { again, sent, type DeliverFunction } from "../../src/relay.ts";
import { addTenant, lockTenant, payment, tenantDatabase } from "../inbox/many-schemas/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";

async function service(t: Scope, tenants: readonly string[]) {
  const { pool } = await tenantDatabase(t, tenants);
  const schema: SchemaOf = ({ tenant }) => `tenant_${tenant}`;
  const place = { schema, schemas: "tenant_*" };
  const mails: unknown[] = [];
  const handler: MessageHandler = ({ id, tenant }, { outbox }) =>
    id === "later" ? retryIn(3_600_000) : void outbox.send({ destination: "email", json: `${tenant} ${id}` });
  /** A new instance of the scheduled function. */
  function instance(email: DeliverFunction = (effect) => (mails.push(effect.json()), sent())) {
    const parts = { routes: { payments: { handler } }, destinations: { email } };
    const consumer = defineConsumer({
      name: "accounting",
      pool,
      ...place,
      logger: keepLog().logger,
      ...parts,
    });
    onTestEnd(t, () => consumer.close());
    return { inbox: consumer.route("payments"), call: () => consumer.runDue({ timeLimitMs: 3_600_000 }) };
  }
  return { pool, store: postgres(pool, place), mails, instance, ...instance() };
}

test("a call serves every schema that is not paused, and what was kept before a schema existed", async (t) => {
  const { pool, store, inbox, mails, call } = await service(t, ["a", "b", "idle", "paused"]);
  for (const tenant of ["a", "b", "paused", "new"]) await inbox.accept(payment(tenant, "now"));
  await inbox.accept(payment("b", "later"));
  await createAdmin({ store: store.storeOf("tenant_paused") }).pause("accounting", {
    by: "test",
    why: "test",
  });
  await addTenant(pool, "new");

  const { nextDueInMs = 0, effects } = await call();
  assert.deepEqual(mails.toSorted(), ["a now", "b now", "new now"]);
  assert.equal(effects.sent, 3);
  assert.ok(nextDueInMs > 3_400_000, String(nextDueInMs));
  for (const schema of ["inbox", "tenant_a", "tenant_b", "tenant_idle"]) {
    const { rows } = await pool.query(
      `select from ${schema}.slot where leased_until is not null union all select from ${schema}.worker where closed_at is null`,
    );
    assert.equal(rows.length, 0, schema);
  }
  const queues = await createAdmin({ store: store.storeOf("tenant_idle") }).status();
  assert.deepEqual(
    queues.map(({ calledEveryMs }) => calledEveryMs),
    [60_000, 60_000],
  );
});

test("a schema that is locked keeps a call from no other schema, and the call says so", async (t) => {
  const { pool, inbox, mails, call } = await service(t, ["a", "locked"]);
  for (const tenant of ["a", "locked"]) await inbox.accept(payment(tenant, "now"));
  const unlock = await lockTenant(t, pool, "locked");
  await assert.rejects(call(), /tenant_locked/);
  assert.deepEqual(mails, ["a now"]);
  await unlock();
  await call();
  assert.deepEqual(mails, ["a now", "locked now"]);
});

test("a pause that a destination asked for in one schema holds for the next instance in all", async (t) => {
  const { store, inbox, instance } = await service(t, ["a", "b"]);
  let calls = 0;
  const email = () => (calls++, again("429", { fault: "destination", pauseMs: 3_600_000 }));
  const call = () => instance(email).call();
  for (const tenant of ["a", "b"]) {
    await inbox.process(payment(tenant, "now"));
    assert.ok((await call()).nextDueInMs! > 3_400_000);
  }
  assert.equal(calls, 1);
  await createAdmin({ store: store.home }).retryNow({ destination: "email" });
  await call();
  assert.equal(calls, 2);
});
