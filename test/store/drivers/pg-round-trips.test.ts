import assert from "node:assert/strict";
import { Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { committed, queryCommitted } from "../../../src/store/connection.ts";
import { postgres } from "../../../src/store/postgres.ts";
import { heartbeat } from "../../../src/store/workers/heartbeat.ts";
import { testOutbox } from "../../outbox/support.ts";
import { testPool } from "../../support/postgres.ts";
import { randomWorker } from "../support.ts";

/** A store with one connection, whose writes are counted. */
async function countedStore(t: TestContext) {
  const { url, schema, pool } = await testOutbox(t);
  const socket = new Socket();
  const store = postgres(await testPool(t, { url, schema, max: 1, stream: () => socket }), { schema });
  await queryCommitted(store, "select 1", []);
  return { store, pool, writes: t.mock.method(socket, "write").mock };
}

test("a committed statement and a heartbeat take one round trip each", async (t) => {
  const { store, writes } = await countedStore(t);
  assert.deepEqual(await queryCommitted(store, "select 1 as one", []), [{ one: 1 }]);
  assert.equal(writes.callCount(), 1);
  await heartbeat(store, { workerId: randomWorker(), queue: "shop", leaseMs: 1_000, careful: false });
  assert.equal(writes.callCount(), 2);
});

test("a statement that fails before its commit undoes the earlier ones, and leaves no transaction open", async (t) => {
  const { store, pool } = await countedStore(t);
  const failing = committed(store, (connection) => {
    void connection.rows("insert into inbox.former_name (consumer, former) values ('a', 'b')");
    return connection.rows("select 1 / 0");
  });
  await assert.rejects(failing, { code: "22012" });
  await pool.query("begin; set local lock_timeout = '20s'; lock table former_name; commit");
  assert.equal((await pool.query("select from former_name")).rowCount, 0);
});
