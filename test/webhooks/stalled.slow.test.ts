// A migration has locked the table of a route.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import { defineConsumer, sql, type Message, type RouteDefinition } from "../../src/index.ts";
import { stripe } from "../../src/senders.ts";
import { books, message, quietly, shop } from "../consumer/support.ts";
import { cases, signed } from "../senders/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";

const pools = {
  pg: (url: string, max: number) => new pg.Pool({ connectionString: url, max }),
  "postgres.js": (url: string, max: number) => postgresJs(url, { max }),
};
const pay = ({ id }: Message) => sql`insert into public.payment values (${id})`;
const paying = (more: Partial<RouteDefinition> = {}): RouteDefinition => ({
  webhook: stripe({ secret: cases.stripe.secret, storeAfterMs: 600_000 }),
  handler: pay,
  keyless: "parallel",
  sharesEvents: false,
  ...more,
});

async function locked(
  t: TestContext,
  routes: Record<string, RouteDefinition>,
  pool: (url: string) => unknown,
  // Only COMMIT needs the table `account`.
  table: "payment" | "account" = "payment",
) {
  const place = await shop(t);
  await place.pool.query(`
    create table public.account (id int primary key);
    insert into public.account values (1);
    create table public.payment (id text primary key, account int default 1 references public.account initially deferred)`);
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      pool: (() => pool(place.url)) as never,
      connectTimeoutMs: 180_000,
      routes,
    }),
  );
  const service = await consumer.start(quietly);
  const migration = new pg.Client(place.url);
  await migration.connect();
  await migration.query(`begin; lock table public.${table}`);
  const unlock = () => migration.end();
  onTestEnd(t, unlock);
  const count = async (from: string) => (await place.pool.query(`select from ${from}`)).rowCount!;
  const blocked = () =>
    count(
      `pg_locks where relation = 'public.${table}'::regclass and not granted and database = (select oid from pg_database where datname = current_database())`,
    );
  let sent = 0;
  const send = async (route = "pay") =>
    (await consumer.route(route).fetch(signed(cases.stripe, { json: { id: `evt_${++sent}` } }))).status;
  return {
    ...place,
    consumer,
    service,
    unlock,
    blocked,
    send,
    /** Sends these many webhooks, of which `running` get a transaction. */
    async stall(webhooks: number, running: number, route?: string) {
      const before = await blocked();
      const answers = Promise.all(Array.from({ length: webhooks }, () => send(route)));
      await until(blocked, (now) => now >= before + running);
      return { answers };
    },
    allArePaid: () =>
      until(
        () => count("public.payment"),
        (paid) => paid === sent,
      ),
  };
}

for (const [driver, max, running] of [
  ["pg", 1, 1],
  ["pg", 2, 2],
  ["pg", 10, 10],
  ["postgres.js", 10, 9],
] as const)
  test(`a webhook is stored while handlers hold ${running} of ${max} connections of ${driver}`, async (t) => {
    const webhook = stripe({ secret: cases.stripe.secret, storeAfterMs: 2_000 });
    const { stall, send, blocked, unlock, allArePaid } = await locked(
      t,
      { pay: paying({ webhook }) },
      (url) => pools[driver](url, max),
    );
    const { answers } = await stall(max + 2, running);
    assert.deepEqual([await send(), await blocked()], [202, running]);
    await unlock();
    await Promise.all([answers, allArePaid()]);
  });

for (const driver of ["pg", "postgres.js"] as const)
  test(`two stalled routes leave room for a third, with ${driver}`, async (t) => {
    const routes = { pay: paying(), refund: paying(), mail: { handler: books("mail") } };
    const { stall, consumer, unlock, allArePaid } = await locked(t, routes, (url) => pools[driver](url, 10));
    const stalled = [await stall(12, driver === "pg" ? 8 : 7), await stall(12, 1, "refund")];
    assert.equal((await consumer.route("mail").process(message("m"))).outcome, "applied");
    await unlock();
    await Promise.all([...stalled.map(({ answers }) => answers), allArePaid()]);
  });

for (const [driver, lanes, running] of [
  ["pg", undefined, 9],
  ["pg", 2, 9],
  ["postgres.js", undefined, 8],
] as const)
  test(`a route whose COMMITs wait for a lock keeps to ${running} connections of ${driver}, with lanes: ${lanes}`, async (t) => {
    const webhook = stripe({ secret: cases.stripe.secret, storeAfterMs: 2_000 });
    const routes = { pay: paying({ webhook, lanes }), mail: { handler: books("mail") } };
    const { stall, send, blocked, consumer, unlock, allArePaid } = await locked(
      t,
      routes,
      (url) => pools[driver](url, 10),
      "account",
    );
    const { answers } = await stall(24, running);
    assert.deepEqual([await send(), await blocked()], [202, running]);
    assert.equal((await consumer.route("mail").process(message("m"))).outcome, "applied");
    await unlock();
    await Promise.all([answers, allArePaid()]);
  });

