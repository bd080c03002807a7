import assert from "node:assert/strict";
import { test } from "node:test";
import { sent } from "../../src/index.ts";
import { testOutbox } from "../outbox/support.ts";
import { faultProxy } from "../support/fault-proxy.ts";
import { ownServer } from "../support/postgres.ts";
import { startRelay, until } from "./support.ts";

test("a relay searches from the marks if its looks are slow in the server, and not if only their answers are late", async (t) => {
  const url = new URL((await ownServer(t)).url);
  const proxy = await faultProxy(t, { host: url.hostname, port: Number(url.port) });
  url.port = String(proxy.port);
  const outbox = await testOutbox(t, {}, { url: url.href });
  const { pool, schema } = outbox;
  const looksTake = (seconds: number) =>
    pool.query(`
      create or replace function with_work(queue_names text[], from_marks bool) returns setof text language plpgsql as $$
      begin
        insert into "${schema}".look values (from_marks);
        perform pg_sleep(${seconds});
      end $$`);
  const looks = async (): Promise<readonly boolean[]> =>
    (await pool.query<{ from_marks: boolean }>("select from_marks from look")).rows.map(
      (row) => row.from_marks,
    );
  await pool.query("create table look (from_marks bool)");
  await looksTake(0);
  await startRelay(t, outbox, { there: () => sent() }, { limits: { quietPollMs: 25 } });
  const { length } = await until(looks, (all) => all.length >= 5);

  proxy.latencyMs = 40;
  assert.ok(!(await until(looks, (all) => all.length >= length + 20)).includes(true));
  proxy.latencyMs = 0;
  await looksTake(0.02);
  await until(looks, (all) => all.includes(true));
});
