import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { sql as drizzleSql } from "drizzle-orm";
import { drizzle as drizzleOnPg } from "drizzle-orm/node-postgres";
import { drizzle } from "drizzle-orm/postgres-js";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { ignore } from "../../src/errors.ts";
import { defineConsumer, detached, ignored, type MessageHandler } from "../../src/index.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { gate, until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";

const write = "insert into public.booking (entry) values ('outside')";
type Shop = Awaited<ReturnType<typeof shop>>;
type Handlers = Readonly<Record<string, MessageHandler>>;

const refusal = /writes outside its transaction: insert into public.booking at \S*own-pool\.test\.ts:\d+:\d+/;

/** Checks that each `refused` handler writes nothing and is kept until its fix, and that each `allowed` handler is applied. */
async function judge(
  own: Shop,
  pool: { end(): unknown } | (() => { end(): unknown }),
  { refused, allowed }: Record<"refused" | "allowed", Handlers>,
): Promise<void> {
  let isFixed = false;
  const handler: MessageHandler = (given, context) =>
    isFixed ? books("fixed")(given, context) : (refused[given.id] ?? allowed[given.id]!)(given, context);
  const consumer = own.closing(
    defineConsumer({ ...own.options, pool, routes: { a: { handler, transactions: "own" } } }),
  );
  for (const id of Object.keys(refused)) {
    const { outcome, error } = await consumer.route("a").process(message(id));
    assert.equal(outcome, "rejected", id);
    assert.match(String(error), refusal, id);
  }
  assert.deepEqual(await own.bookings(), []);
  for (const id of Object.keys(allowed)) {
    const { outcome, error } = await consumer.route("a").process(message(id));
    assert.deepEqual([outcome, error], ["applied", undefined], id);
  }
  // All allowed handlers write one row.
  assert.equal((await own.pool.query("delete from public.booking")).rowCount, Object.keys(allowed).length);
  isFixed = true;
  await own.retryAll();
  await consumer.start(quietly);
  const fixed = Object.keys(refused).map((id) => `fixed: ${id}`);
  assert.deepEqual((await own.booked(fixed.length)).toSorted(), fixed.toSorted());
}

/** Handlers that are the same for each driver. */
async function common(t: TestContext, own: Shop, query: (text: string) => PromiseLike<unknown>) {
  await own.pool.query(`create function public.book() returns void language sql as $$ ${write} $$`);
  let onTimer: (() => void) | undefined;
  const timer = setInterval(() => {
    if (onTimer !== undefined) void query(write).then(onTimer);
    onTimer = undefined;
  }, 5);
  onTestEnd(t, () => clearInterval(timer));
  const refused: Handlers = {
    returned: () => query(write),
    awaited: async () => void (await query(write)),
    swallowed: async () => void (await query(write).then(ignore, ignore)),
    ignored: () => query(write).then(ignore, () => ignored("It exists.")),
    replaced: () => query(write).then(ignore, () => Promise.reject(new Error("Another error."))),
    all: () => Promise.all([query(write), query(write)]),
  };
  const allowed: Handlers = {
    async floating() {
      const written = gate();
      void query(write).then(written.open);
      await written.opened;
    },
    tx: async (_, { tx }) => void (await tx.query(write)),
    function: async () => void (await query("select public.book()")),
    detached: async () => void (await detached(() => query(write))),
    afterCommit: (_, { afterCommit }) => afterCommit(() => query(write)),
    timer: () => new Promise<void>((resolve) => (onTimer = resolve)),
  };
  return { refused, allowed };
}

for (const kind of ["fixed", "made"] as const)
  test(`an awaited write through the consumer's ${kind} pool of pg, or any other, is refused`, async (t) => {
    const own = await shop(t);
    const pool = kind === "fixed" ? own.pool : new pg.Pool({ connectionString: own.url });
    const other = new pg.Pool({ connectionString: own.url });
    onTestEnd(t, () => other.end());
    const { refused, allowed } = await common(t, own, (text) => pool.query(text));
    await judge(own, kind === "fixed" ? pool : () => pool, {
      refused: {
        "Drizzle on the pool": async () => void (await drizzleOnPg(pool).execute(drizzleSql.raw(write))),
        ...refused,
        client: () => inTransaction(pool, (client) => client.query({ text: write })),
        other: async () => void (await other.query(write)),
        "client of another pool": () => inTransaction(other, (client) => client.query(write)),
      },
      allowed: { ...allowed, callback: () => new Promise((resolve) => pool.query(write, resolve)) },
    });

    const routes = { joined: { handler: books("joined") } };
    const joined = own.closing(defineConsumer({ ...own.options, pool, routes })).route("joined");
    await inTransaction(pool, async (client) => {
      await joined.processInTransaction(client, message("joined"), () => client.query(write));
    });
    assert.equal((await own.bookings()).at(-1), "outside");
  });

