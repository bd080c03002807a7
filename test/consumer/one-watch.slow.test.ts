import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import {
  defineConsumer,
  formats,
  quarantine,
  retryIn,
  type Consumer,
  type MessageHandler,
} from "../../src/index.ts";
import { dueSources } from "../../src/store/queue/due-sources.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";

const names = Array.from({ length: 12 }, (_, i) => `r${i}`);
const routes = Object.fromEntries(names.map((name) => [name, { handler: books(name) }]));

for (const tenants of [[], ["a", "b"]])
  test(`twelve routes have one listener and one worker's row, with ${tenants.length} tenants' schemas`, async (t) => {
    const { options, closing, pool, booked } = await shop(t, tenants);
    const schemas = tenants.length > 0 && { schema: () => "tenant_b" };
    const consumer = closing(defineConsumer({ ...options, ...schemas, routes }));
    const service = await consumer.start(quietly);
    const workers = async () =>
      (
        await pool.query<{ takes: string[] }>(
          "select report -> 'takes' as takes from inbox.worker where source = '' and closed_at is null",
        )
      ).rows.map(({ takes }) => takes);
    await until(workers, (all) => all[0]?.length === names.length);
    const listeners = async () =>
      (
        await pool.query(
          "select from pg_stat_activity where datname = current_database() and query ilike 'listen %'",
        )
      ).rowCount;
    await until(listeners);
    // No notification tells of these.
    const other = closing(defineConsumer({ ...options, ...schemas, routes }));
    const client = await pool.connect();
    await client.query("begin");
    for (const name of ["r3", "r11"]) await other.route(name).acceptInTransaction(client, message(name, "k"));
    await client.query("commit").finally(() => client.release());
    assert.deepEqual((await booked(2)).sort(), ["r11: r11", "r3: r3"]);
    assert.deepEqual([await workers(), await listeners()], [[names.toSorted()], 1]);
    await service.stop();
    assert.deepEqual(await workers(), []);
  });

test("while nothing waits, one statement looks for all routes, and only a route with a message takes", async (t) => {
  const { url, options, closing, booked } = await shop(t);
  const sent: string[] = [];
  class Client extends pg.Client {
    override query(...given: unknown[]): never {
      sent.push(JSON.stringify(given[0], (_, value: unknown) => (value === this ? undefined : value)) ?? "");
      return (super.query as (...all: unknown[]) => never)(...given);
    }
  }
  const pool = () => new pg.Pool({ connectionString: url, Client });
  const consumer: Consumer = closing(defineConsumer({ ...options, pool, routes }));
  await consumer.start(quietly);
  const count = (word: string): number => sent.filter((text) => text.includes(word)).length;
  // Each worker takes three times at its start.
  await until(() => count("take_spread") >= 3 * names.length && count("hasUnread") >= 2);
  sent.length = 0;
  await until(() => count("hasUnread") >= 4);
  assert.equal(count("take_spread"), 0);
  await consumer.route("r5").accept(message("m"));
  await booked(1);
  // If the message is gone before the poll has found its route, the first route looks for keys to clear away.
  assert.deepEqual(
    sent.filter((text) => text.includes("take_spread") && !/\br[05]\b/.test(text)),
    [],
  );
});

test("a pause is logged once for all routes, and a retried delivery is read again by its own", async (t) => {
  const { options, closing, admin, logged, booked, retryAll } = await shop(t);
  let isReadable = false;
  const format = formats.custom(() => {
    if (!isReadable) throw new Error("It has no id.");
    return { producer: "shop", id: "late" };
  });
  const hook = { webhook: { keepFailed: true, verify: false }, format, handler: books("hook") } as const;
  const never = { handler: () => quarantine("It is not for this route.") };
  const consumer = closing(defineConsumer({ ...options, routes: { ...routes, never, hook } }));
  await consumer.start(quietly);
  const request = new Request("http://localhost/", { method: "POST", body: "{}" });
  assert.equal((await consumer.route("hook").fetch(request)).status, 202);
  const decider = { by: "ann", why: "a migration" };
  await admin.pause("shop", decider);
  await until(() => logged.some((line) => line.includes("is paused")));
  isReadable = true;
  await retryAll();
  await admin.resume("shop", decider);
  assert.deepEqual(await booked(1), ["hook: late"]);
  assert.equal(logged.filter((line) => line.includes("is paused")).length, 1);
});

test("the poll wakes no route whose messages are not due yet", async (t) => {
  const { options, closing, store } = await shop(t);
  const later = { handler: () => retryIn(3_600_000) };
  const consumer = closing(
    defineConsumer({ ...options, routes: { later, keyed: later, now: later, none: later } }),
  );
  await consumer.route("later").accept(message("l"));
  await consumer.route("keyed").accept(message("k", "alice"));
  const due = () => dueSources(store, "shop", ["later", "keyed", "now", "none"]);
  assert.deepEqual((await due()).toSorted(), ["keyed", "later"]);
  await until(
    () => consumer.runDue({ timeLimitMs: 120_000 }).then(due),
    ({ length }) => length === 0,
  );
  await consumer.route("now").accept(message("n"));
  assert.deepEqual(await due(), ["now"]);
});

test("with many schemas, runs that come and go do not keep the scan from another tenant's retry", async (t) => {
  const { options, closing, booked, bookings } = await shop(t, ["a", "b", "c"]);
  let isFirst = true;
  const handler: MessageHandler = (...given) =>
    isFirst ? ((isFirst = false), retryIn(1_500)) : books("retried")(...given);
  const consumer: Consumer = closing(
    defineConsumer({ ...options, schema: () => "tenant_c", routes: { ...routes, later: { handler } } }),
  );
  await consumer.start(quietly);
  await consumer.route("later").accept(message("m"));
  await until(async () => {
    const run = await consumer.route("r0").run(() => memoryBroker().source);
    await sleep(100);
    await run.stop();
    return (await bookings()).length > 0;
  });
  assert.deepEqual(await booked(1), ["retried: m"]);
});
