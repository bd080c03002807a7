import assert from "node:assert/strict";
import test, { describe, type TestContext } from "node:test";
import type pg from "pg";
import { postgres, sent, sql, type MessageHandler } from "../../../src/index.ts";
import { createRelay } from "../../../src/relay/create-relay.ts";
import { addTenant, memoryBroker, payment, tenantDatabase } from "../many-schemas/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { runOf } from "../memory-run.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { TestRoute } from "../../support/route.ts";

async function lock(t: TestContext, pool: pg.Pool, table: string): Promise<() => Promise<unknown>> {
  const client = await pool.connect();
  onTestEnd(t, () => client.release(true));
  await client.query(`begin; lock table ${table}`);
  return () => client.query("rollback");
}

describe("tables that cannot be used", { concurrency: 2 }, () => {
  test("a locked ledger shows in log and health, and work goes on afterwards", async (t) => {
    const { inbox, store, pool, logged, effects } = await testInbox(t);
    const relay = createRelay({
      producer: "accounting",
      store,
      logger: keepLog().logger,
      destinations: { mail: () => sent() },
    });
    onTestEnd(t, () => relay.stop());
    await relay.start();
    const run = runOf(t, inbox, recordEffect);
    await run.deliver([message("1")]);
    const unlock = await lock(t, pool, "message");
    const settled = until(
      () => run.deliver([message("2")]),
      ([kind]) => kind === "ack",
    );
    const locked = /\.message is locked by server process \d+/;
    const { status } = await until(run.health, ({ lastError }) => locked.test(lastError ?? ""));
    assert.equal(status, "store-away");
    assert.match(logged.join(), locked);
    await until(() => locked.test(relay.health()["mail"]?.lastError ?? ""));
    await unlock();
    await settled;
    assert.deepEqual(await effects(), { 1: 1, 2: 1 });
    await until(run.health, (health) => health.status === "ok");
    await run.stop();
  });

  test("a schema that is locked or missing is named, and its messages keep their order", async (t) => {
    const { pool } = await tenantDatabase(t, ["a"]);
    await pool.query("create table public.arrived (place serial, tenant text, id text)");
    const unlock = await lock(t, pool, "tenant_a.message");
    const broker = memoryBroker();
    const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
    const arrive: MessageHandler = ({ tenant, id }) =>
      sql`insert into public.arrived (tenant, id) values (${tenant}, ${id})`;
    const inbox = new TestRoute({
      store,
      consumer: "accounting",
      logger: keepLog().logger,
      retry: { maxAttempts: 1 },
    });
    const run = inbox.run(broker.source, arrive);
    onTestEnd(t, async () => void (await run.stop()));
    const send = (id: string): void => broker.send([payment("a", id), payment("late", id)]);
    send("1");
    send("2");
    await until(() => broker.left() === 0);
    await until(
      () => run.health(),
      ({ schemas = {} }) => schemas["tenant_a"] === "store-away" && schemas["tenant_late"] === "store-away",
    );
    await unlock();
    await addTenant(pool, "late");
    send("3");
    await until(async () => (await pool.query("select from arrived")).rowCount === 6);
    const { rows } = await pool.query(
      "select string_agg(id, '' order by place) as ids from arrived group by tenant",
    );
    assert.deepEqual(rows, [{ ids: "123" }, { ids: "123" }]);
    await until(
      () => run.health(),
      ({ schemas = {} }) => Object.keys(schemas).length === 0,
    );
  });
});
