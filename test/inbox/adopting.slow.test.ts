import assert from "node:assert/strict";
import { test } from "node:test";
import {
  alreadyApplied,
  doctor,
  quarantine,
  retryIn,
  sql,
  type MessageHandler,
  type MessageInput,
} from "../../src/index.ts";
import { listSource } from "./waiting/support.ts";
import { compileErrors } from "../support/compile-examples.ts";
import { until } from "../support/wait.ts";
import { loadRecipe, recipes, recipeText, statements } from "./adopting-recipes.ts";
import { message, testInbox, type TestInbox } from "./support.ts";
import type { TestRoute } from "../support/route.ts";

type Wrapper = (handler: MessageHandler) => MessageHandler;
type Bridge<Old> = (old: Old, handler: MessageHandler) => MessageHandler;

const [upsert = "", fillOldTable = "", markCompleted = "", appliedTwice = ""] = statements;
const withOldTable = loadRecipe("withOldTable", { alreadyApplied }) as Wrapper;
const withUpsert = loadRecipe(
  "withOldTable",
  { upsert, alreadyApplied },
  recipeText("withOldTable").replace(/^const claim = .*/m, "const claim = upsert;"),
) as Wrapper;
const withOldConsumer = loadRecipe("withOldConsumer", { retryIn }) as Bridge<TestRoute>;
const insert = /^const claim = "(.*)"/m.exec(recipeText("withOldTable"))![1]!;

const messages = Array.from({ length: 90 }, (_, i) => message(`m${i}`, { key: `k${i % 7}` }));
const eachOnce = Object.fromEntries(messages.map(({ id }) => [id, 1]));
const pay: MessageHandler = ({ id }) => sql`insert into applied (message_id) values (${id})`;

/** Fails once for every tenth message, so that some wait while the other code runs. */
function unreliable(): MessageHandler {
  const failed = new Set<string>();
  return (one, context) => {
    if (!one.id.endsWith("5") || failed.has(one.id)) return pay(one, context);
    failed.add(one.id);
    throw new Error("not now");
  };
}

const run = (inbox: TestRoute, list: readonly MessageInput[], handler: MessageHandler) =>
  inbox.run(listSource(list), handler).finished;
const drain = (inbox: TestRoute, handler: MessageHandler) =>
  inbox.work(handler, { untilDrained: true }).finished;

async function oldCode({ pool }: TestInbox): Promise<(list: readonly MessageInput[]) => Promise<void>> {
  await pool.query("create table processed_messages (message_id text primary key)");
  const apply = `with fresh as (insert into processed_messages values ($1) on conflict do nothing returning message_id)
    insert into applied (message_id) select message_id from fresh`;
  return async (list) => {
    for (const { id } of list) await pool.query(apply, [id]);
  };
}

test("the recipes of docs/operations/adopting.md compile under strict", () => {
  const inRoute = `${recipes[0]}
    import { defineConsumer, sql, type RouteHandler } from "transactional-inbox";
    import { z } from "zod";
    declare const pool: import("pg").Pool;
    const Payment = z.object({ cents: z.int() });
    const book: RouteHandler<typeof Payment> = ({ data }) => sql\`select \${data.cents}\`;
    defineConsumer({ name: "a", pool, routes: { payments: { validate: Payment, handler: withOldTable(book) } } });`;
  const inShop = `${["withOldTable", "moveUnsent", "allTopics"].map(recipeText).join("").replace(", HandlerTx }", " }").replace(", type Message }", " }")}
    import { defineConsumer, sent, type HandlerContext } from "transactional-inbox";
    declare const pool: import("pg").Pool;
    declare const pay: (message: Message, context: Pick<HandlerContext, "tx">) => Promise<void>;
    const shop = defineConsumer({
      name: "shop",
      pool,
      destinations: { events: { deliver: async () => sent() } },
      routes: {
        events: allTopics({ payments: withOldTable(pay) }),
        orders: {
          async handler({ key }, { tx, outbox }) {
            await moveUnsent(tx, shop.outbox, key);
            outbox.send({ destination: "events", key, tenant: "", json: {} });
          },
        },
      },
    });
    await moveUnsent(await pool.connect(), shop.outbox);`;
  assert.deepEqual(compileErrors([...recipes, inRoute, inShop]), []);
});

test("from a table of your own and back, with old and new code running together", async (t) => {
  const world = await testInbox(t);
  const { inbox, effects } = world;
  const old = await oldCode(world);
  const handler = withOldTable(unreliable());
  await old(messages.slice(0, 20));
  await Promise.all([run(inbox, messages.slice(0, 60), handler), old(messages.slice(30, 60).reverse())]);
  await inbox.accept(messages.slice(60));
  await Promise.all([drain(inbox, handler), old(messages.slice(0, 80).reverse())]);
  assert.deepEqual(await effects(), eachOnce);
});

test("back to a table that has missed ids", async (t) => {
  const world = await testInbox(t);
  const { inbox, pool, effects } = world;
  await run(inbox, messages.slice(0, 40), pay);
  await inbox.accept(messages.slice(40, 50));
  const old = await oldCode(world);
  await pool.query(fillOldTable);
  await Promise.all([run(inbox, messages, withOldTable(pay)), old(messages)]);
  await drain(inbox, withOldTable(pay));
  assert.deepEqual(await effects(), eachOnce);
});

