// `verify` and `principal` query the consumer's database.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { unlessThrows, type ArrivedRequest } from "../../src/http.ts";
import { defineConsumer, formats, sql, type Query } from "../../src/index.ts";
import { books, message, quietly, shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { faultProxy } from "../support/fault-proxy.ts";
import { pgbouncerPath, startPgbouncer } from "../support/pgbouncer.ts";
import { gate, inTime, until } from "../support/wait.ts";

const pools = {
  pg: (url: string, max: number) => new pg.Pool({ connectionString: url, max }),
  "postgres.js": (url: string, max: number) => postgresJs(url, { max, onnotice: () => undefined }),
};

const formatOf = (producer: string) => formats.json({ producer, idPath: "/id", keyPath: "/id" });

async function principal({ headers, query }: ArrivedRequest) {
  const token = headers.get("token") ?? "";
  return (await query<{ tenant: string }>(sql`select tenant from caller where token = ${token}`)).rows[0];
}

const request = (id: string, token: string, url = "http://127.0.0.1/") =>
  new Request(url, { method: "POST", headers: { token }, body: JSON.stringify({ id }) });

interface Setting {
  readonly pool: (url: string, max: number) => pg.Pool | postgresJs.Sql;
  readonly max?: number;
  readonly isPooled?: boolean;
  readonly hasSchemas?: boolean;
}

async function api(t: TestContext, { pool, max = 1, isPooled, hasSchemas }: Setting) {
  const place = await shop(t, hasSchemas ? ["acme"] : []);
  await place.pool.query("create table caller as select 'known' as token, 'acme' as tenant");
  const url = new URL(isPooled ? await startPgbouncer(t, place.url) : place.url);
  const proxy = await faultProxy(t, { host: url.hostname, port: Number(url.port) });
  url.host = `${proxy.host}:${proxy.port}`;
  const hold = gate();
  const seen = { holding: 0, found: 0, asked: 0, query: undefined as Query | undefined };
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      pool: () => pool(url.href, max),
      schema: hasSchemas ? ({ tenant }) => `tenant_${tenant}` : undefined,
      routes: {
        pay: {
          format: formatOf("pay"),
          handler: books("pay"),
          webhook: {
            keepFailed: true,
            storeAfterMs: 100,
            async principal(arrived) {
              seen.asked++;
              seen.query = arrived.query;
              const found = await principal(arrived);
              if (found) seen.found++;
              return found;
            },
          },
        },
        checked: {
          format: formatOf("checked"),
          tenant: "acme",
          handler: books("checked"),
          webhook: {
            keepFailed: true,
            storeAfterMs: 100,
            verify: unlessThrows(async ({ headers, query }) => {
              await query("select $1::uuid", [headers.get("token")]);
            }),
          },
        },
        slow: { handler: () => (seen.holding++, hold.opened) },
      },
    }),
  );
  onTestEnd(t, hold.open);
  const send = async (id: string, token: string, route: "pay" | "checked" = "pay") =>
    (await consumer.route(route).fetch(request(id, token))).status;
  async function fillPool() {
    const held = consumer.route("slow").process({ ...message("slow"), tenant: "acme" });
    await until(() => seen.holding);
    return () => (hold.open(), held);
  }
  /** Makes the lookups of `pay` wait. */
  async function lockCallers() {
    const client = await place.pool.connect();
    await client.query("begin; lock table caller");
    let unlocked: Promise<void> | undefined;
    const unlock = () => (unlocked ??= client.query("commit").then(() => client.release()));
    onTestEnd(t, unlock);
    return unlock;
  }
  const blocked = async () =>
    (await place.pool.query("select from pg_locks where relation = 'caller'::regclass and not granted"))
      .rowCount;
  return { ...place, consumer, proxy, seen, send, fillPool, lockCallers, blocked };
}

const uuid = "6f1c2d4e-0000-4000-8000-000000000000";

