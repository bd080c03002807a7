import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import pg from "pg";
import { defineConsumer, sent, type HandlerTx } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { inboxDatabase } from "../support/postgres.ts";
import { inlineCodeOf } from "../support/run-example.ts";
import { until } from "../support/wait.ts";
import { loadRecipe, page } from "./adopting-recipes.ts";

const moveUnsent = loadRecipe("moveUnsent") as (
  tx: HandlerTx,
  outbox: unknown,
  key?: string,
) => Promise<void>;
const keys = ["a", "b", "c", "d"];
const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

/** A service whose events carry a number that counts up for each key. */
async function shopWithOldOutbox(t: Scope) {
  const { pool, schema, url } = await inboxDatabase(t);
  await pool.query(
    "create table old_outbox (id bigserial primary key, key text, type text, payload jsonb, sent_at timestamptz)",
  );
  const received: Record<string, number[]> = {};
  const written: Record<string, number[]> = {};
  const receive = (key: string | null | undefined, json: unknown) =>
    void (received[key ?? "none"] ??= []).push((json as { n: number }).n);
  function next(key: string | null) {
    const list = (written[key ?? "none"] ??= []);
    return { n: list.push(list.length + 1) };
  }
  const insert = "insert into old_outbox (key, type, payload) values ($1, 'changed', $2)";
  const options = { name: "shop", schema, logger: keepLog().logger };
  const declare = (own: pg.Pool) =>
    defineConsumer({
      ...options,
      pool: own,
      destinations: { events: { deliver: async (effect) => (receive(effect.key, effect.json()), sent()) } },
      routes: {
        early: { handler: async (one, { tx }) => void (await tx.query(insert, [one.key, one.json()])) },
        late: {
          async handler(one, { tx, outbox }) {
            await moveUnsent(tx, shop.outbox, one.key);
            outbox.send({ destination: "events", key: one.key, tenant: "", json: one.json() });
          },
        },
      },
    });
  const shop = declare(pool);
  onTestEnd(t, () => shop.close());

  async function inTransaction(work: (tx: HandlerTx) => Promise<unknown>) {
    const tx = await pool.connect();
    try {
      await tx.query("begin");
      await work(tx);
      await tx.query("commit");
    } finally {
      tx.release();
    }
  }
  const handlerOf = (route: "early" | "late") => async (key: string) => {
    const json = next(key);
    const message = { producer: "web", id: `${key}${json.n}`, tenant: "7", key, json };
    assert.equal((await shop.route(route).process(message)).outcome, "applied");
  };
  const unsent = "select id, key, payload from old_outbox where sent_at is null order by id";
  return {
    shop,
    received,
    written,
    oldWriter: (key: string | null) => pool.query(insert, [key, next(key)]),
    earlyHandler: handlerOf("early"),
    lateHandler: handlerOf("late"),
    newWriter: (key: string) =>
      inTransaction(async (tx) => {
        const json = next(key);
        await moveUnsent(tx, shop.outbox, key);
        await shop.outbox.send(tx, { destination: "events", id: `${key}${json.n}`, key, json });
      }),
    move: () => inTransaction((tx) => moveUnsent(tx, shop.outbox)),
    /** It takes no locks, as many hand-written relays do not. */
    async oldRelay() {
      for (const row of (await pool.query<{ id: string; key: string; payload: object }>(unsent)).rows) {
        receive(row.key, row.payload);
        await pool.query("update old_outbox set sent_at = now() where id = $1", [row.id]);
      }
    },
    /** Runs the page's command. */
    async relayOnce() {
      const directory = mkdtempSync(join(tmpdir(), "inbox-adopting-"));
      onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
      const module = join(directory, "consumer.mjs");
      // The module must use the same copy of the package as the command, which ends the module's pool.
      Object.assign(globalThis, { declareShop: () => declare(new pg.Pool({ connectionString: url })) });
      writeFileSync(module, "export default globalThis.declareShop();");
      const args = inlineCodeOf(page, "inbox relay").split(" ").slice(1).with(-1, module);
      return await runHere(args, { env: { DATABASE_URL: url } });
    },
  };
}

/** Lets the writers take turns on each key, while `poll` runs again and again. */
async function traffic(writers: readonly ((key: string) => Promise<unknown>)[], poll?: () => Promise<void>) {
  const state = { isOver: false };
  const writing = Promise.all(
    keys.map(async (key) => {
      for (const n of upTo(15)) await writers[n % writers.length]!(key);
    }),
  ).finally(() => (state.isOver = true));
  const polling = async () => {
    while (poll && !state.isOver) await poll();
  };
  await Promise.all([writing, polling()]);
}

const count = (events: Record<string, number[]>): number => Object.values(events).flat().length;

test("each key's events arrive once and in order, from an old outbox to the inbox and back", async (t) => {
  const at = await shopWithOldOutbox(t);
  const { oldWriter, earlyHandler, lateHandler, newWriter, move, oldRelay } = at;
  const service = await at.shop.start({ port: false, signals: false });
  await traffic([oldWriter, earlyHandler], oldRelay);
  await traffic([oldWriter]);
  await oldWriter(null);
  await traffic([oldWriter, earlyHandler], move);
  await traffic([oldWriter, lateHandler, oldWriter, newWriter], move);
  await until(() => count(at.received) > 150);

  await service.stop();
  await traffic([oldWriter, newWriter], move);
  await traffic([oldWriter]);
  const before = count(at.received);
  const { stderr } = await at.relayOnce();
  assert.ok(stderr.includes(inlineCodeOf(page, "Effects that wait")), stderr);
  assert.ok(count(at.received) > before, "the stop left effects unsent");
  await traffic([oldWriter], oldRelay);
  await oldRelay();
  assert.deepEqual(at.received, at.written);
});

test("a new event waits for all old rows of its key, even if they are more than one batch", async (t) => {
  const at = await shopWithOldOutbox(t);
  for (const n of upTo(1_030)) await at.oldWriter(n % 100 === 0 ? "b" : "a");
  await at.move();
  await at.lateHandler("a");
  await at.move();
  await at.relayOnce();
  assert.deepEqual(at.received, at.written);
});
