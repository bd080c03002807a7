// Writes outside a handler's transaction that must not be refused. own-pool.test.ts has the refusals.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { ignore } from "../../src/errors.ts";
import { defineConsumer, detached, ignored, sql, type MessageHandler } from "../../src/index.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { resultOf } from "../support/failed-call.ts";
import { gate, until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";

const insert = (entry: string): string => `insert into public.booking (entry) values ('${entry}')`;
const notRetried =
  /has written outside its transaction: insert into public.booking at \S*outside-writes\.test\.ts:\d+/;

interface Client {
  readonly pool: pg.Pool | postgresJs.Sql;
  readonly query: (text: string) => PromiseLike<unknown>;
  /** Sends the texts in a transaction, without waiting between them. */
  readonly transaction: (...texts: string[]) => Promise<unknown>;
}

function onPg(url: string): Client {
  const pool = new pg.Pool({ connectionString: url, max: 2, pipeline: true }).on("error", ignore);
  return {
    pool,
    query: (text) => pool.query(text),
    transaction: (...texts) =>
      inTransaction(pool, (client) => Promise.all(texts.map((text) => client.query(text)))),
  };
}

function onPostgresJs(connect: typeof postgresJs, url: string): Client {
  const pool = connect(url, { max: 2 });
  return {
    pool,
    query: (text) => pool.unsafe(text),
    transaction: (...texts) => pool.begin((tx) => texts.map((text) => tx.unsafe(text))),
  };
}

const drivers: Record<string, (url: string) => Client> = {
  pg: onPg,
  "postgres.js 3": (url) => onPostgresJs(postgresJs, url),
  "postgres.js 4": (url) => onPostgresJs(postgresJs4 as never, url),
};

/** A consumer with its own pool, and the application's pool beside it. */
async function application(t: TestContext, connect: (url: string) => Client) {
  const own = await shop(t);
  const app = connect(own.url);
  onTestEnd(t, () => app.pool.end());
  let current: MessageHandler;
  const handler: MessageHandler = (given, context) => current(given, context);
  const pool = () => connect(own.url).pool;
  const consumer = own.closing(defineConsumer({ ...own.options, pool, routes: { a: { handler } } }));
  return {
    ...own,
    consumer,
    app,
    use: (given: MessageHandler) => void (current = given),
    process(id: string, given: MessageHandler) {
      current = given;
      return consumer.route("a").process(message(id)).catch(resultOf);
    },
    /** Waits for so many rows, and empties the table. */
    async take(count: number) {
      const entries = await own.booked(count);
      await own.pool.query("delete from public.booking");
      return entries.toSorted();
    },
  };
}

for (const [name, connect] of Object.entries(drivers)) {
  test(`${name}: correct programs are not refused`, async (t) => {
    const { app, process, take } = await application(t, connect);
    const passes = async (id: string, handler: MessageHandler): Promise<void> => {
      const { outcome, error } = await process(id, handler);
      assert.deepEqual([outcome, error], ["applied", undefined], id);
    };

    await t.test("an audit line that nobody awaits or catches", async () => {
      const audit = async (): Promise<void> => void (await app.query(insert("audit")));
      await passes("audit", async (_, { tx }) => {
        void audit();
        await tx.query(insert("paid"));
      });
      assert.deepEqual(await take(2), ["audit", "paid"]);
    });

    await t.test("an audit line for a message that is ignored, and for its duplicates", async () => {
      const audit = async (): Promise<void> => void (await app.query(insert("seen")));
      for (let copy = 0; copy < 3; copy++) {
        const { outcome, error } = await process("test mode", () => (void audit(), ignored("test mode")));
        const unaudited = await process("unaudited", () => ignored("test mode"));
        assert.deepEqual([outcome, error], [unaudited.outcome, undefined]);
        assert.deepEqual(await take(1), ["seen"]);
      }
    });

    await t.test("a write to another database, also in a transaction and before a retry", async (t) => {
      const elsewhere = await shop(t);
      const other = connect(elsewhere.url);
      onTestEnd(t, () => other.pool.end());
      let runs = 0;
      async function handler(): Promise<void> {
        await other.query(insert("alone"));
        await other.transaction(insert("first"), "select 1 / count(*) from booking where entry = 'first'");
        if (++runs === 1) throw new Error("Not yet.");
      }
      assert.equal((await process("elsewhere", handler)).outcome, "failed");
      await passes("elsewhere", handler);
      assert.deepEqual(await elsewhere.bookings(), ["alone", "first", "alone", "first"]);
    });

    await t.test("a job queue's send in detached, also before a retry", async () => {
      let runs = 0;
      async function handler(): Promise<void> {
        await detached(() => app.transaction(insert("job")));
        if (++runs === 1) throw new Error("Not yet.");
      }
      assert.equal((await process("job", handler)).outcome, "failed");
      await passes("job", handler);
      assert.deepEqual(await take(2), ["job", "job"]);
    });

    await t.test("a batcher whose timer the handler has started, and that a page waits for", async () => {
      const entries: string[] = [];
      const [counted, flushed] = [gate(), gate()];
      async function flush(): Promise<void> {
        await counted.opened;
        await app.transaction(...entries.map(insert));
        flushed.open();
      }
      function count(entry: string): Promise<void> {
        if (entries.push(entry) === 1) setTimeout(() => void flush());
        return flushed.opened;
      }
      const applied = passes("counted", () => count("handler"));
      await until(() => entries.length === 1);
      const page = count("page");
      counted.open();
      await Promise.all([page, applied]);
      assert.deepEqual(await take(2), ["handler", "page"]);
    });
  });

  test(`${name}: a retry does not repeat a write that nobody awaits`, async (t) => {
    const { app, consumer, process, take, use, retryAll, logged, pool } = await application(t, connect);
    await pool.query("create table public.once (n int unique deferrable initially deferred)");
    const credit = async (): Promise<void> => void (await app.query(insert("credit")));
    async function readAndCredit(): Promise<void> {
      await app.query("select 1");
      await app.transaction(insert("credit"));
    }
    const notReady = (): Promise<never> => Promise.reject(new Error("The invoice is not ready."));
    const handlers: Record<string, MessageHandler> = {
      throws: () => (void credit(), notReady()),
      "reads first": () => (void readAndCredit(), notReady()),
      "fails at the commit": () => (void credit(), sql`insert into public.once values (1), (1)`),
      "awaits through a wrapper": async () => {
        await new Promise<void>((resolve) => void credit().then(() => resolve()));
        await notReady();
      },
    };
    for (const [id, handler] of Object.entries(handlers)) {
      const { outcome, error } = await process(id, handler);
      assert.equal(outcome, "rejected", id);
      assert.match(String(error), notRetried, id);
      assert.deepEqual(await take(1), ["credit"], id);
    }

    const answered = gate();
    const late: MessageHandler = () => (void answered.opened.then(credit), notReady());
    assert.equal((await process("late", late)).outcome, "failed");
    answered.open();
    assert.deepEqual(await take(1), ["credit"]);
    assert.match(
      logged.join("\n"),
      /After a handler was rolled back, work that it had started wrote outside/,
    );
    assert.match(String((await process("late", late)).error), notRetried);

    use(books("fixed"));
    await retryAll();
    await consumer.start(quietly);
    const fixed = [...Object.keys(handlers), "late"].map((id) => `fixed: ${id}`);
    assert.deepEqual(await take(fixed.length), fixed.toSorted());
  });
}

test("a page that gets the connection that a handler has just released is not that handler's work", async (t) => {
  const { url, process, take } = await application(t, onPg);
  const pool = new pg.Pool({ connectionString: url, max: 1 }).on("error", ignore);
  onTestEnd(t, () => pool.end());
  const [taken, written] = [gate(), gate()];
  const processed = process("m", async () => {
    const client = await pool.connect();
    taken.open();
    await until(() => pool.waitingCount === 2);
    client.release();
    await written.opened;
    throw new Error("Not yet.");
  });
  await taken.opened;
  pool.connect((_, client, release) => client!.query(insert("callback"), () => release()));
  await pool.query(insert("promise"));
  written.open();
  assert.equal((await processed).outcome, "failed");
  assert.deepEqual(await take(2), ["callback", "promise"]);
});

test("a write that nobody awaits keeps its place on a client that is released at once", async (t) => {
  const { options, closing, url, booked } = await shop(t);
  const pool = new pg.Pool({ connectionString: url, max: 3 });
  async function handler({ id }: { id: string }): Promise<void> {
    const client = await pool.connect();
    void client.query(insert(id));
    client.release();
  }
  const route = closing(defineConsumer({ ...options, pool: () => pool, routes: { a: { handler } } })).route(
    "a",
  );
  const ids = ["a", "b", "c", "d", "e", "f"];
  for (const id of ids) assert.equal((await route.process(message(id))).outcome, "applied");
  assert.deepEqual((await booked(ids.length)).toSorted(), ids);
});
