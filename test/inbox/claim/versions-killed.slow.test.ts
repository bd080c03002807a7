import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { join } from "node:path";
import test from "node:test";
import { bundle } from "../../../scripts/bundle.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { installInbox, testDatabase } from "../../support/postgres.ts";

test("10,000 shuffled and repeated versions of 100 products, by four processes that are killed: none ever goes back", async (t) => {
  const { url, schema, pool } = await testDatabase(t);
  await installInbox({ url, schema });
  await pool.query(`
    create table product (sku text primary key, version int);
    create table went_back (sku text, from_version int, to_version int);
    create function look() returns trigger language plpgsql as $$
      begin
        if new.version <= old.version then
          insert into ${schema}.went_back values (new.sku, old.version, new.version);
        end if;
        return new;
      end $$;
    create trigger look before update on product for each row execute function look()`);
  const path = await bundle(join(import.meta.dirname, "versions-consumer.ts"));

  /** Runs a consumer. Kills it once it has settled `most` deliveries. */
  const consume = (most: number): Promise<number | null> =>
    new Promise((resolve) => {
      const child = fork(path, [url, schema, most === Infinity ? "ends" : "is killed"], { execArgv: [] });
      onTestEnd(t, () => void child.kill("SIGKILL"));
      child.on("message", (settled) => void (Number(settled) >= most && child.kill("SIGKILL")));
      child.on("exit", resolve);
    });
  const codes = await Promise.all(
    [1, 2, 3, 4].map(async (n) => {
      for (const most of [n * 300, n * 900]) assert.equal(await consume(most), null, "it was killed");
      return consume(Infinity);
    }),
  );
  assert.deepEqual(codes, [0, 0, 0, 0]);

  const { rows: products } = await pool.query("select sku from product where version = 100");
  assert.equal(products.length, 100);
  assert.deepEqual((await pool.query("select * from went_back")).rows, []);
  assert.equal((await pool.query("select from waiting")).rows.length, 0);
});
