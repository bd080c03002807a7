import assert from "node:assert/strict";
import test from "node:test";
import type pg from "pg";
import { defineConsumer, refused, sent } from "../../src/index.ts";
import { reportDestinations } from "../../src/store/workers/report.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { ann, email, leftIn } from "./erase-support.ts";

const identity = (id: string) => ({ tenant: "", producer: "shop", id });
const countOf = async (pool: pg.Pool, from: string): Promise<number> =>
  (await pool.query<{ n: number }>(`select count(*)::int as n from ${from}`)).rows[0]!.n;
const blocked = "pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";

/** A session reports its deadlocks at the latest when it ends. */
async function deadlocksIn(pool: pg.Pool): Promise<number> {
  const others =
    "pg_stat_activity where datname = current_database() and pid <> pg_backend_pid() and backend_type = 'client backend'";
  const client = await pool.connect();
  try {
    await client.query("select pg_stat_force_next_flush()");
    await Promise.all(
      Array.from({ length: pool.idleCount }, () => pool.query("select pg_stat_force_next_flush()")),
    );
    await until(async () => (await countOf(pool, `${others} and state <> 'idle'`)) === 0);
    const { rows } = await client.query<{ n: number }>(
      "select deadlocks::int as n from pg_stat_database where datname = current_database()",
    );
    return rows[0]!.n;
  } finally {
    client.release();
  }
}

test("an erasure gives way to a worker that has locked the slot, and then needs the message", async (t) => {
  const { options, closing, pool, admin } = await shop(t);
  const consumer = closing(defineConsumer({ ...options, routes: { orders: { handler() {} } } }));
  await consumer.runDue({ timeLimitMs: 60_000 });
  await consumer.route("orders").accept({ ...message("a"), payload: email });
  const worker = await pool.connect();
  try {
    await worker.query("begin; select from inbox.slot for no key update");
    const erasure = admin.erase("shop", identity("a"), ann, { discard: true });
    await until(async () => (await countOf(pool, blocked)) > 0);
    await worker.query("select from inbox.waiting for update; commit");
    assert.equal((await erasure).bodies, 1);
  } finally {
    worker.release();
  }
  assert.equal(await deadlocksIn(pool), 0);
});

test("a relay locks its reports in the order of an erasure, whatever the order of its destinations", async (t) => {
  const { pool, store } = await shop(t);
  const counts = {
    sent: 0,
    failed: 0,
    inHand: 0,
    pausedForMs: undefined,
    lastSentMs: undefined,
    lastError: undefined,
  };
  const reports = ["sms", "mail"].map((destination) => ({ ...counts, destination, producer: "shop" }));
  const id = crypto.randomUUID();
  await reportDestinations(store, id, reports, false);
  const erasure = await pool.connect();
  try {
    await erasure.query("begin; select from inbox.worker where queue = '>mail' for update");
    const report = reportDestinations(store, id, reports, false);
    await until(async () => (await countOf(pool, blocked)) > 0);
    await erasure.query("select from inbox.worker where queue = '>sms' for update nowait; commit");
    await report;
  } finally {
    erasure.release(true);
  }
});

test("erasures beside a busy relay and busy workers leave nothing, and cause no deadlock", async (t) => {
  const { options, closing, pool, admin } = await shop(t);
  const names = ["webhook", "sms", "mail", "fax"];
  const destination = {
    history: "7d",
    deliver(effect: { digest: string; text(): string | null }) {
      return effect.digest < "2" ? refused(new Error(`550 ${effect.text()}`)) : sent(effect.text());
    },
  };
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        orders: {
          history: "7d",
          handler(one, { outbox }) {
            for (const destination of names) outbox.send({ destination, payload: one.text() });
          },
        },
      },
      destinations: Object.fromEntries(names.map((name) => [name, destination])),
    }),
  );
  const service = await consumer.start(quietly);
  const erase = () => admin.eraseMatching("shop", { text: email }, ann, { atMost: 10_000, discard: true });
  async function discardRefused(): Promise<void> {
    for (const { id } of await admin.listQuarantine({ status: "open" }))
      await admin.decide("discard", id, ann);
  }
  for (let round = 0; round < 15; round++) {
    for (let n = 0; n < 20; n++)
      await consumer
        .route("orders")
        .accept({ ...message(`${round}/${n}`, `key-${n % 5}`), payload: n % 2 ? email : "bob" });
    await Promise.all([erase(), erase(), discardRefused()]);
  }
  await until(async () => (await discardRefused(), (await erase()).isComplete));
  await until(async () => (await admin.countWaiting({ consumer: "shop" })) === 0);
  await service.stop();
  await consumer.close();
  assert.equal(await deadlocksIn(pool), 0);
  assert.deepEqual(await leftIn(pool, email), []);
  assert.equal(await countOf(pool, "inbox.inbox_history where consumer = 'shop' and payload = 'bob'"), 150);
});