test("stated lanes leave postgres.js its connection for storing", async (t) => {
  const webhook = stripe({ secret: cases.stripe.secret, storeAfterMs: 2_000 });
  const routes = { pay: paying({ webhook, lanes: 5 }), refund: paying({ lanes: 5 }) };
  const { stall, send, unlock, allArePaid } = await locked(t, routes, (url) => pools["postgres.js"](url, 10));
  const stalled = [await stall(6, 5, "refund"), await stall(6, 4)];
  assert.equal(await send(), 202);
  await unlock();
  await Promise.all([...stalled.map(({ answers }) => answers), allArePaid()]);
});

test("a route with a neighbour still gets both connections of a pool of two", async (t) => {
  const routes = { pay: paying(), refund: paying() };
  const { stall, blocked, unlock, allArePaid } = await locked(t, routes, (url) => pools.pg(url, 2));
  const { answers } = await stall(2, 2);
  assert.equal(await blocked(), 2);
  await unlock();
  await Promise.all([answers, allArePaid()]);
});

test("lanes also limit the statements that a handler returns", async (t) => {
  const webhook = stripe({ secret: cases.stripe.secret, storeAfterMs: 2_000 });
  const { stall, send, blocked, unlock, allArePaid } = await locked(
    t,
    { pay: paying({ webhook, lanes: 2 }) },
    (url) => pools.pg(url, 10),
  );
  const { answers } = await stall(8, 2);
  assert.deepEqual([await send(), await blocked()], [202, 2]);
  await unlock();
  await Promise.all([answers, allArePaid()]);
});

test("a stop rolls back the webhooks that wait for the table, and stores them", async (t) => {
  const handler: RouteDefinition["handler"] = async (one, { tx }) => void (await tx.query(pay(one)));
  const routes = { pay: paying(), refund: paying({ handler }) };
  const { stall, consumer, service, admin, unlock, allArePaid } = await locked(t, routes, (url) =>
    pools.pg(url, 10),
  );
  const stalled = [await stall(2, 2), await stall(2, 2, "refund")];
  await service.stop();
  assert.deepEqual((await Promise.all(stalled.map(({ answers }) => answers))).flat(), [503, 503, 503, 503]);
  assert.deepEqual(
    (await admin.listWaiting({})).map(({ attempts }) => attempts),
    [0, 0, 0, 0],
  );
  await unlock();
  await admin.retryNow({ consumer: "shop" });
  await consumer.start(quietly);
  await allArePaid();
});

test("a stop ends no statement that is working, and none whose message it would not store", async (t) => {
  const working = paying({
    handler: (one) => sql`insert into public.booking (entry) select ${one.id} from pg_sleep(15)`,
  });
  const unkept = stripe({ secret: cases.stripe.secret, storeAfterMs: 600_000, keepFailed: false });
  const routes = { working, ask: paying({ webhook: unkept }), own: { handler: pay }, pay: paying() };
  const { stall, send, consumer, service, blocked, unlock } = await locked(t, routes, (url) =>
    pools.pg(url, 10),
  );
  const [stored, asked] = [await stall(1, 1), await stall(1, 1, "ask")];
  const [worked, processed] = [send("working"), consumer.route("own").process(message("m"))];
  await until(blocked, (count) => count === 3);
  const stopped = service.stop();
  assert.deepEqual([await stored.answers, await worked, await blocked()], [[503], 204, 2]);
  await unlock();
  assert.deepEqual([await asked.answers, (await processed).outcome], [[204], "applied"]);
  await stopped;
});

test("a stop ends a statement that has outlasted its handler, and stores the webhook", async (t) => {
  const handler: RouteDefinition["handler"] = async (_, { tx }) =>
    void (await tx.query("select pg_sleep(600)"));
  const routes = { pay: paying({ handler, handlerTimeoutMs: 1_000 }), other: paying() };
  const { send, pool, service, admin } = await locked(t, routes, (url) => pools.pg(url, 10));
  const answer = send();
  const sleeping =
    "select from pg_stat_activity where wait_event = 'PgSleep' and datname = current_database()";
  await until(async () => (await pool.query(sleeping)).rowCount === 1);
  await service.stop();
  assert.deepEqual([(await answer) >= 500, (await admin.listWaiting({})).length], [true, 1]);
});
