import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { postgres, sql } from "../../../src/index.ts";
import type { MessageHandler } from "../../../src/inbox/handler.ts";
import { createMessage } from "../../../src/message/create-message.ts";
import type { Message, MessageInput } from "../../../src/message/message.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { addTenant, memoryBroker, payment, sumOf, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const book: MessageHandler = () => sql`update account set balance = balance + 1 where id = 'a0'`.expecting(1);
const first = payment("a", "p1");

/** The tenant has no schema yet. */
async function setUp(t: TestContext) {
  const { pool } = await tenantDatabase(t, []);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" });
  const options = { store, consumer: "accounting", logger: keepLog().logger };
  const count = async (table: string): Promise<number | null> =>
    (await pool.query(`select from ${table}`)).rowCount;

  /** Lets a run keep the messages in the schema inbox, one after another. */
  async function keep(messages: readonly MessageInput[], by: "json" | "bytes" = "json"): Promise<void> {
    const broker = memoryBroker();
    await using _run = new TestRoute({ ...options, fingerprint: { by } }).run(broker.source, book);
    for (const message of messages) {
      broker.send([message]);
      await until(() => broker.left() === 0);
    }
  }

  /** Adds the schema, and delivers `copy` at the moment when the stored message is handed to it. */
  async function bringBack(copy: MessageInput): Promise<void> {
    await addTenant(pool, "a");
    const broker = memoryBroker();
    const copies = [copy];
    const checked = Object.getPrototypeOf(createMessage(copy)) as { readonly notes: unknown };
    const { get: notesOf } = Object.getOwnPropertyDescriptor(checked, "notes")!;
    // The last step before the message is handed on.
    t.mock.getter(checked, "notes", function (this: Message): unknown {
      if (/handOver|takeAll/.test(new Error().stack!)) broker.send(copies.splice(0));
      return notesOf!.call(this);
    });
    await using _run = new TestRoute(options).run(broker.source, book);
    await until(() => copies.length === 0 && broker.left() === 0);
    await until(async () => (await count("inbox.waiting where state in ('ready', 'scheduled')")) === 0);
  }

  return { pool, options, count, keep, bringBack };
}

test("a kept message is applied once if a copy comes while it is brought back", async (t) => {
  const { pool, keep, bringBack } = await setUp(t);
  await keep([first]);
  await bringBack(first);
  assert.equal(await sumOf(pool, "a"), 1);
});

test("a copy with another payload goes to quarantine if it comes while the kept message is brought back", async (t) => {
  const { pool, count, keep, bringBack } = await setUp(t);
  await keep([first]);
  await bringBack({ ...first, payload: "{}" });
  assert.equal(await sumOf(pool, "a"), 1);
  assert.equal(await count("(table inbox.quarantine union all table tenant_a.quarantine) as both_"), 1);
});

test("a message that a caller stored is applied once if a copy comes while it is handed over", async (t) => {
  const { pool, options, bringBack } = await setUp(t);
  await new TestRoute(options).accept(first);
  await bringBack(first);
  assert.equal(await sumOf(pool, "a"), 1);
});

test("kept messages are compared as the option fingerprint says", async (t) => {
  const { count, keep } = await setUp(t);
  await keep(
    [
      { ...first, payload: "{}" },
      { ...first, payload: "{ }" },
    ],
    "bytes",
  );
  assert.equal(await count("inbox.quarantine"), 1);
});

for (const way of ["run", "accept"] as const)
  test(`of the copies that ${way} has kept, the first goes to its schema, and another payload to quarantine with a warning`, async (t) => {
    const { pool, options, count, keep } = await setUp(t);
    await addTenant(pool, "a");
    // Another store, because a store remembers which schemas exist.
    const store = postgres(pool, { schema: () => "tenant_a", schemas: "tenant_*" });
    assert.equal((await new TestRoute({ ...options, store }).process(first, book)).outcome, "applied");
    await pool.query("alter schema tenant_a rename to away");
    const other = { ...first, payload: "{}" };
    const copies = [other, first];
    if (way === "run") await keep(copies);
    else await new TestRoute(options).accept(copies);
    assert.equal(await count("inbox.waiting where last_error like '%may have applied either payload%'"), 1);

    await pool.query("alter schema away rename to tenant_a");
    await using _run = new TestRoute(options).run(memoryBroker().source, book);
    await until(async () => (await count("inbox.waiting where state <> 'quarantined'")) === 0);
    const { rows } = await pool.query(
      "select last_code, encode(payload, 'escape') as payload from tenant_a.waiting",
    );
    assert.deepEqual(rows, [{ last_code: "payload-conflict", payload: "{}" }]);
    assert.equal(await sumOf(pool, "a"), 1);
  });

test("a conflict that process meets in the schema inbox does not say which payload was applied", async (t) => {
  const { options, count } = await setUp(t);
  const inbox = new TestRoute(options);
  await inbox.accept(first);
  assert.equal((await inbox.process({ ...first, payload: "{}" }, book)).outcome, "conflict");
  assert.equal(await count("inbox.waiting where last_error like '%may have applied either payload%'"), 1);
});

test("a missing schema stays in the health while another message is being kept", async (t) => {
  const { pool, options, count } = await setUp(t);
  const broker = memoryBroker();
  await using run = new TestRoute(options).run(broker.source, book);
  broker.send([first]);
  const status = async (): Promise<string | undefined> => (await run.health()).schemas?.["tenant_a"];
  await until(async () => broker.left() === 0 && (await status()) === "store-away");
  const lock = await pool.connect();
  try {
    await lock.query("begin; select pg_advisory_xact_lock(1)");
    await pool.query(`
      create function inbox.wait() returns trigger language plpgsql
        as 'begin perform pg_advisory_xact_lock(1); return new; end';
      create trigger wait before insert on inbox.waiting for each row execute function inbox.wait()`);
    broker.send([payment("a", "p2")]);
    const here = "database = (select oid from pg_database where datname = current_database())";
    await until(
      async () => (await count(`pg_locks where locktype = 'advisory' and not granted and ${here}`)) !== 0,
    );
    assert.equal(await status(), "store-away");
  } finally {
    await lock.query("rollback").finally(() => lock.release());
  }
});
