import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import test from "node:test";
import pg from "pg";
import { createAdmin, defineConsumer, idempotent, postgres } from "../../src/index.ts";
import { books, message, shop } from "../consumer/support.ts";
import { ann, email, leftIn } from "./erase-support.ts";

const identity = (id: string) => ({ tenant: "", producer: "shop", id });
const personal = (id: string) => ({ ...message(id, email), payload: email, headers: { from: email } });

test("an erase by id reaches each row of the history, and no repeat brings the payload back", async (t) => {
  const { options, closing, pool, admin, bookings } = await shop(t);
  const route = { history: "7d", handler: books("booked") };
  const routes = {
    applies: route,
    ignores: { ...route, ignore: () => true },
    keepsNoIds: { ...route, protect: idempotent() },
  };
  const consumer = closing(defineConsumer({ ...options, routes }));
  const deliver = async () => {
    for (const id of ["ignored", "both"]) await consumer.route("ignores").process(personal(id));
    await consumer.route("applies").process(personal("both"));
    await consumer.route("keepsNoIds").process(personal("state"));
  };
  await deliver();
  assert.deepEqual(await admin.keptBy(identity("state")), ["shop"]);
  const rows = [];
  for (const id of ["ignored", "both", "state", "state"])
    rows.push((await admin.erase("shop", identity(id), ann)).history);
  assert.deepEqual(rows, [1, 2, 1, undefined]);
  await deliver();
  await consumer.route("ignores").process({ ...personal("ignored"), payload: `again ${email}` });
  assert.deepEqual(await leftIn(pool, email), []);
  assert.deepEqual(await admin.keptBy(identity("state")), []);
  assert.deepEqual(await bookings(), ["booked: both", "booked: state", "booked: state"]);
});

test("a role without rights on the history erases the rest, and is told", async (t) => {
  const { options, closing, pool, url } = await shop(t);
  const consumer = closing(defineConsumer({ ...options, routes: { orders: { handler() {} } } }));
  await consumer.route("orders").accept(personal("a"));
  const role = `eraser_${randomUUID().slice(0, 8)}`;
  await pool.query(`create role ${role}; grant usage on schema inbox to ${role};
    grant all on all tables in schema inbox to ${role}; grant all on all sequences in schema inbox to ${role};
    revoke all on inbox.inbox_history from ${role}`);
  const limited = new pg.Pool({ connectionString: url, options: `-c role=${role}` });
  try {
    const admin = createAdmin({ store: postgres(limited) });
    assert.deepEqual(await admin.keptBy(identity("a")), ["shop"]);
    const { bodies, lacksHistoryRights } = await admin.erase("shop", identity("a"), ann, { discard: true });
    assert.deepEqual([bodies, lacksHistoryRights], [1, true]);
  } finally {
    await limited.end();
    await pool.query(`drop owned by ${role}; drop role ${role}`);
  }
});
