import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import postgresJs from "postgres";
import { createLog } from "../../src/observe/log.ts";
import { keepLog } from "../support/log.ts";
import { isPoolBusy } from "../../src/store/drivers/pool-busy.ts";
import { createStoreWatch } from "../../src/inbox/outage/store-watch.ts";
import { busyLoop } from "../../src/util/busy-loop.ts";
import { receiveMessage } from "../../src/message/create-message.ts";
import { HeldWebhooks } from "../../src/webhooks/keep/held-webhooks.ts";
import { Peak } from "../../src/webhooks/keep/peak.ts";
import { listen, testInbox } from "../inbox/support.ts";
import { gate, until } from "../support/wait.ts";
import { fail, senders, vendorShop } from "./kept-support.ts";

const range = (from: number, count: number) => Array.from({ length: count }, (_, n) => from + n);

for (const [driver, pool] of Object.entries({
  pg: (url: string) => new pg.Pool({ connectionString: url, max: 5 }),
  "postgres.js": (url: string) => postgresJs(url, { max: 5 }),
}))
  test(`in a peak, no transaction is spent on an answered request, and the excess is stored at once, with ${driver}`, async (t) => {
    const webhook = senders["sends once"]({ secret: "s", storeAfterMs: 6_000 });
    const more = { pool: () => pool(shop.url), connectTimeoutMs: 180_000 };
    const shop: Awaited<ReturnType<typeof vendorShop>> = await vendorShop(t, { webhook }, more);
    const replica = shop.replica();
    await replica.start();
    const [begun, claims] = [listen(t, "begun", "shop"), listen(t, "claimed", "shop")];
    const { opened, open } = gate();
    let runs = 0;
    // One handler ends while the others wait, so the pool is busy, and not stalled.
    shop.state.trouble = () => (++runs === 1 ? sleep(3_500) : opened);
    const send = (n: number) => replica.status(n, { key: `k${n}` });
    const first = range(0, 20).map(send);
    await until(async () => (await shop.waiting()).length + runs >= 20);

    const waited = begun.length;
    const second = await Promise.all(range(20, 30).map(send));
    assert.deepEqual(second, Array(30).fill(202));
    // One request tries to begin, and so do the worker's three other lanes.
    assert.ok(begun.length - waited <= 5, `${begun.length - waited} have asked for a connection`);

    open();
    await Promise.all([...first, shop.booked(50)]);
    assert.deepEqual([claims.length, runs], [50, 50]);
    for (const n of range(50, 5)) assert.equal(await send(n), 204);
    assert.deepEqual(await Promise.all(range(55, 3).map(send)), [204, 204, 204]);
  });

test("webhooks that are stored in a peak keep the order of their key", async (t) => {
  const webhook = senders["sends once"]({ secret: "s", storeAfterMs: 4_000 });
  const shop = await vendorShop(t, { webhook }, { connectTimeoutMs: 180_000 });
  const replica = shop.replica();
  await replica.start();
  const { opened, open } = gate();
  let runs = 0;
  shop.state.trouble = () => (++runs === 1 ? sleep(2_500) : opened);
  await Promise.any(
    range(100, 20).map(async (n) => assert.equal(await replica.status(n, { key: `k${n}` }), 202)),
  );
  // The first of these tries to begin, and waits for a connection. The second is stored at once.
  const first = replica.status(1);
  await sleep(300);
  assert.deepEqual(await Promise.all([first, replica.status(2)]), [202, 202]);
  open();
  assert.deepEqual(
    (await shop.booked(22)).filter((entry) => entry.length === 2),
    ["a1", "a2"],
  );
});

test("a peak begins with the tenth late request, and ends after five requests have begun in a row, or after ten seconds", (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const peak = new Peak();
  const scout = (result: "begun" | "stored") => {
    const request = {};
    assert.deepEqual([peak.admits(request), peak.admits({})], [true, false]);
    peak.tried(request, result);
  };
  assert.equal(
    range(0, 10)
      .map(() => peak.late())
      .indexOf(true),
    9,
  );
  for (const result of ["begun", "begun", "stored", "begun", "begun", "begun", "begun", "begun"] as const)
    scout(result);
  assert.equal(peak.isOn, false);
  assert.equal(peak.late(), true);
  now += 10_000;
  assert.deepEqual([peak.isOn, peak.late()], [false, false]);
});

test("requests are refused only while the held bytes are over the limit, and the oldest has waited five seconds", (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const held = new HeldWebhooks(1024 * 1024);
  const webhookOf = (bytes: number) => [
    receiveMessage({ producer: "p", id: "m", payload: Buffer.alloc(bytes) }),
  ];
  const [small, large] = [webhookOf(10), webhookOf(600_000)];
  const releases = [held.hold(small), held.hold(large), held.hold(large)];
  assert.equal(held.isFull, false);
  now += 5_000;
  const afterEach = releases.toReversed().map((release) => [held.isFull, release()][0]);
  assert.deepEqual([...afterEach, held.isFull], [true, true, false, false]);
});

test("a pool whose connections change hands is busy, and that is no outage", async (t) => {
  const { store, pool } = await testInbox(t, {}, { max: 1 });
  const held = await store.connect();
  const next = store.connect();
  const late = store.connect(1_000).catch((error: unknown) => error);
  await sleep(600);
  held.release();
  const busy = await late;
  const silent = await store.connect(200).catch((error: unknown) => error);
  (await next).release();
  assert.deepEqual([isPoolBusy(busy), isPoolBusy(silent)], [true, false]);

  const { logger, logged } = keepLog();
  const log = createLog(logger);
  const watch = createStoreWatch(
    { store, name: {}, settings: { log } } as never,
    new AbortController().signal,
  );
  const waiting = watch.wait(busy);
  assert.deepEqual([watch.away(), await waiting], [false, true]);
  assert.match(logged.join(), /^warn: The pool is busy/);
  await pool.query("select");
});

test("handlers rest only if the event loop has not been idle, and go on when it has", async () => {
  await sleep(250);
  assert.equal(busyLoop.rest(), undefined);
  for (const end = performance.now() + 250; performance.now() < end;) await nextTurn();
  const resting = busyLoop.rest();
  assert.ok(resting instanceof Promise);
  await resting;
  await sleep(250);
  assert.equal(busyLoop.rest(), undefined);
});

test("a new webhook reads at most 100 of its key's stored webhooks, and is applied by the worker behind more", async (t) => {
  const shop = await vendorShop(t);
  const replica = shop.replica();
  shop.state.trouble = (id) => (id === "good" ? undefined : fail());
  await replica.status("bad");
  await shop.pool.query(`
    insert into inbox.waiting
    select r.* from inbox.waiting w, generate_series(1, 400) n, jsonb_populate_record(w, jsonb_build_object(
      'position', nextval('inbox.position'), 'digest', md5(n::text), 'failed_deliveries', null, 'attempts', 1)) r`);
  const { rows } = await shop.pool.query<{ read: number }>(`
    with before as materialized (select idx_tup_fetch as n from pg_stat_xact_user_tables where relid = 'inbox.waiting'::regclass),
         line as materialized (select inbox.webhooks_ahead('shop', '{a}', '{""}', '{k}') as webhooks from before)
    select (pg_stat_get_xact_tuples_fetched('inbox.waiting_key'::regclass))::int as read from line where webhooks like '%"untried"%'`);
  assert.ok(rows[0]!.read >= 100 && rows[0]!.read < 200, `${rows[0]!.read} rows`);
  await replica.start();
  assert.equal(await replica.status("good"), 202);
  assert.deepEqual(await shop.booked(1), ["agood"]);
});