for (const [version, connect] of [
  [3, postgresJs],
  [4, postgresJs4 as never],
] as const)
  test(`an awaited write through any client of postgres.js ${version} is refused`, async (t) => {
    const own = await shop(t);
    const [client, other] = [connect(own.url), connect(own.url)];
    onTestEnd(t, async () => void (await Promise.all([client.end(), other.end()])));
    const { refused, allowed } = await common(t, own, (text) => client.unsafe(text));
    await judge(own, client, {
      refused: {
        ...refused,
        template: async ({ id }) => void (await client`insert into public.booking (entry) values (${id})`),
        other: async () => void (await other`insert into public.booking (entry) values ('other')`),
        "transaction of another client": () => other.begin(async (tx) => void (await tx.unsafe(write))),
        async reserved() {
          const reserved = await other.reserve();
          await reserved.unsafe(write).finally(() => reserved.release());
        },
        begin: () =>
          client.begin(async (tx) => void (await tx`insert into public.booking (entry) values ('a')`)),
      },
      allowed: {
        ...allowed,
        builtEarly(_, { afterCommit }) {
          const unsent = client.unsafe(write);
          afterCommit(() => unsent);
        },
      },
    });
  });

test("a branch that goes on after a refusal cannot write through the pool either", async (t) => {
  const { options, closing, pool, bookings } = await shop(t);
  const ended = gate();
  const refused = Promise.withResolvers<unknown>();
  async function late(): Promise<void> {
    await ended.opened;
    await pool.query(write).then(() => refused.resolve("written"), refused.resolve);
  }
  const handler = () => Promise.all([pool.query(write), late()]);
  const route = closing(defineConsumer({ ...options, pool, routes: { a: { handler } } })).route("a");
  assert.equal((await route.process(message("m"))).outcome, "rejected");
  ended.open();
  assert.match(String(await refused.promise), refusal);
  assert.deepEqual(await bookings(), []);
});

test("a callback of the application may write on a connection that a running handler has opened", async (t) => {
  const { options, closing, url, bookings } = await shop(t);
  const pool = new pg.Pool({ connectionString: url, maxUses: 2 });
  const [read, written] = [gate(), gate()];
  async function handler(): Promise<void> {
    await Promise.all([1, 2, 3, 4].map(() => pool.query("select 1")));
    read.open();
    await written.opened;
  }
  const route = closing(defineConsumer({ ...options, pool: () => pool, routes: { a: { handler } } })).route(
    "a",
  );
  const processed = route.process(message("m"));
  await read.opened;
  pool.query("select 1", () => pool.query(write, written.open));
  assert.deepEqual([(await processed).outcome, await bookings()], ["applied", ["outside"]]);
});

for (const driver of ["pg", "postgres.js"])
  test(`${driver}: a handler may call accept and process, and their callbacks may write through the pool`, async (t) => {
    const own = await shop(t);
    const pool = driver === "pg" ? new pg.Pool({ connectionString: own.url }) : postgresJs(own.url);
    const inner: MessageHandler = (_, { afterCommit }) =>
      afterCommit(() => (pool instanceof pg.Pool ? pool.query(write) : pool.unsafe(write)));
    async function handler(): Promise<void> {
      await consumer.route("inner").process(message("processed"));
      await consumer.route("inner").accept(message("accepted"));
      await until(own.bookings, ({ length }) => length === 2);
    }
    const routes = { outer: { handler }, inner: { handler: inner } };
    const consumer = own.closing(defineConsumer({ ...own.options, pool: () => pool, routes }));
    await consumer.start(quietly);
    const { outcome, error } = await consumer.route("outer").process(message("outer"));
    assert.deepEqual([outcome, error], ["applied", undefined]);
  });

test("a handler that writes through db on postgres.js is not refused, and a dry run shows its values", async (t) => {
  const { options, closing, url, bookings } = await shop(t);
  const base = { ...options, pool: () => postgresJs(url) };
  const withDrizzle = defineConsumer({
    ...base,
    orm: (pool) => drizzle(pool),
    routes: {
      a: {
        handler: ({ id }, { db }) =>
          db.execute(drizzleSql`insert into public.booking (entry) values (${id})`),
      },
    },
  });
  const alone = defineConsumer({
    ...base,
    orm: (pool) => pool,
    routes: {
      a: {
        async handler({ id }, { db }) {
          await db.unsafe("insert into public.booking (entry) values ($1)", [id]);
          await db`update public.booking set ${db("entry")} = entry ${db`where entry = ${id}`}`;
        },
      },
    },
  });
  for (const [at, consumer] of [withDrizzle, alone].entries()) {
    const route = closing(consumer).route("a");
    assert.equal((await route.process(message(`m${at}`))).outcome, "applied");
    const { statements } = await route.dryRun(message("dry"), { values: true });
    assert.deepEqual(
      statements.map(({ values }) => values),
      Array(at + 1).fill(['"dry"']),
    );
  }
  assert.deepEqual(await bookings(), ["m0", "m1"]);
});
