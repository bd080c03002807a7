import assert from "node:assert/strict";
import { test } from "node:test";
import { postgres } from "../../../src/index.ts";
import { errorToLog } from "../../../src/message/error-text.ts";
import { driverFor } from "../../../src/store/drivers/detect.ts";
import { findSilence } from "../../../src/store/many-schemas/find-silence.ts";
import { faultProxy } from "../../support/fault-proxy.ts";
import { keepLog } from "../../support/log.ts";
import { testPool } from "../../support/postgres.ts";
import { inTime, until } from "../../support/wait.ts";
import { survivesHang } from "./hanging.ts";
import { lockTenant, payment, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

test("a schema that hangs gives the pool back, is named by health, and loses nothing", async (t) => {
  const { pool, url } = await tenantDatabase(t, ["a", "b"]);
  await survivesHang(t, {
    pool: await testPool(t, { url, max: 4 }),
    healthy: "b",
    busy: ["a"],
    idle: [],
    hang: () => lockTenant(t, pool, "a"),
  });
});

test("a schema that hangs also gives back the connections of an ORM's own pool", async (t) => {
  const { pool, url } = await tenantDatabase(t, ["a"]);
  const store = postgres(await testPool(t, { url }), { schema: () => "tenant_a" });
  const orm = await testPool(t, { url, max: 1 });
  const patient = { handlerTimeoutMs: 600_000, logger: keepLog().logger };
  let error: unknown;
  const call = new TestRoute({ store, orm, consumer: "accounting", ...patient }).process(
    payment("a", "m"),
    async (_, { tx }) => {
      await tx.query("set local lock_timeout = 0");
      await tx.query("set local statement_timeout = 0");
      const locker = await pool.connect();
      await locker.query("begin; lock table tenant_a.account, tenant_a.migration");
      error = await tx.query("select from account").catch((thrown: unknown) => thrown);
      locker.release(true);
      throw error;
    },
  );
  assert.equal((await inTime("the call ends", call)).outcome, "failed");
  assert.match(errorToLog(error), /Schema "tenant_a" does not answer/);
});

test("no probe is sent while the server process of the last one is still there", async (t) => {
  const { pool, url } = await tenantDatabase(t, ["a"]);
  const driver = driverFor(pool, {});
  const blocked = await (await testPool(t, { url })).connect();
  const { rows } = await blocked.query<{ pid: number }>("select pg_backend_pid() as pid");
  const before = { schemas: new Set(["tenant_a"]), blockedPid: rows[0]!.pid };
  assert.equal(await findSilence(driver, "tenant_a", before).finally(() => blocked.release(true)), before);
  await until(async () => (await findSilence(driver, "tenant_a", before)) === undefined);
});

test("a probe ends although the server never answers it, and names its server process", async (t) => {
  const url = new URL((await tenantDatabase(t, ["a"])).url);
  const proxy = await faultProxy(t, { host: url.hostname, port: Number(url.port) });
  const pool = await testPool(t, { url: Object.assign(url, { port: String(proxy.port) }).href });
  proxy.goSilentAfter('"tenant_a".migration');
  const silence = await findSilence(driverFor(pool, {}), "tenant_a");
  assert.deepEqual([silence?.schemas, typeof silence?.blockedPid], [new Set(["tenant_a"]), "number"]);
});
