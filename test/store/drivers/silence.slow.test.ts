import assert from "node:assert/strict";
import test, { describe, type TestContext } from "node:test";
import type { Driver, DriverConnection } from "../../../src/store/drivers/driver.ts";
import { leaveGoneServers, type SilenceLimits } from "../../../src/store/drivers/gone-server.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { faultProxy } from "../../support/fault-proxy.ts";
import { testDatabase, testUrl } from "../../support/postgres.ts";
import { inTime, until } from "../../support/wait.ts";
import { pgPlain, postgresJs, type Subject } from "./subject.ts";

const limits: SilenceLimits = {
  lookEveryMs: 100,
  patienceMs: 100,
  answerMs: 20_000,
  silenceMs: 300,
  transferMs: 60_000,
};
const silent = { code: "connection-lost", message: /silent for/ };

async function behindProxy(t: TestContext, subject: Subject) {
  const url = new URL(await testUrl());
  const proxy = await faultProxy(t, { host: url.hostname, port: Number(url.port || 5432) });
  url.host = `${proxy.host}:${proxy.port}`;
  // On a busy machine, a healthy session can look silent for 300 ms. So the watch is patient with all other statements.
  const patienceMs = 20_000;
  const own = { ...limits, patienceMs };
  const driver = leaveGoneServers(subject.open(t, url.href, { max: 3 }), own);
  onTestEnd(t, () => proxy.cutAll());
  const foundSilent = async (statement: Promise<unknown>): Promise<void> => {
    own.patienceMs = limits.patienceMs;
    await inTime("the wait ended", assert.rejects(statement, silent));
    own.patienceMs = patienceMs;
  };
  return { proxy, driver, foundSilent };
}

async function connect(t: TestContext, driver: Driver): Promise<DriverConnection> {
  const connection = await driver.connect(60_000);
  onTestEnd(t, () => connection.release());
  return connection;
}

describe("silent connections", { concurrency: 4 }, () => {
  for (const subject of [pgPlain, postgresJs]) {
    test(`${subject.name}: a forgotten connection is closed on both sides, and a new one works`, async (t) => {
      const { pool, schema } = await testDatabase(t);
      await pool.query("create table account (id int)");
      const { proxy, driver, foundSilent } = await behindProxy(t, subject);
      const connection = await connect(t, driver);
      await connection.query("begin");
      await connection.query(`lock table ${schema}.account`);
      proxy.goSilent();
      await foundSilent(connection.query("select 1", [], {}));
      await inTime("the lock was released", pool.query("select from account"));
      assert.equal((await (await connect(t, driver)).query("select 1")).rows.length, 1);
    });

    for (const pooler of [false, true]) {
      test(`${subject.name}: a long statement is left alone${pooler ? ", although its session is unknown" : ""}`, async (t) => {
        const { pool, schema, url } = await testDatabase(t);
        await pool.query("create table account (id int)");
        const plain = subject.open(t, url, { max: 4 });
        const holder = await connect(t, plain);
        await holder.query("begin");
        await holder.query(`lock table ${schema}.account`);
        let taken = 0;
        const counting: Driver = {
          name: plain.name,
          maxConnections: plain.maxConnections,
          async connect(timeoutMs) {
            taken++;
            return { ...(await plain.connect(timeoutMs)), ...(pooler && { pid: () => undefined }) };
          },
        };
        const connection = await connect(t, leaveGoneServers(counting, { ...limits, patienceMs: 1_000 }));
        const answer = connection.query(`select count(*) from ${schema}.account`, [], {});
        await Promise.race([answer, until(() => taken > 5)]);
        await holder.query("commit");
        assert.equal((await answer).rows.length, 1);
      });
    }
  }

  test("idle connections of the pool are replaced together with the one that was found silent", async (t) => {
    const { proxy, driver, foundSilent } = await behindProxy(t, pgPlain);
    const [used, ...idle] = await Promise.all([1, 2, 3].map(() => connect(t, driver)));
    for (const connection of idle) connection.release();
    proxy.goSilent();
    await foundSilent(used!.query("select 1"));
    assert.equal((await (await connect(t, driver)).query("select 1")).rows.length, 1);
  });

  test("the wait also ends if no server can be reached", async (t) => {
    const { proxy, driver, foundSilent } = await behindProxy(t, pgPlain);
    const connection = await connect(t, driver);
    proxy.goSilent();
    proxy.refuses = true;
    await foundSilent(connection.query("select 1", [], {}));
  });
});