for (const [name, pool] of Object.entries(pools)) {
  for (const [where, setting] of Object.entries({
    "": {},
    ", through PgBouncer": { isPooled: true },
    ", with many schemas": { hasSchemas: true },
  })) {
    const skip = "isPooled" in setting && pgbouncerPath() === undefined;
    test(
      `${name}: a lookup is answered while a handler has the only connection${where}`,
      { skip },
      async (t) => {
        const { send, seen, fillPool, bookings, consumer, proxy } = await api(t, { pool, ...setting });
        const free = await fillPool();
        const known = send("a", "known");
        await until(() => seen.found);
        assert.equal(await send("b", "unknown"), 401);
        await free();
        assert.deepEqual([await known, await bookings()], [204, ["pay: a"]]);
        await consumer.close();
        await assert.rejects(seen.query!("select 1"), /the consumer is closed/);
        await until(() => proxy.connections === 0);
      },
    );
  }

  test(`${name}: a sender gets 503 while the database is away, even if the check catches the error`, async (t) => {
    const { send, proxy, bookings } = await api(t, { pool });
    assert.deepEqual([await send("a", uuid, "checked"), await send("x", "no", "checked")], [204, 401]);
    proxy.refuses = true;
    proxy.cutAll();
    assert.deepEqual(await Promise.all([send("b", "known"), send("c", uuid, "checked")]), [503, 503]);
    proxy.refuses = false;
    assert.deepEqual([await send("b", "known"), await send("c", uuid, "checked")], [204, 204]);
    assert.deepEqual(await bookings(), ["checked: a", "pay: b", "checked: c"]);
  });

  test(`${name}: a lookup runs once although its idle connection has ended`, async (t) => {
    const { send, seen, proxy, bookings } = await api(t, { pool });
    await send("a", "unknown");
    proxy.dropReplyTo("into booking");
    await seen.query!("insert into booking (entry) values ('once')");
    proxy.cutAll();
    assert.deepEqual([await send("b", "unknown"), await bookings()], [401, ["once"]]);
  });

  test(`${name}: a lookup ends behind a locked table, and on a silent connection`, async (t) => {
    const { send, proxy, lockCallers, blocked } = await api(t, { pool });
    assert.equal(await send("a", "known"), 204);
    await lockCallers();
    proxy.goSilentAfter("::uuid");
    const all = Promise.all([send("b", "known"), send("c", uuid, "checked")]);
    assert.deepEqual([await inTime("the answers", all), await blocked()], [[503, 503], 0]);
    assert.equal(await send("c", uuid, "checked"), 204);
  });

  test(`${name}: query answers as tx.query does, and no error quotes a value`, async (t) => {
    const { send, seen, bookings } = await api(t, { pool });
    await send("a", "unknown");
    const query = seen.query!;
    const { rows, rowCount, command } = await query("select $1::int as n, null as no, array[1] as list", [7]);
    assert.deepEqual([rows, rowCount, command], [[{ n: 7, no: null, list: [1] }], 1, "SELECT"]);
    await query(sql`insert into booking (entry) values (${"kept"})`);
    await assert.rejects(query(sql`delete from booking`.expecting(2)), { code: "unexpected-row-count" });
    assert.deepEqual(await bookings(), ["kept"]);
    await assert.rejects(query("select from nowhere"), {
      code: "42P01",
      message: /"nowhere" does not exist/,
    });
    for (const text of ["select $1::uuid", "select $1::regclass", "select current_setting($1)"]) {
      const error = await query(text, ["s3cret"]).then(
        () => assert.fail(text),
        (thrown: unknown) => thrown,
      );
      assert.doesNotMatch(inspect(error, { showHidden: true, depth: 9 }), /s3cret/);
    }
    const unfit = { toString: () => assert.fail("s3cret"), toJSON: () => assert.fail("s3cret") };
    await assert.rejects(query("select $1::text", [unfit]), (error) => !inspect(error).includes("s3cret"));
    assert.equal(await send("a", "known"), 204);
  });

  test(`${name}: a flood of strangers takes two connections, and delays neither handlers nor other routes`, async (t) => {
    const { consumer, send, seen, lockCallers, blocked, bookings, logged, proxy } = await api(t, {
      pool,
      max: 3,
    });
    const service = await consumer.start({ port: 0, host: "127.0.0.1", signals: false });
    const unlock = await lockCallers();
    const url = `http://127.0.0.1:${service.port}/webhooks/pay`;
    const flood = Promise.all(
      Array.from({ length: 100 }, async (_, n) => (await fetch(request(`${n}`, `s3cret-${n}`, url))).status),
    );
    await until(async () => seen.asked === 100 && (await blocked()) === 2);
    assert.deepEqual([await send("a", uuid, "checked"), await blocked()], [204, 2]);
    await unlock();
    assert.deepEqual([new Set(await flood), await bookings()], [new Set([401]), ["checked: a"]]);
    assert.doesNotMatch(logged.join("\n"), /s3cret/);
    await service.stop();
    await until(() => proxy.connections === 0);
  });
}

test("a verified webhook is stored while handlers have the pool and strangers wait for their lookups", async (t) => {
  const { consumer, send, fillPool, lockCallers, blocked, booked } = await api(t, { pool: pools.pg });
  await consumer.start(quietly);
  const [free, unlock] = [await fillPool(), await lockCallers()];
  const flood = Promise.all(Array.from({ length: 50 }, (_, n) => send(`${n}`, "unknown")));
  await until(blocked, (count) => count === 2);
  assert.deepEqual([await send("a", uuid, "checked"), await blocked()], [202, 2]);
  await Promise.all([unlock(), free()]);
  assert.deepEqual([new Set(await flood), await booked(1)], [new Set([401]), ["checked: a"]]);
});

test("at most 1,000 lookups of a route wait", async (t) => {
  const { send, seen } = await api(t, { pool: pools.pg });
  await send("a", "unknown");
  const all = await Promise.allSettled(Array.from({ length: 1_010 }, () => seen.query!("select 1")));
  const refused = all.filter(
    (one) => one.status === "rejected" && /others were waiting/.test(String(one.reason)),
  );
  assert.equal(refused.length, 8);
});

test("a client of a package that cannot be loaded runs lookups through its pool", async (t) => {
  const pool = (url: string, max: number) => postgresJs4(url, { max }) as unknown as postgresJs.Sql;
  const { send } = await api(t, { pool });
  assert.deepEqual(await Promise.all([send("a", "known"), send("b", "unknown")]), [204, 401]);
});
