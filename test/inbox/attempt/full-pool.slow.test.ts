import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import postgresJs from "postgres";
import { postgres, sent, type MessageHandler } from "../../../src/index.ts";
import { createRelay } from "../../../src/relay/create-relay.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { copiedDatabase } from "../../support/copied-database.ts";
import { keepLog } from "../../support/log.ts";
import { inboxDatabase } from "../../support/postgres.ts";
import { gate, until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";
import { TestRoute } from "../../support/route.ts";

for (const [others, runs] of [
  ["are slow", 1],
  ["wait for its lock", 2],
  ["ask for connections too", 2],
] as const)
  test(`a handler that asks its full pool for a connection runs ${runs} times if the others ${others}`, async (t) => {
    // The inbox counts who waits for a lock in the whole database, so other tests must not use it.
    const { inboxWith, pool } = await testInbox(t, {}, { max: 3, url: await copiedDatabase(t, []) });
    const inbox = inboxWith({ orm: pool });
    const begun: string[] = [];
    const handler: MessageHandler = async ({ id }, { tx }) => {
      const lock = () => tx.query("select pg_advisory_xact_lock(hashtext(current_schema()))");
      if (id === "asks") await lock();
      begun.push(id);
      await until(() => begun.length >= 3);
      if (id !== "asks") await sleep(100);
      if (id === "asks" || others === "ask for connections too") await pool.query("select 1");
      else await (others === "are slow" ? sleep(5_000) : lock());
    };
    const outcomes = await Promise.all(
      ["asks", "b", "c"].map((id) => inbox.process(message(id, { key: id }), handler)),
    );
    assert.deepEqual(new Set(outcomes.map(({ outcome }) => outcome)), new Set(["applied"]));
    assert.equal(begun.length, 2 + runs);
  });

for (const [name, open] of [
  ["pg", (url: string) => new pg.Pool({ connectionString: url, max: 2 })],
  ["postgres.js", (url: string) => postgresJs(url, { max: 2, onnotice() {} })],
] as const)
  test(`a pool of ${name} that slow handlers fill is reported as busy, and not as an outage`, async (t) => {
    const { url, schema, pool: observer } = await inboxDatabase(t);
    const pool = open(url);
    const { logger, logged } = keepLog();
    // On a busy machine, a new connection can take longer than the timeout below.
    const warmUp = (text: string) => ("unsafe" in pool ? pool.unsafe(text) : pool.query(text));
    await Promise.all([warmUp("select pg_sleep(0.2)"), warmUp("select pg_sleep(0.2)")]);
    const store = postgres(pool, { schema, connectTimeoutMs: 300 });
    const inbox = new TestRoute({ consumer: "accounting", store, logger });
    await inbox.accept([message("first")]);
    const hasStarted = gate();
    const handler: MessageHandler = ({ id }) => (id === "first" ? hasStarted.open() : sleep(9_000));
    const worker = inbox.work(handler, { workerLeaseMs: 3_000 });
    const relay = createRelay({
      producer: "accounting",
      store,
      logger,
      destinations: { mail: () => sent() },
    });
    onTestEnd(t, async () => {
      await Promise.all([worker.stop(), relay.stop()]);
      await pool.end();
    });
    const leases = `select coalesce(bool_and(lease_until > now()), false) as alive from worker where queue = 'accounting'`;
    // A start fails if it gets no connection, so the pool must fill later.
    await Promise.all([hasStarted.opened, relay.start()]);
    const slow = ["a", "b"].map((id) => inbox.process(message(id, { key: id }), handler));
    await sleep(8_000);
    const { alive } = (await observer.query<{ alive: boolean }>(leases)).rows[0]!;
    await Promise.all(slow);
    assert.deepEqual(
      logged.filter((line) => /does not answer|is back/.test(line)),
      [],
    );
    assert.ok(logged.some((line) => line.includes("The pool is busy")));
    // Only pg can open a connection beside its pool.
    if (name === "pg") assert.equal(alive, true);
  });

test("handlers that fill their pool and await one shared query do not time out", async (t) => {
  const { inboxWith, pool } = await testInbox(t, { handlerTimeoutMs: 12_000 }, { max: 3 });
  const inbox = inboxWith({ orm: pool });
  let begun = 0;
  let shared: Promise<unknown> | undefined;
  const handler: MessageHandler = async () => {
    begun++;
    await until(() => begun >= 3);
    await (shared ??= pool.query("select 1"));
  };
  const outcomes = await Promise.all(
    ["a", "b", "c"].map((id) => inbox.process(message(id, { key: id }), handler)),
  );
  assert.deepEqual([new Set(outcomes.map(({ outcome }) => outcome)), begun], [new Set(["applied"]), 4]);
});
