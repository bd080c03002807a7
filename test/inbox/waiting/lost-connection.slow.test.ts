import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import postgresJs from "postgres";
import { defineConsumer, migrate, postgres, statement, type MessageHandler } from "../../../src/index.ts";
import { openWitness } from "../../../src/store/witness.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { faultProxy } from "../../support/fault-proxy.ts";
import { testPool } from "../../support/postgres.ts";
import { ownServer } from "../../support/server.ts";
import { until } from "../../support/wait.ts";
import { listSource } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const endings: Readonly<Record<string, MessageHandler>> = {
  "outlasts idle_in_transaction_session_timeout": async (_, { tx, signal }) => {
    await tx.query("set local idle_in_transaction_session_timeout = 20");
    await once(signal, "abort");
  },
  "runs a statement that ends its own connection": async (_, { tx }) => {
    await tx.query("select pg_terminate_backend(pg_backend_pid())");
  },
  "returns a statement that ends its own connection": () =>
    statement("select pg_terminate_backend(pg_backend_pid())"),
};

for (const [what, bad] of Object.entries(endings)) {
  test(`a message whose handler ${what} goes to quarantine, and its neighbours are applied`, async (t) => {
    const { inbox, pool, effects } = await testInbox(t, { retry: { delayMs: 5, maxAttempts: 2 }, lanes: 2 });
    const ids = Array.from({ length: 300 }, (_, i) => `m${i}`);
    let runs = 0;
    const run = inbox.run(listSource(ids.map((id) => message(id, { key: id }))), (received, context) => {
      if (received.id !== "m250") return recordEffect(received, context);
      runs++;
      return bad(received, context);
    });
    await run.finished;
    const others = ids.filter((id) => id !== "m250");
    assert.deepEqual(await effects(), Object.fromEntries(others.map((id) => [id, 1])));
    const { rows } = await pool.query("select message_id, code, attempts from quarantine");
    assert.deepEqual(rows, [{ message_id: "m250", code: "attempts-exhausted", attempts: 2 }]);
    const attempts = await pool.query("select distinct message_id from attempt");
    assert.deepEqual(attempts.rows, [{ message_id: "m250" }]);
    // Among a hundred others, whose answers can be lost with the connection, and in halves of them. Then alone: once because a restart looks
    // the same, and for each attempt.
    assert.ok(runs <= 12, `it ran ${runs} times`);
  });
}

test("a webhook whose message ends its connection each time it comes is kept in quarantine", async (t) => {
  const { inbox, quarantined } = await testInbox(t, { retry: { maxAttempts: 2 } });
  const outcomes: string[] = [];
  for (let delivery = 0; delivery < 3; delivery++) {
    const bad = endings["runs a statement that ends its own connection"]!;
    const { outcome, attempts } = await inbox.process(message("m1"), bad);
    outcomes.push(`${outcome} ${attempts}`);
  }
  assert.deepEqual(outcomes, ["failed undefined", "failed 1", "rejected 2"]);
  assert.equal((await quarantined())[0]?.code, "attempts-exhausted");
});

for (const driver of ["pg", "postgres.js"] as const) {
  test(`${driver}: a message whose query crashes the server goes to quarantine, and its neighbours are applied`, async (t) => {
    const server = await ownServer(t, { log_min_messages: "fatal" });
    const pool = await testPool(t, { url: server.url, schema: "inbox" });
    await migrate(pool);
    await pool.query("create table inbox.applied (message_id text not null)");
    const sql = postgresJs(server.url, { max: 8, onnotice: () => undefined });
    // After a lost connection it may wait for ever without.
    onTestEnd(t, () => sql.end({ timeout: 1 }));
    const retry = { delayMs: 50, maxAttempts: 2 };
    const inbox = new TestRoute({
      store: postgres(driver === "pg" ? pool : sql),
      consumer: "accounting",
      retry,
      lanes: 4,
    });
    const ids = Array.from({ length: 200 }, (_, i) => `m${i}`);
    let crashes = 0;
    const run = inbox.run(listSource(ids.map((id) => message(id, { key: id }))), async ({ id }, { tx }) => {
      await tx.query("insert into inbox.applied (message_id) values ($1)", [id]);
      if (id !== "m70") return;
      const { rows } = await tx.query<{ pid: number }>("select pg_backend_pid() as pid");
      crashes++;
      process.kill(rows[0]!.pid, "SIGKILL");
      await tx.query("select pg_sleep(60)");
    });
    await run.finished;
    assert.deepEqual((await pool.query("select message_id, code from inbox.quarantine")).rows, [
      { message_id: "m70", code: "attempts-exhausted" },
    ]);
    const { rows } = await pool.query<{ n: number; ids: number }>(
      "select count(*)::int as n, count(distinct message_id)::int as ids from inbox.applied",
    );
    assert.deepEqual(rows, [{ n: 199, ids: 199 }]);
    assert.ok(crashes <= 4, `the server crashed ${crashes} times`);
  });
}

