import assert from "node:assert/strict";
import { test } from "node:test";
import { pgDriver } from "../../../src/store/drivers/pg/pg.ts";
import { testDatabase } from "../../support/postgres.ts";

void test("adds one error listener to a pool, however many drivers are made", async (t) => {
  const { pool } = await testDatabase(t);
  const before = pool.listenerCount("error");
  for (let i = 0; i < 5; i++) pgDriver(pool);
  assert.equal(pool.listenerCount("error"), before + 1);
});

void test("adds no listener to a client with each use", async (t) => {
  const { pool } = await testDatabase(t, { max: 1 });
  const driver = pgDriver(pool);
  const counts = async () => {
    const client = await pool.connect();
    const { connection } = client as unknown as { connection: NodeJS.EventEmitter };
    const count = [
      client.listenerCount("error"),
      client.listenerCount("end"),
      connection.listenerCount("readyForQuery"),
    ];
    client.release();
    return count;
  };
  (await driver.connect(5_000)).release();
  const before = await counts();
  for (let i = 0; i < 20; i++) {
    const connection = await driver.connect(1_000);
    await connection.query("select $1::int", [i]);
    connection.release();
  }
  assert.deepEqual(await counts(), before);
});

void test("never hands out a client that came back inside an open transaction", async (t) => {
  const { pool } = await testDatabase(t, { max: 1 });
  const careless = await pool.connect();
  await careless.query("begin");
  careless.release();
  const connection = await pgDriver(pool).connect(5_000);
  assert.equal(connection.status(), "idle");
  connection.release();
});

void test("a burst on a pool without pipeline draws no deprecation warning", async (t) => {
  const { pool } = await testDatabase(t, { pipeline: false });
  const warnings: Error[] = [];
  const listen = (warning: Error) => warnings.push(warning);
  process.on("warning", listen);
  t.after(() => process.off("warning", listen));
  const connection = await pgDriver(pool).connect(5_000);
  void connection.query("begin");
  const burst = Array.from({ length: 50 }, (_, n) => connection.query("select $1::int as n", [n]));
  void connection.query("commit");
  const answers = await Promise.all(burst);
  assert.deepEqual(
    answers.map(({ rows }) => rows[0]),
    Array.from({ length: 50 }, (_, n) => ({ n })),
  );
  await connection.query("select 1");
  connection.release();
  assert.deepEqual(warnings, []);
});

void test("reads a handler's values with the parsers the user gave the pool", async (t) => {
  const types = {
    getTypeParser: (id: number) => (id === 20 ? (text: string) => BigInt(text) : (text: string) => text),
  };
  const { pool } = await testDatabase(t, { types: types });
  const connection = await pgDriver(pool).connect(5_000);
  assert.deepEqual(
    (await connection.query("select $1::bigint as v", ["12345678901234567890".slice(0, 18)], {})).rows,
    [{ v: 123456789012345678n }],
  );
  connection.release();
});