const tables = [
  { kind: "in the work's transaction", claim: insert, wrap: withOldTable, onArrival: false, isLast: true },
  { kind: "after the work", claim: insert, wrap: withOldTable, onArrival: false, isLast: false },
  { kind: "on arrival", claim: upsert, wrap: withUpsert, onArrival: true, isLast: false },
];

/** Old code after the deployment that the page asks for. With `isLast`, a duplicate id rolls back the work. */
async function preparedCode({ pool }: TestInbox, { claim, onArrival, isLast }: (typeof tables)[number]) {
  await pool.query("create table processed_messages (message_id text primary key, completed_at timestamptz)");
  return async (list: readonly MessageInput[], beforeCommit?: (pid: number) => Promise<unknown>) => {
    const tx = await pool.connect();
    try {
      const { rows } = await tx.query<{ pid: number }>("select pg_backend_pid() as pid");
      for (const { id } of list) {
        const work = () => tx.query("insert into applied (message_id) values ($1)", [id]);
        if (onArrival) await tx.query(insert, [id]);
        await tx.query("begin");
        if (isLast) await work();
        const isNew = (await tx.query(claim, [id])).rowCount === 1;
        if (isNew && !isLast) await work();
        await beforeCommit?.(rows[0]!.pid);
        await tx.query(isNew ? "commit" : "rollback");
      }
    } finally {
      tx.release(true);
    }
  };
}

for (const table of tables) {
  const { kind, wrap, onArrival } = table;

  test(`a table that gets its row ${kind} keeps old and new code from doubling a message, there and back`, async (t) => {
    const world = await testInbox(t);
    const { inbox, pool, effects } = world;
    const old = await preparedCode(world, table);
    const handler = wrap(unreliable());
    await old(messages.slice(0, 10));

    // The duplicate arrives while the old code is at work.
    let duplicate: Promise<unknown> | undefined;
    await old([messages[10]!], (pid) => {
      duplicate = inbox.process(messages[10]!, handler);
      const blocked = "select from pg_stat_activity where $1 = any(pg_blocking_pids(pid))";
      return until(async () => (await pool.query(blocked, [pid])).rowCount === 1);
    });
    await duplicate;

    await Promise.all([run(inbox, messages.slice(0, 50), handler), old(messages.slice(20, 50).reverse())]);
    await drain(inbox, handler);
    await run(inbox, messages.slice(50, 70), pay);
    if (onArrival) await pool.query(insert, ["m50"]);

    await inbox.accept(messages.slice(70, 80));
    await pool.query(fillOldTable);
    if (onArrival) await pool.query(markCompleted);
    await Promise.all([drain(inbox, handler), old(messages.toReversed())]);
    assert.deepEqual(await effects(), eachOnce);
  });
}

test("a message that has arrived in the old table, but was never completed, is applied once", async (t) => {
  const world = await testInbox(t);
  const old = await preparedCode(world, tables[2]!);
  await world.pool.query(insert, ["m0"]);
  await run(world.inbox, messages.slice(0, 2), withUpsert(pay));
  assert.deepEqual(await world.effects(), { m0: 1, m1: 1 });
  await old(messages.slice(0, 2));
  assert.deepEqual(await world.effects(), { m0: 1, m1: 1 });
});

test("a consumer is renamed while old processes run, and messages wait under the old name", async (t) => {
  const { inbox: old, inboxWith, effects, quarantined, store } = await testInbox(t);
  const renamed = inboxWith({ consumer: "billing" });
  const handler = unreliable();
  await run(old, messages.slice(0, 20), pay);
  await old.accept(messages.slice(20, 30));
  const bridge = withOldConsumer(inboxWith({}), handler);
  await Promise.all([run(renamed, messages, bridge), run(old, messages.slice(30, 70), handler)]);
  await drain(old, handler);
  await drain(renamed, bridge);
  assert.deepEqual([await effects(), await quarantined()], [eachOnce, []]);
  await run(old, messages, handler);
  assert.deepEqual(await effects(), eachOnce);
  assert.ok((await doctor(store)).every(({ code }) => code !== "likely-rename"));
});

test("a message whose key is held up under the old name is not stored there", async (t) => {
  const { inbox: old, inboxWith, pool } = await testInbox(t);
  await run(old, [message("first", { key: "k" })], () => quarantine("not now"));
  const renamed = inboxWith({ consumer: "billing" });
  const { settle } = await renamed.process(message("second", { key: "k" }), withOldConsumer(old, pay));
  assert.equal(settle, "retry");
  assert.equal((await pool.query("select from waiting where message_id = 'second'")).rowCount, 0);
});

test("the query finds what a rename has applied twice", async (t) => {
  const { inbox, inboxWith, pool } = await testInbox(t);
  await inbox.processBatch(messages.slice(0, 2), pay);
  await inboxWith({ consumer: "billing" }).processBatch(messages.slice(1, 3), pay);
  assert.deepEqual((await pool.query(appliedTwice)).rows, [
    { tenant: "", producer: "payments", message_id: "m1" },
  ]);
});