test("a message that crashes the server each time costs its slow neighbours no attempt", async (t) => {
  const server = await ownServer(t, { log_min_messages: "fatal" });
  const pool = await testPool(t, { url: server.url, schema: "inbox" });
  await migrate(pool);
  const inbox = new TestRoute({
    store: postgres(pool),
    consumer: "accounting",
    retry: { delayMs: 50, maxAttempts: 3 },
    lanes: 5,
  });
  const applied = new Set<string>();
  const ids = ["bad", "m1", "m2", "m3", "m4"];
  const run = inbox.run(listSource(ids.map((id) => message(id, { key: id }))), async ({ id }, { tx }) => {
    const { rows } = await tx.query<{ pid: number }>("select pg_backend_pid() as pid");
    await sleep(id === "bad" ? 100 : 1_000);
    if (id === "bad") process.kill(rows[0]!.pid, "SIGKILL");
    await tx.query("select pg_sleep(0.1)");
    applied.add(id);
  });
  await run.finished;
  assert.deepEqual([...applied].sort(), ids.slice(1));
  const { rows } = await pool.query("select message_id, attempts from inbox.quarantine");
  assert.deepEqual(rows, [{ message_id: "bad", attempts: 3 }]);
  const attempts = await pool.query("select distinct message_id from inbox.attempt");
  assert.deepEqual(attempts.rows, [{ message_id: "bad" }]);
});

test("a crash of the server counts only against a suspect that ran without a suspect of another route", async (t) => {
  const server = await ownServer(t, { log_min_messages: "fatal" });
  const pool = await testPool(t, { url: server.url, schema: "inbox" });
  await migrate(pool);
  // This driver does not tell the other connections that they were not the cause.
  const sql = postgresJs(server.url, { max: 10, onnotice: () => undefined });
  onTestEnd(t, () => sql.end({ timeout: 1 }));
  const runs = { good: 0, bad: 0 };
  // Each loses its connection once. Then both are running at the first crash.
  const handler: MessageHandler = async ({ id }, { tx }) => {
    const run = ++runs[id as keyof typeof runs];
    if (run === 1) await tx.query("select pg_terminate_backend(pg_backend_pid())");
    if (id === "good" && run > 2) return;
    if (id === "bad") {
      const { rows } = await tx.query<{ pid: number }>("select pg_backend_pid() as pid");
      await until(() => runs.good >= 2, Boolean);
      process.kill(rows[0]!.pid, "SIGKILL");
    }
    await tx.query("select pg_sleep(60)");
  };
  const routes = { good: { handler }, bad: { handler } };
  const consumer = defineConsumer({
    name: "shop",
    pool: () => sql,
    retry: { delayMs: 50, maxAttempts: 1 },
    routes,
  });
  onTestEnd(t, () => consumer.close());
  await consumer.start({ port: false, signals: false });
  for (const id of ["good", "bad"] as const) await consumer.route(id).accept(message(id, { key: id }));
  const ids = (text: string) =>
    pool.query<{ message_id: string }>(text).then(
      ({ rows }) => rows.map((row) => row.message_id),
      () => undefined,
    );
  await until(
    () => ids("select message_id from inbox.waiting where state <> 'quarantined'"),
    (waiting) => waiting?.length === 0,
  );
  assert.deepEqual(await ids("select message_id from inbox.quarantine"), ["bad"]);
  assert.equal(runs.bad, 3);
});

for (const way of ["a proxy", "an operator"] as const) {
  test(`${way} that cuts all connections under the same messages again and again counts nothing`, async (t) => {
    const { pool, url, schema, inboxWith, effects } = await testInbox(t);
    const to = new URL(url);
    const proxy = await faultProxy(t, { host: to.hostname, port: Number(to.port || 5432) });
    to.host = `${proxy.host}:${proxy.port}`;
    const own = await testPool(t, { url: to.href, schema, application_name: schema });
    const inbox = inboxWith({
      store: postgres(own, { schema }),
      retry: { delayMs: 5, maxAttempts: 2 },
      lanes: 4,
    });
    const cut = async (): Promise<void> => {
      if (way === "a proxy") return proxy.cutAll();
      // The witness comes first. If this statement stalled after it had ended only the handler's connection, the message would be blamed.
      await pool.query(
        `select pg_terminate_backend(pid) from pg_stat_activity
          where application_name = $1 and state <> 'idle' order by xact_start`,
        [schema],
      );
    };
    const ids = ["m1", "m2", "m3", "m4"];
    const runs: Record<string, number> = {};
    const run = inbox.run(
      listSource(ids.map((id) => message(id, { key: id }))),
      async (received, context) => {
        runs[received.id] = (runs[received.id] ?? 0) + 1;
        if (runs[received.id]! <= 3) {
          await cut();
          await once(context.signal, "abort");
        }
        await recordEffect(received, context);
      },
    );
    await run.finished;
    assert.deepEqual(await effects(), Object.fromEntries(ids.map((id) => [id, 1])));
    assert.deepEqual((await pool.query("select message_id, error from attempt")).rows, []);
    assert.deepEqual((await pool.query("select * from quarantine")).rows, []);
  });
}

for (const driver of ["pg", "postgres.js"] as const) {
  test(`${driver}: a witness whose connection was cut in silence does not hold up the consumer`, async (t) => {
    const { url, schema } = await testInbox(t);
    const to = new URL(url);
    const proxy = await faultProxy(t, { host: to.hostname, port: Number(to.port || 5432) });
    to.host = `${proxy.host}:${proxy.port}`;
    const pool = await testPool(t, { url: to.href });
    const sql = postgresJs(to.href, { max: 2, onnotice: () => undefined });
    onTestEnd(t, () => sql.end({ timeout: 1 }));
    const witness = await openWitness(postgres(driver === "pg" ? pool : sql, { schema }), 2_000);
    assert.equal(await witness.stands(), true);
    // Whatever comes next.
    proxy.goSilentAfter("");
    assert.equal(await witness.stands(), false);
    await witness.close();
  });
}
